/** The joiner's side of a join. The token is sent only after the inviter has proven the certificate that the token pins. */
import { ProgramError } from '../../base/program-error.ts';
import { joinHostPort } from '../../base/values/host-port.ts';
import { makeCertificate, type OwnCertificate } from '../../cluster/identity/certificate.ts';
import { connectPeer } from '../../cluster/peers/client.ts';
import { type AgentAdmission, type JoinToken, type OverwatchAdmission, redeem } from '../../cluster/peers/join-protocol.ts';
import { PeerError } from '../../cluster/peers/operation.ts';
import type { NewNode } from './new-node.ts';

export { type OverwatchAdmission, parseJoinToken } from '../../cluster/peers/join-protocol.ts';

/** No response of the inviter. */
export class InviterUnreachable extends ProgramError {}

const timeoutMs = 60_000;

/** `certificate`: an overwatch is a member under it. */
export async function redeemToken(
  { role, url, fingerprint, secret }: JoinToken & { readonly role: 'overwatch' | 'agent' },
  node: NewNode,
  { region, containers }: { readonly region?: string | undefined; readonly containers?: true | undefined },
): Promise<{ readonly admission: OverwatchAdmission | AgentAdmission; readonly certificate: OwnCertificate }> {
  const certificate = makeCertificate({ role, id: node.name, now: Date.now() });
  const inviter = connectPeer({ url, fingerprint }, { certificate, rotation: null }, () => {});
  const ownUrl = `https://${joinHostPort(node.address, node.ports.peer)}`;
  try {
    const admission = await inviter.request(
      redeem,
      role === 'agent' ? { role, secret, region } : { role, secret, name: node.name, url: ownUrl, containers, canReplace: true },
      timeoutMs,
    );
    if ('error' in admission) throw new ProgramError(admission.error, admission.remedy);
    if (admission.role === 'cluster') throw new ProgramError('the token is for a Kubernetes cluster', 'use it unchanged');
    return { admission, certificate };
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
