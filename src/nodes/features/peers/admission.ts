/**
 * Redeems join tokens. An overwatch becomes a member under the certificate that it presents, and receives the shared settings. An agent
 * receives the gossip key and the tokens of its services. A request that is rejected for its content leaves the token valid.
 */
import { openOverwatchKeys } from '../../../agent-sessions/overwatch-gossip.ts';
import { createRateLimiter } from '../../../api/http/rate-limit.ts';
import type { Sharing } from '../../../api/routes/route-context.ts';
import { isRejection } from '../../../commands/command.ts';
import type { Configured } from '../../../commands/intent-values.ts';
import { sharedSettings } from '../../../configuration/shared-settings.ts';
import { ProgramError } from '../../../errors/program-error.ts';
import { joinHostPort, splitHostPort } from '../../../events/values/host-port.ts';
import type { Channel } from '../../../peers/channel.ts';
import type { Invitation, Invitations } from '../../../peers/invitations.ts';
import { type AgentAdmission, type JoinRequest, type JoinResponse, type OverwatchAdmission, redeem } from '../../../peers/join-protocol.ts';
import { isSelf, joinEntries, ownUrl, type Self } from '../../../peers/member-entries.ts';
import type { Caller } from '../../../peers/operation.ts';
import { isRemoved, membersOf } from '../../../projections/peers.ts';
import { tokenNameOf } from '../../../projections/wildcards.ts';
import type { Node } from '../../node.ts';

export interface AdmissionParts extends Sharing {
  readonly channel: Channel;
  readonly invitations: Invitations;
  readonly self: () => Self;
  readonly agentToken: (service: string) => Promise<string>;
}

/** In requests of the API's limiter: an address has 100 attempts at once, and 10 each second. */
const attemptCost = 10;
/** As in `overwatch.peers`. */
const membersMax = 64;

const notValid = {
  error: 'the token is not valid: it was used or cancelled, or it has expired',
  remedy: 'create another with "opengslb invite". If you did not use this one, check "opengslb peers list" and "opengslb agents list"',
};

/** Throws unless this node knows where peers reach it. */
export function inviterUrl(state: Configured, self: Self): string {
  const url = ownUrl(state, self);
  if (url !== undefined && self.fingerprints.length > 0) return url;
  throw new ProgramError(
    `${self.name} has no address at which other nodes reach it`,
    'set overwatch.peer_address to an address of this host and a port, or list this node in overwatch.peers; then restart it',
  );
}

/** The regions in which an agent can serve all these services. Throws if there is none. */
export function regionsFor({ configuration }: Configured, services: readonly string[], wanted: string | undefined): readonly string[] {
  const lists = services.map((service) => {
    const domain = configuration.domains.get(service);
    if (domain !== undefined) return domain.regions;
    throw new ProgramError(`there is no domain named ${service}`, 'add it first, with "opengslb apply" or "opengslb domains add"');
  });
  const common = (lists[0] ?? []).filter((region) => lists.every((list) => list.includes(region)));
  if (common.length === 0) throw new ProgramError(`${services.join(', ')} have no region in common`, 'invite an agent for each of them');
  if (wanted === undefined) return common;
  if (common.includes(wanted)) return [wanted];
  throw new ProgramError(`${wanted} is not a region of ${services.join(', ')}`, `use --region with one of: ${common.join(', ')}`);
}

export function serveAdmission(node: Node, { channel, invitations, self, origin, confirm, agentToken }: AdmissionParts): void {
  const { engine, logger } = node;
  const state = engine.state as Configured;
  const limiter = createRateLimiter(node.world.clock);
  const { gossip } = node.configuration.overwatch;
  /** The key may have been rotated since the file was written. */
  const gossipKey = () => openOverwatchKeys(node).texts()[0];

  async function admitOverwatch({ by }: Invitation, name: string, url: string, { fingerprint }: Caller): Promise<OverwatchAdmission> {
    const own = self();
    const inviter = { url: inviterUrl(state, own), fingerprint: own.fingerprints[0] as string, name: own.name };
    const members = [inviter, ...membersOf(state).filter((member) => !isSelf(member, own))];
    if (fingerprint === null || isRemoved(state.intent, fingerprint) || members.some((member) => member.fingerprint === fingerprint))
      throw new ProgramError('the certificate is missing, in use or removed', 'join with an empty data directory');
    const same = members.find((member) => member.name === name || member.url === url);
    if (same !== undefined) {
      const remedy = 'use another --name or --address; to replace that overwatch, first run "opengslb peers remove"';
      throw new ProgramError(`there is already an overwatch ${same.name === name ? `named ${name}` : `at ${url}`}`, remedy);
    }
    if (members.length >= membersMax) throw new ProgramError(`there are already ${membersMax} overwatches`, 'remove one');

    const { configuration: file } = state.configuration.file;
    const shared = sharedSettings(file, (digest) =>
      digest === file.overwatch.gossip?.encryption_key && gossip ? gossipKey() : (node.secrets.current.get(digest) ?? digest),
    );
    const { entries, nameserver } = joinEntries(state, own, inviter.url, { name, url, fingerprint });
    const outcome = await engine.execute({
      actor: by,
      origin,
      reason: `${name} joined`,
      command: { kind: 'setEntries', entries, force: true },
    });
    if (isRejection(outcome)) throw new ProgramError(outcome.error, outcome.remedy);
    const last = outcome.events.at(-1);
    if (last?.type === 'intent.changed') await confirm(last.data.change);
    const { zones } = file.dns;
    if (nameserver === undefined || zones.length === 0 || zones.some(({ nameservers }) => nameservers.length > 0))
      shared.notes.push('add this overwatch to dns.zones[].nameservers in the file of each overwatch, and to the delegation');
    return { role: 'overwatch', ...shared, peers: members.map(({ url, fingerprint }) => ({ url, fingerprint })), nameserver };
  }

  async function admitAgent({ backends, region: invited, healthPath }: Invitation, wanted = invited): Promise<AgentAdmission> {
    if (invited !== undefined && wanted !== invited) throw new ProgramError(`the token is for the region ${invited}`, 'leave out --region');
    const services = backends.map(({ service }) => service);
    const [region = '', ...others] = regionsFor(state, services, wanted);
    if (others.length > 0)
      throw new ProgramError('the region of this host is missing', `add --region with one of: ${[region, ...others].join(', ')}`);
    const { host } = splitHostPort(new URL(inviterUrl(state, self())).host);
    const address = gossip?.advertise_address ?? joinHostPort(host, splitHostPort(gossip?.bind_address ?? '').port ?? 7946);
    return {
      role: 'agent',
      region,
      healthPath,
      backends,
      tokens: await Promise.all(services.map(async (service) => [tokenNameOf(state.configuration, service), await agentToken(service)])),
      gossip: { key: gossipKey(), preset: gossip?.preset, overwatches: [address] },
    };
  }

  /** One at a time, so that two overwatches get different nameservers. */
  let turn: Promise<unknown> = Promise.resolve();
  function admit(request: JoinRequest, caller: Caller, invitation: Invitation): Promise<JoinResponse> {
    const admitted = turn.then((): Promise<JoinResponse> => {
      if (request.role !== invitation.role) throw new ProgramError(`the token is for an ${invitation.role}`, 'use it unchanged');
      return request.role === 'agent'
        ? admitAgent(invitation, request.region)
        : admitOverwatch(invitation, request.name, request.url, caller);
    });
    turn = admitted.catch(() => {});
    return admitted;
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
      return { error: error.message, remedy: String(error.remedy ?? '') };
    }
  });
}
