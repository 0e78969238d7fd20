/**
 * Decides commands about agents: pin them, replace their certificates, revoke them, and remove the servers of agents
 * that are gone. The caller verifies the proofs first; this module decides what a verified hello may change.
 *
 *     agent name               certificate            condition                               decision
 *     unused, or legacy agent  any                    proved a service                        agent.pinned
 *     unused                   any                    limit reached, and no agent is gone     rejected: too-many-agents
 *     bound to another cluster any                    that one lives, and is not overruled    rejected: agent-name-taken
 *     bound to another cluster not superseded         any other                               agent.pinned, cluster.bound
 *     pinned                   the same               no change                               nothing
 *     pinned                   the same               services, region or address changed     agent.pinned
 *     pinned                   another                replaceable, and the setting allows it  agent.pinned
 *     pinned                   another, or none       any other                               rejected: agent-name-taken
 *     revoked                  the revoked one        any                                     rejected: agent-revoked
 *     revoked                  another                any                                     agent.pinned
 *     any                      an earlier one         any                                     rejected: certificate-superseded
 */

import { durationMs } from '../../base/values/duration.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { isAdmitted } from '../../projections/agents/added-servers.ts';
import type { Liveness } from '../../projections/agents/agent-status.ts';
import { claimedServers, serversOfAgent } from '../../projections/agents/claims.ts';
import { hasRoom, leastRecentlySeen } from '../../projections/agents/evolve-agents.ts';
import { readerTermsOf } from '../../projections/agents/log-readers.ts';
import { isReaderToken } from '../../projections/agents/reader-tokens.ts';
import { hasSharedToken } from '../../projections/agents/shared-tokens.ts';
import { agentsMax, isNewer, type Pin, trusted } from '../../projections/agents/trust.ts';
import { type Family, families, familyOf } from '../../projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { isNeededAsFallback } from '../../projections/answers/needed-servers.ts';
import { type Summary, summaryOf } from '../../projections/decision/condition.ts';
import { isValidationEnabled } from '../../projections/health/check-settings.ts';
import { healthOf } from '../../projections/health/health.ts';
import { entriesOf, wholeEntry } from '../../projections/intent/intent.ts';
import { keptForOf, lifeOfHolder, otherHolderOf } from '../../projections/kubernetes/cluster-holders.ts';
import { type AnswerChange, preview } from '../../projections/preview.ts';
import { isUpWithoutAgent, readFlags } from '../../projections/servers/read-sources.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { type Decision, isRejection, type Rejection } from '../command.ts';
import { domainsRemoved } from '../configuration/discovered-domains.ts';
import { endedInvitation } from '../kubernetes/cluster-invitations.ts';
import type { AgentLeft, ForgetAgent, PinAgent, RemoveAgent, ReplaceAgentToken, RevokeAgent, RotateAgent } from './agent-commands.ts';
import { withoutAgent } from './claims.ts';
import { endedReader } from './log-readers.ts';
import { isReplaceable } from './server-owner.ts';

export function pinAgent(command: PinAgent, state: State): Decision {
  const { agent, claim } = command;
  const [decision, pin] = [pinCertificate(command, state), trusted(state.trust, agent)];
  if (isRejection(decision) || pin?.holder?.uid === claim?.uid) return decision;
  const other = otherHolderOf(state, agent, claim?.uid);
  const displaced = other === undefined ? null : (pin?.fingerprint ?? null);
  // The names of a loser are not kept, or the two would take the identity from each other forever.
  const hasLost = other !== undefined && (lifeOfHolder(state, agent) === 'heard' || keptForOf(state, agent) === claim?.uid);
  return [
    ...decision,
    { type: 'cluster.bound', data: { agent, uid: claim?.uid ?? null, displaced, ...(hasLost && { overruled: other.uid }) } },
  ];
}

function pinCertificate(command: PinAgent, state: State): Decision {
  const { kind: _kind, claim, ...data } = command;
  const { agent, services, fingerprint } = command;
  const isOfOtherReader = (name: string) => isReaderToken(name) && readerTermsOf(state.intent, agent)?.token !== name;
  if (services.length === 0 || services.some(isOfOtherReader)) {
    return {
      rejected: 'no-service-proven',
      error: `agent ${agent} has no valid token for a name`,
      remedy: 'configure the token of each of its names, as in overwatch.agent_tokens',
    };
  }
  const revocation = wholeEntry(entriesOf(state.intent, { section: 'revocation', name: `${agent} ${fingerprint}` }));
  if (revocation !== undefined) return revoked(agent, Object(revocation.value).reason);
  const event: NewEvent = { type: 'agent.pinned', data: { ...data, services: [...services].sort() } };
  const known = state.trust.get(agent);
  if (known === undefined) return hasRoom(state, agent) || leastRecentlySeen(state) !== undefined ? [event] : tooMany;
  if (otherHolderOf(state, agent, claim?.uid) !== undefined) return takeoverRejection(known, command, state) ?? [event];
  if (known.fingerprint === fingerprint && known.revokedAt === null) return isUnchanged(known, command) ? [] : [event];
  return pinRejection(known, command, state) ?? [event];
}

function isUnchanged(pin: Pin, { region, address, services, legacy }: PinAgent): boolean {
  return pin.region === region && pin.address === address && pin.legacy === legacy && [...services].sort().join() === pin.services.join();
}

/** Why the identity does not pass to another cluster. */
function takeoverRejection({ past, holder }: Pin, { agent, fingerprint, claim }: PinAgent, state: State): Rejection | undefined {
  if (fingerprint !== null && past.includes(fingerprint) && !holder?.displaced.includes(fingerprint)) return superseded(agent);
  if (claim?.isPreferred || lifeOfHolder(state, agent) === 'gone') return undefined;
  return {
    rejected: 'agent-name-taken',
    error: `the identity ${agent} belongs to another cluster, which sends heartbeats`,
    remedy: 'invite this cluster with another --name, or uninstall the agent of the other one',
  };
}

function superseded(agent: string): Rejection {
  return {
    rejected: 'certificate-superseded',
    error: `agent ${agent} has replaced this certificate`,
    remedy: 'delete the certificate and key on the host; the agent creates new ones',
  };
}

/** Why a certificate is rejected that differs from the pinned one or was revoked. */
function pinRejection(known: Pin, { agent, fingerprint, address }: PinAgent, state: State): Rejection | undefined {
  if (known.revokedAt !== null && known.fingerprint === fingerprint) return revoked(agent, known.revokedBecause);
  if (fingerprint !== null && known.past.includes(fingerprint)) return superseded(agent);
  if (known.revokedAt !== null || known.legacy) return undefined;
  const mayReplace = (state.configuration?.configuration.overwatch.agents?.replace_lost_certificate ?? 'when-stale') === 'when-stale';
  if (fingerprint !== null && mayReplace && isReplaceable(state, known, address)) return undefined;
  return {
    rejected: 'agent-name-taken',
    error: `agent name ${agent} is in use by another host with another certificate${mayReplace ? ', which sends heartbeats' : ''}`,
    remedy: 'set a unique agent.identity.agent_id; if this host lost its certificate, revoke the agent, or wait until it is stale',
  };
}

function revoked(agent: string, reason: string | null): Rejection {
  return {
    rejected: 'agent-revoked',
    error: `agent ${agent} was revoked: ${reason}`,
    remedy: 'to enroll the host again, delete its certificate and key; the agent creates new ones',
  };
}

const tooMany: Rejection = {
  rejected: 'too-many-agents',
  error: `the limit of ${agentsMax} agents is reached`,
  remedy: 'enroll new agents at another overwatch',
};

export function rotateAgent({ agent, fingerprint, previous, certificate }: RotateAgent, state: State): Decision {
  const pin = trusted(state.trust, agent);
  if (pin === undefined) return unknownAgent(agent);
  if (pin.fingerprint === fingerprint) return [];
  if (pin.fingerprint !== previous || pin.past.includes(fingerprint)) {
    return {
      rejected: 'certificate-superseded',
      error: `the new certificate of agent ${agent} is not signed with its current one`,
      remedy: 'rotate from the pinned certificate, or revoke the agent and enroll it again',
    };
  }
  return [{ type: 'agent.rotated', data: { agent, fingerprint, previous, certificate } }];
}

export function revokeAgent(
  { agent, reason }: RevokeAgent,
  state: State,
): Decision<'agent.revoked' | 'server.updated' | 'server.deregistered'> {
  const pin = state.trust.get(agent);
  if (pin === undefined) return unknownAgent(agent);
  if (pin.revokedAt !== null) return [];
  // Its servers are removed as well; otherwise successful health checks would keep them forever.
  const servers = serversOfAgent(state, agent);
  return [{ type: 'agent.revoked', data: { agent, fingerprint: pin.fingerprint, reason } }, ...servers.map(withoutAgent)];
}

export function removeAgent({ agent, reason, force }: RemoveAgent, state: State): readonly IntentEntry[] | Rejection {
  const pin = state.trust.get(agent);
  const ofCluster = endedInvitation(state, agent);
  const ofReader = endedReader(state, agent);
  // Peers may know a log reader or the agent of a cluster that has not enrolled here.
  const entries = [{ section: 'forgotten-agent', name: agent, value: { reason } }, ...ofCluster, ...ofReader];
  if (ofCluster.length + ofReader.length > 0 && trusted(state.trust, agent) === undefined) return entries;
  if (pin === undefined) return unknownAgent(agent);
  if (pin.revokedAt !== null) {
    const remedy = 'no action is needed: it has no servers, and stays listed so that its certificate is rejected';
    return { rejected: 'agent-revoked', error: `agent ${agent} was revoked`, remedy };
  }
  if (!force && state.liveness.get(agent)?.staleSince === null) {
    const removal = ofReader.length > 0 ? 'it is removed, and must join again' : 'it is removed, and enrolls again';
    const forced = ofCluster.length > 0 ? 'its names and its invitation are removed' : removal;
    const remedy = `stop it first, or revoke it; with force ${forced}`;
    return { rejected: 'agent-not-stale', error: `agent ${agent} sends heartbeats`, remedy };
  }
  return entries;
}

export function replaceAgentToken({ service }: ReplaceAgentToken, { intent }: State): readonly IntentEntry[] | Rejection {
  if (hasSharedToken(intent, service)) return [{ section: 'agent-token', name: service, value: null }];
  const others = [...(intent.get('agent-token')?.keys() ?? [])].slice(0, 10);
  return {
    rejected: 'unknown-service',
    error: `no invitation has created a token for ${service}${others.length === 0 ? '' : `, only for ${others.join(', ')}`}`,
    remedy: 'a token in overwatch.agent_tokens is replaced in the configuration files',
  };
}

export function agentLeft({ agent, boot, sequence }: AgentLeft, state: State): Decision {
  const pin = trusted(state.trust, agent);
  if (pin === undefined) return unknownAgent(agent);
  return isNewer({ boot, sequence }, pin) ? [{ type: 'agent.left', data: { agent, boot, sequence } }] : [];
}

/**
 * Decides which servers of a stale agent are removed:
 *
 *     server                                    effect of the removal                      removed
 *     registered by API or configuration        any                                        no: it stays stale
 *     of a frozen service                       any                                        no
 *     up by checks (see `read-sources.ts`)  any                                        no
 *     needed as a fallback (see `ranks.ts`)     any                                        no
 *     of a discovered domain                    any: DNS answers with the wildcard         yes, with the domain if it was the last
 *     any other                                 the service loses its last healthy server  no
 *     any other                                 the service has no answer left             no
 *     any other                                 another server is returned                 yes
 */
export function forgetAgent({ agent }: ForgetAgent, state: State): Decision {
  const liveness = state.liveness.get(agent);
  const removeAfter = state.configuration?.configuration.overwatch.stale.remove_after;
  if (liveness === undefined || removeAfter === undefined) return unknownAgent(agent);
  const staleSince = liveness.staleSince;
  if (staleSince === null || state.at - liveness.heardAt < durationMs(removeAfter)) {
    return {
      rejected: 'agent-not-stale',
      error: `agent ${agent} has not been stale for ${removeAfter}`,
      remedy: 'wait, lower overwatch.stale.remove_after, or revoke the agent',
    };
  }
  const events: NewEvent[] = [];
  for (const server of claimedServers(state.claims, state.registry, agent)) {
    if (server.source !== 'agent' || state.frozenServices.has(server.service) || isProvenUp(state, server, liveness)) continue;
    if (isNeededAsFallback(state, server, durationMs(removeAfter))) continue;
    const next = withoutAgent(server);
    if (state.discovered.has(server.service)) events.push(next);
    else if (othersAnswer(state, server, events) || !breaksService(state, server.service, [...events, next])) events.push(next);
  }
  return [...events, ...domainsRemoved(emptiedDomains(state, events))];
}

/** The discovered domains that lose their last server. */
function emptiedDomains({ discovered, registry }: State, removals: readonly NewEvent[]): readonly string[] {
  const removed = new Map<string, number>();
  for (const { type, data } of removals) {
    if (type === 'server.deregistered' && discovered.has(data.service)) removed.set(data.service, (removed.get(data.service) ?? 0) + 1);
  }
  return [...removed].flatMap(([service, count]) => ([...serversOf(registry, service)].length === count ? [service] : []));
}

/**
 * Whether the server can be removed without a preview: it is not up, and another address of its family answers equally
 * well. A preview evaluates the whole service, which is too slow for thousands of agents that become stale at once.
 *
 *     the server         another address in its region   removed without a preview
 *     healthy            any                             no
 *     draining           healthy                         yes
 *     draining           any other                       no: a draining server answers where a stale one does not
 *     unknown            unknown                         yes
 *     unknown            any other                       no: the state of the other family may exclude it (`candidate-tiers.ts`)
 *     any other          healthy, stale or unknown       yes
 *     any other          unhealthy or draining           no
 *
 * Other regions do not count: some clients may not receive their servers, and the other family may be down there.
 */
function othersAnswer(state: State, server: Server, removals: readonly NewEvent[]): boolean {
  const regions = state.configuration?.domains.get(server.service)?.regions;
  const summary = summaryOf(readFlags(state, server));
  if (regions === undefined || summary === 'working') return false;
  const sufficient = sufficientFor(summary);
  const isRemoved = ({ address }: Server) =>
    address === server.address || removals.some(({ data }) => 'address' in data && data.address === address);
  const ofService = [...serversOf(state.registry, server.service)].filter(({ region }) => regions.includes(region));
  const answers = (other: Server) =>
    other.region === server.region &&
    sufficient.includes(summaryOf(readFlags(state, other))) &&
    (other.source !== 'agent' || isAdmitted(state, other));
  const mayAnswer = ({ address }: Server) => ofService.every((other) => other.address !== address || answers(other));
  return ofService.some((other) => familyOf(other.address) === familyOf(server.address) && !isRemoved(other) && mayAnswer(other));
}

function sufficientFor(ofServer: Summary): readonly Summary[] {
  if (ofServer === 'drained' || ofServer === 'unready') return ['working'];
  return ofServer === 'unchecked' ? ['unchecked'] : ['working', 'stale', 'unchecked'];
}

function breaksService(state: State, service: string, events: readonly NewEvent[]): boolean {
  return [...preview(state, events)].some((change) => change.service === service && removesAnswers(change));
}

function isProvenUp(state: State, { service, address, port }: Server, liveness: Liveness): boolean {
  const health = isValidationEnabled(state.configuration) ? healthOf(state.health, service, address, port) : undefined;
  return health?.status === 'healthy' && isUpWithoutAgent(health, liveness);
}

function removesAnswers({ before, after }: AnswerChange): boolean {
  const hasHealthy = (answer: AnswerChange['before']) => answer?.candidates.some(({ tier }) => tier === 'healthy') ?? false;
  /** For the clients of each view; the configuration and so the views are the same before and after. */
  const answered = ({ families: byFamily }: ServiceAnswer, family: Family) =>
    [byFamily[family], ...(byFamily[family]?.views ?? []).map(({ answer }) => answer)].map((answer) => answer?.tier !== undefined);
  if (before === undefined || after === undefined) return false;
  if (after.candidates.length === 0 || (hasHealthy(before) && !hasHealthy(after))) return true;
  return families.some((family) => {
    const remaining = answered(after, family);
    return answered(before, family).some((isAnswered, view) => isAnswered && remaining[view] !== true);
  });
}

export function unknownAgent(agent: string): Rejection {
  return {
    rejected: 'unknown-agent',
    error: `there is no trusted agent ${agent}`,
    remedy: 'GET /api/v1/overwatch/agents lists the agents',
  };
}
