/**
 * Redeems join tokens. An overwatch becomes a member under the certificate that it presents, and receives the shared settings; the same
 * change removes the one that it replaces. An agent receives the gossip key and the tokens of its services, or that of its cluster. A request
 * that is rejected for its content leaves the token valid. Each admission is recorded with the maker of its invitation.
 */

import { createRateLimiter } from '../../../api/http/rate-limit.ts';
import { releaseRejection } from '../../../base/oldest-release.ts';
import { ProgramError } from '../../../base/program-error.ts';
import { joinHostPort, splitHostPort } from '../../../base/values/host-port.ts';
import { foreignTokenRemedy, foreignTokenText } from '../../../cluster/identity/rejections.ts';
import { admitAgent } from '../../../cluster/joining/admit-agent.ts';
import type { Channel } from '../../../cluster/peers/channel.ts';
import { unlessLate } from '../../../cluster/peers/confirmations.ts';
import type { Exchange } from '../../../cluster/peers/exchange.ts';
import { type Invitation, type Invitations, isWithdrawn, makerOfInvitation } from '../../../cluster/peers/invitations.ts';
import {
  type AgentAdmission,
  type ClusterAdmission,
  type JoinRequest,
  type JoinResponse,
  type OverwatchAdmission,
  redeem,
} from '../../../cluster/peers/join-protocol.ts';
import type { Caller } from '../../../cluster/peers/operation.ts';
import type { Sharing } from '../../../cluster/peers/sharing.ts';
import { isRejection } from '../../../commands/command.ts';
import type { Configured } from '../../../commands/intent/intent-values.ts';
import { forContainerHost, inviterUrl, newMember, replacedMember, requireJoinable } from '../../../commands/intent/join-rules.ts';
import { isSelf, joinEntries, removalEntries, type Self } from '../../../commands/intent/member-entries.ts';
import { exampleName } from '../../../commands/names/name-advice.ts';
import type { IntentEntry } from '../../../events/intent/intent.ts';
import { openOverwatchKeys } from '../../../inputs/agents/overwatch-gossip.ts';
import { providerTokenFile, sharedSettings } from '../../../inputs/configuration/shared-settings.ts';
import { createSequence } from '../../../platform/sequence.ts';
import { type Admission, admissionEntry } from '../../../projections/intent/invitations.ts';
import { glueZoneOf, type Member, membersOf } from '../../../projections/intent/peers.ts';
import { clusterTermsOf } from '../../../projections/kubernetes/cluster-terms.ts';
import { clusterTokenName } from '../../../projections/kubernetes/cluster-token.ts';
import type { Node } from '../../node.ts';

export interface AdmissionParts extends Sharing {
  readonly channel: Channel;
  readonly exchange: Exchange;
  readonly invitations: Invitations;
  readonly self: () => Self;
  readonly agentToken: (service: string) => Promise<string>;
  /** The token of the provider, if it has replaced that of the file. */
  readonly providerToken?: () => string | undefined;
}

/** In requests of the API's limiter: an address has 100 attempts at once, and 10 each second. */
const attemptCost = 10;

const notValid = {
  error: 'the token is not valid: it was used or cancelled, it has expired, or the API token that made it was revoked',
  remedy: 'create another with "opengslb invite". If you did not use this one, check "opengslb peers list" and "opengslb agents list"',
};

/** For zones that list their nameservers. */
const listedNotes = {
  added: 'add this overwatch to dns.zones[].nameservers in the file of each overwatch, and to the delegation',
  replaced: 'if the address has changed, correct dns.zones[].nameservers in the file of each overwatch, and the glue in the parent zone',
};

/** `isComplete`: whether the node has lost no data that a peer has to send again. */
export function serveAdmission(node: Node, parts: AdmissionParts, isComplete: () => boolean): void {
  const { channel, exchange, invitations, self, origin, confirm, agentToken } = parts;
  const { engine, logger } = node;
  const state = engine.state as Configured;
  const limiter = createRateLimiter(node.world.clock);
  const { gossip } = node.configuration.overwatch;
  /** The key may have been rotated since the file was written. */
  const gossipKey = () => openOverwatchKeys(node.host.files, node).texts()[0];

  function removalOf({ fingerprint }: Member): readonly IntentEntry[] {
    const peer = channel.peers().find((each) => each.fingerprint === fingerprint);
    return removalEntries(state, fingerprint, peer?.currentFingerprint() ?? fingerprint);
  }

  async function admitOverwatch(
    { by, replaces: seat }: Invitation,
    request: Extract<JoinRequest, { role: 'overwatch' }>,
    { fingerprint }: Caller,
  ): Promise<OverwatchAdmission> {
    const { name, url, containers } = request;
    requireJoinable(state);
    const replaced = seat && replacedMember(state, seat);
    const own = self();
    const inviter = { url: inviterUrl(state, own), fingerprint: own.fingerprints[0] as string, name: own.name };
    const members = [inviter, ...membersOf(state).filter((member) => !isSelf(member, own) && member.fingerprint !== replaced?.fingerprint)];
    const joiner = { ...newMember(state, members, name, url, fingerprint), expected: request.addresses };

    const { configuration: file } = state.configuration.file;
    const shared = sharedSettings(containers ? forContainerHost(file) : file, (digest) =>
      digest === file.overwatch.gossip?.encryption_key && gossip ? gossipKey() : (node.secrets.current.get(digest) ?? digest),
    );
    const providerToken = parts.providerToken?.();
    if (providerToken !== undefined) shared.secrets[providerTokenFile] = providerToken;
    const { entries, nameserver } = joinEntries(state, own, inviter.url, joiner, seat);
    const admitted = admissionEntry({ role: 'overwatch', node: joiner.fingerprint, by: by.name });
    const outcome = await engine.execute({
      actor: by,
      origin,
      reason: seat === undefined ? `${name} joined` : `${name} joined in place of ${seat.name}`,
      command: { kind: 'setEntries', entries: [...(replaced ? removalOf(replaced) : []), ...entries, admitted], force: true },
    });
    if (isRejection(outcome)) throw new ProgramError(outcome.error, outcome.remedy);
    const last = outcome.events.at(-1);
    const confirmations = last?.type === 'intent.changed' ? await confirm(last.data.change) : [];
    // The joiner is the only peer of that name now, and is not running yet.
    const missing = confirmations.flatMap(({ node: peer, status }) => (status === 'missing' && peer !== name ? [peer] : []));
    const { zones } = file.dns;
    const isListed = nameserver === undefined || zones.length === 0 || zones.some(({ nameservers }) => nameservers.length > 0);
    if (isListed && file.overwatch.zone_at_provider !== true)
      shared.notes.push(seat === undefined ? listedNotes.added : listedNotes.replaced);
    return {
      role: 'overwatch',
      ...shared,
      peers: members.map(({ url, fingerprint }) => ({ url, fingerprint })),
      nameserver,
      addedZones: state.configuration.configuration.dns.zones
        .map(({ name }) => name)
        .filter((zone) => !state.configuration.file.zones.has(zone)),
      glueZones: Object.fromEntries(Array.from(state.intent.get('zone')?.keys() ?? [], (zone) => [zone, glueZoneOf(state, zone)])),
      replaced: seat && { name: seat.name, address: replaced?.address, second: replaced?.addresses?.[1], missing },
      inviter: own.name,
      presentName: exampleName(state),
    };
  }

  async function admitCluster({ cluster: name = '' }: Invitation, own: string | undefined): Promise<ClusterAdmission> {
    if (own !== undefined && own !== name) throw new ProgramError(foreignTokenText(name, own), foreignTokenRemedy);
    const terms = clusterTermsOf(state.intent, name);
    if (terms === undefined) throw new ProgramError(`cluster ${name} was removed`, 'invite it again');
    const token = clusterTokenName(name);
    return { role: 'cluster', name, region: terms.region, tokens: [[token, await agentToken(token)]], gossip: gossipOfAgents() };
  }

  function gossipOfAgents(): AgentAdmission['gossip'] {
    const { host } = splitHostPort(new URL(inviterUrl(state, self())).host);
    const address = gossip?.advertise_address ?? joinHostPort(host, splitHostPort(gossip?.bind_address ?? '').port ?? 7946);
    return { key: gossipKey(), preset: gossip?.preset, overwatches: [address] };
  }

  /** The holder of a token could otherwise wait for a node that has just returned, and use the seconds before its first comparison. */
  async function fetchRevocations(invitation: Invitation): Promise<void> {
    await parts.caughtUp;
    await unlessLate(exchange.syncNow(), node.world.clock);
    if (!isComplete() && !['file-token', 'local'].includes(makerOfInvitation(invitation).kind))
      throw new ProgramError('the inviter may lack revocations', 'try again when a peer has confirmed its data');
  }

  /** Agents must be able to join while the log is not writable. */
  async function record(admission: Admission): Promise<void> {
    const command = { kind: 'setEntries', entries: [admissionEntry(admission)], force: true } as const;
    const outcome = await engine.execute({ actor: { kind: 'system', name: 'overwatch' }, origin, command }, { mayBuffer: true });
    if (isRejection(outcome)) logger.warn({ ...admission, reason: outcome.error }, 'admission not recorded');
  }

  /** One at a time, so that two overwatches get different nameservers. */
  const inTurn = createSequence();
  async function admit(request: JoinRequest, caller: Caller, invitation: Invitation): Promise<JoinResponse | undefined> {
    await fetchRevocations(invitation);
    return inTurn(async (): Promise<JoinResponse | undefined> => {
      if (isWithdrawn(invitation, state)) return undefined;
      const { role, cluster, by } = invitation;
      if (request.role !== role) throw new ProgramError(`the token is for ${role === 'cluster' ? 'a' : 'an'} ${role}`, 'use it unchanged');
      // An agent reports its version only when it enrolls.
      const outdated =
        request.role === 'overwatch' ? releaseRejection(`the joining overwatch ${request.name}`, request.version) : undefined;
      if (outdated !== undefined) throw new ProgramError(outdated.error, 'upgrade opengslb on this host, and use the same token again');
      if (request.role === 'overwatch') return admitOverwatch(invitation, request, caller);
      const response: AgentAdmission | ClusterAdmission =
        request.role === 'agent'
          ? { ...(await admitAgent(node.host.randomness, engine, parts, invitation, request)), gossip: gossipOfAgents() }
          : await admitCluster(invitation, request.name);
      const { address } = caller;
      await record({
        role,
        by: by.name,
        ...(cluster === undefined ? { node: response.name ?? request.name ?? address, address } : { node: cluster }),
      });
      return response;
    });
  }

  channel.serveOpenly(redeem, async (request, caller) => {
    const { address } = caller;
    try {
      if (limiter.charge(address, 0) < attemptCost)
        return { error: `too many attempts from ${address}`, remedy: 'try again in a few seconds' };
      limiter.charge(address, attemptCost);
      const response = await invitations.redeem(request.secret, (invitation) => admit(request, caller, invitation));
      if (response === undefined) logger.warn({ address }, 'join token rejected');
      else logger.info({ role: request.role, address }, 'join token redeemed');
      return response ?? notValid;
    } catch (error) {
      if (!(error instanceof ProgramError)) throw error;
      logger.warn({ role: request.role, address, reason: error.message }, 'join rejected');
      return { error: error.message, remedy: String(error.remedy ?? '') };
    }
  });
}
