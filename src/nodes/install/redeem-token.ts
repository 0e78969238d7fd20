/** The joiner's side of a join. The token is sent only after the inviter has proven the certificate that the token pins. */

import { releaseRejection } from '../../base/oldest-release.ts';
import { ProgramError } from '../../base/program-error.ts';
import { joinHostPort } from '../../base/values/host-port.ts';
import { makeCertificate, type OwnCertificate } from '../../cluster/identity/certificate.ts';
import { connectPeer } from '../../cluster/peers/client.ts';
import { compare, exchangeLimits } from '../../cluster/peers/intent-protocol.ts';
import {
  type AgentAdmission,
  type ClusterAdmission,
  type JoinRequest,
  type JoinToken,
  type OverwatchAdmission,
  redeem,
} from '../../cluster/peers/join-protocol.ts';
import { type Peer, PeerError } from '../../cluster/peers/operation.ts';
import type { Host } from '../../platform/host/host.ts';
import { version } from '../../platform/version.ts';
import { addressesOfNode, type NewNode } from './new-node.ts';

export { type AgentAdmission, type OverwatchAdmission, parseJoinToken } from '../../cluster/peers/join-protocol.ts';

/** No response of the inviter. */
export class InviterUnreachable extends ProgramError {}

/** The inviter has answered, and admits no node for this token. */
export class TokenRejected extends ProgramError {}

const timeoutMs = 60_000;

/** `certificate`: an overwatch is a member under it. */
export async function redeemToken(
  host: Host,
  token: JoinToken & { readonly role: 'overwatch' | 'agent' },
  node: NewNode,
  {
    region,
    containers,
    logs,
  }: Pick<Extract<JoinRequest, { role: 'agent' }>, 'region' | 'logs'> & { readonly containers?: true | undefined },
): Promise<{ readonly admission: OverwatchAdmission | AgentAdmission; readonly certificate: OwnCertificate }> {
  const { role, secret } = token;
  const certificate = makeCertificate(host.randomness, { role, id: node.name, now: host.time.wall() });
  const url = `https://${joinHostPort(node.address, node.ports.peer)}`;
  const addresses = [...addressesOfNode(node)];
  const request: JoinRequest =
    role === 'agent'
      ? { role, secret, region, name: node.name, addresses, logs }
      : { role, secret, name: node.name, url, containers, version, addresses };
  const admission = await requestAdmission(host, token, request, certificate);
  if (admission.role === 'cluster') throw new TokenRejected('the token is for a Kubernetes cluster', 'use it unchanged');
  return { admission, certificate };
}

/** The admission names the cluster, so the certificate of this request is not the one that its agent uses. `name`: its identity so far. */
export async function redeemClusterToken(host: Host, token: JoinToken, name: string | undefined): Promise<ClusterAdmission> {
  const certificate = makeCertificate(host.randomness, { role: 'agent', id: 'cluster', now: host.time.wall() });
  const admission = await requestAdmission(host, token, { role: 'cluster', secret: token.secret, name }, certificate);
  if (admission.role !== 'cluster') throw new TokenRejected(`the token is for an ${admission.role}`, 'use it unchanged');
  return admission;
}

async function requestAdmission(
  host: Host,
  { url, fingerprint }: JoinToken,
  request: JoinRequest,
  certificate: OwnCertificate,
): Promise<OverwatchAdmission | AgentAdmission | ClusterAdmission> {
  const inviter = connectPeer(host, { url, fingerprint }, { certificate, rotation: null }, () => {});
  try {
    const admission = await inviter.request(redeem, request, timeoutMs);
    if ('error' in admission) throw new TokenRejected(admission.error, admission.remedy);
    if (request.role === 'overwatch') await requireInviterRelease(inviter, request.name);
    return admission;
  } catch (error) {
    if (!(error instanceof PeerError)) throw error;
    // Only a failed comparison of certificates has neither.
    if (error.cause === undefined && error.status === undefined)
      throw new ProgramError(
        `${url} is not the inviter: it has another certificate`,
        'the token was not sent. Check the network path to it',
      );
    throw new InviterUnreachable(`cannot join through ${url}: ${error.message}`, 'check that the inviter runs, and that this port is open');
  } finally {
    inviter.close();
  }
}

/** An admission contains no version, and the inviter reports it only to a peer. `name`: of the overwatch that has joined. */
async function requireInviterRelease(inviter: Peer, name: string): Promise<void> {
  // The token is used up, so a lost response must not fail the join. The overwatch compares again when it starts.
  const response = await inviter.request(compare, { node: name, digest: 0 }, exchangeLimits.compareMsMax).catch(() => undefined);
  const outdated = response && releaseRejection('the inviter', response.version);
  if (outdated === undefined) return;
  throw new TokenRejected(outdated.error, `upgrade the inviter, run "opengslb peers remove" there for ${name}, and join with a new token`);
}
