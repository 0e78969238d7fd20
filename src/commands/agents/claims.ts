/**
 * Decides the effect of an agent's claims: which servers are assigned to the agent, and which servers are draining. An invalid claim is
 * recorded as `agent.rejected` and skipped, and the valid claims still apply. In the table, `settled` means that an earlier claim had the
 * same effect. A star means that the last two rows apply too, and "its own" means that the server is assigned to this agent.
 *
 *     claimed backend           server in the registry                     event
 *     service not proven        any                                        agent.rejected: service-not-proven, and *
 *     unknown domain            any; see discovered-domains.ts             agent.rejected: unknown-service, and *
 *     service without a token   any; legacy agents need none               agent.rejected: unknown-service, and *
 *     region not of the domain  missing, or added by an agent              agent.rejected: region-unknown
 *     address not allowed       any; see server-networks.ts                agent.rejected: address-not-allowed, and *
 *     valid                     missing                                    server.registered, by agent; domain.discovered before it
 *     valid                     missing, and the limit is reached          agent.rejected: too-many-servers
 *     valid                     owned by another; see server-owner.ts      agent.rejected: address-held, and *
 *     valid                     owned by this agent, or available          server.updated, or settled
 *     unknown to the agent      a container; see container-servers.ts      none
 *     no longer claimed, or *   its own, added by it                       server.deregistered
 *     no longer claimed, or *   its own, added by API or configuration     server.updated: no agent is assigned
 *
 * The rows with a star also apply when a configuration is applied, because a stale agent sends no further message.
 */

import { memoize } from '../../base/memoize.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';
import {
  type AgentClaims,
  type ClaimedBackend,
  fixedCountOf,
  type Heartbeat,
  type LabelledBackend,
} from '../../events/agents/heartbeats.ts';
import type { DataOf, NewEvent, NewEventOf } from '../../events/event.ts';
import { agentDrainOn } from '../../projections/agents/agent-drains.ts';
import { agentTermsOf, listedAgents, termsOfService } from '../../projections/agents/agent-terms.ts';
import { backendKey, claimedServers } from '../../projections/agents/claims.ts';
import { isContainer, repeatedClaimsOf } from '../../projections/agents/container-servers.ts';
import { isNewer, type Pin, trusted } from '../../projections/agents/trust.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { hasProven, tokenNameOf } from '../../projections/configuration/wildcards.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type Server, serverOf, serversIn } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Decision } from '../command.ts';
import { newDomains, wildcardFor } from '../configuration/discovered-domains.ts';
import { serverNetworkProblem } from '../servers/server-networks.ts';
import { attributes, serversMax } from '../servers/servers.ts';
import type { ReceiveClaims } from './agent-commands.ts';
import { newRestarts } from './container-restarts.ts';
import { mayWithdraw } from './server-owner.ts';

export function receiveClaims({ heartbeat, labelled = [] }: ReceiveClaims, state: State): Decision {
  const pin = trusted(state.trust, heartbeat.agent);
  if (pin === undefined) {
    return {
      rejected: 'unknown-agent',
      error: `there is no trusted agent ${heartbeat.agent}`,
      remedy: 'enroll the agent first; GET /api/v1/overwatch/agents lists the agents',
    };
  }
  // A repeated message, after a lost acknowledgement or from a replay attack: it has no effect.
  if (!isNewer(heartbeat, pin)) return [];
  const { before, after } = labelChanges(state, heartbeat, labelled);
  return [{ type: 'heartbeat.received', data: { heartbeats: [heartbeat] } }, ...before, ...consequences(state, pin, heartbeat), ...after];
}

/**
 * Whether a heartbeat changes more than the liveness of its agent, so that it needs a command and not only an
 * observation.
 */
export function heartbeatNeedsCommand(state: State, heartbeat: Heartbeat): boolean {
  if (heartbeat.claims !== undefined) return true;
  const pin = trusted(state.trust, heartbeat.agent);
  return pin !== undefined && consequences(state, pin, heartbeat).length > 0;
}

/**
 * A heartbeat without claims applies the previous ones again. Their rejections are in the log already, so a rejection
 * is recorded only if it removes a server from the agent now.
 */
function consequences(state: State, pin: Pin, { agent, claims }: Heartbeat): readonly NewEvent[] {
  const backends = claims?.backends ?? repeatedClaimsOf(state, agent);
  const events = withNewDomains(
    state,
    agent,
    withinLimit(
      state,
      agent,
      backends.flatMap((backend) => eventsOf(state, pin, backend)),
    ),
  );
  if (claims === undefined) {
    return oncePerReason(events.filter((event, index) => event.type !== 'agent.rejected' || isByRule(events[index + 1])));
  }
  return [...oncePerReason(events), ...noLongerClaimed(state, agent, claims), ...newRestarts(state, agent, claims)];
}

/** The removal follows the rejection that explains it. */
const isByRule = (event: NewEvent | undefined) => event?.actor !== undefined;

function eventsOf(state: State, pin: Pin, backend: ClaimedBackend): readonly NewEvent[] {
  const { service, address, port } = backend;
  const server = serverOf(state.registry, service, address, port);
  const problem = rejectionOf(state, pin, backend, server);
  if (problem !== undefined) {
    const isLost = server?.agent === pin.agent && removalReasons.includes(problem);
    return [rejected(pin.agent, problem, backend), ...(isLost ? [removedByRule(problem, server)] : [])];
  }
  return [...registration(pin, backend, server), ...draining(state, pin.agent, backend)];
}

/** The rows of the table with a star. */
const removalReasons: readonly AgentRejectionReason[] = ['service-not-proven', 'unknown-service', 'address-not-allowed', 'address-held'];

/** The rows of the table that end in `agent.rejected`, except for the number of servers, which is checked last. */
function rejectionOf(
  state: State,
  pin: Pin,
  { service, address }: Pick<ClaimedBackend, 'service' | 'address'>,
  server: Server | undefined,
): AgentRejectionReason | undefined {
  const active = state.configuration;
  if (!hasProven(active, pin, service)) return 'service-not-proven';
  const domain = active?.domains.get(service) ?? (active && !pin.legacy ? wildcardFor(active, service) : undefined);
  if (active === undefined || domain === undefined || !(pin.legacy || hasToken(state, service))) return 'unknown-service';
  if ((server === undefined || server.source === 'agent') && !domain.regions.includes(pin.region)) return 'region-unknown';
  if (!isAllowed(active, service, address)) return 'address-not-allowed';
  return mayWithdraw(state, pin, { service, address }, server) ? undefined : 'address-held';
}

/** Why a claim of the agent about this backend is rejected; undefined: it is accepted, or only the limit of servers is reached. */
export function claimRejectionOf(state: State, agent: string, backend: ClaimedBackend): AgentRejectionReason | undefined {
  const pin = trusted(state.trust, agent);
  if (pin === undefined) return undefined;
  return rejectionOf(state, pin, backend, serverOf(state.registry, backend.service, backend.address, backend.port));
}

/** Why the configuration no longer allows the agent to claim the server; undefined: it allows it. */
export function agentRejectionOf(state: State, server: Server): AgentRejectionReason | undefined {
  const pin = server.agent === undefined ? undefined : trusted(state.trust, server.agent);
  if (pin === undefined) return 'agent-unknown';
  if (pin.legacy && state.configuration?.configuration.overwatch.gossip?.legacy_agents !== 'accept') return 'legacy-refused';
  // Also if the agent could add the domain again: without it, the server has no effect.
  if (state.configuration?.domains.has(server.service) !== true) return 'unknown-service';
  const problem = rejectionOf(state, pin, server, server);
  return problem !== undefined && removalReasons.includes(problem) ? problem : undefined;
}

/** Whether agents may claim servers of a service at all. */
export function hasToken(state: State, service: string): boolean {
  return termsOfService(state, service) !== undefined;
}

/**
 * Caches the results for one configuration: each heartbeat needs them, and comparing networks takes longer than
 * everything else.
 */
const allowedIn = memoize((_active: ActiveConfiguration) => new Map<string, boolean>());
const allowedMax = 4 * serversMax;

function isAllowed(active: ActiveConfiguration, service: string, address: string): boolean {
  const known = allowedIn(active);
  const key = `${service} ${address}`;
  const before = known.get(key);
  if (before !== undefined) return before;
  const terms = agentTermsOf(active.configuration, tokenNameOf(active, service));
  const isOwn = terms !== undefined && listedAgents(terms, address) !== undefined;
  const may = isOwn || serverNetworkProblem(active, address, terms?.networks) === undefined;
  // Agents choose what they claim, so the cache has a limit.
  if (known.size >= allowedMax) known.clear();
  known.set(key, may);
  return may;
}

function registration(pin: Pin, backend: ClaimedBackend, server: Server | undefined): readonly NewEvent[] {
  const { service, address, port, weight } = backend;
  const name = { service, address, port };
  if (server === undefined) {
    return [
      { type: 'server.registered', data: { ...name, source: 'agent', ...attributes(pin.region, weight, undefined, undefined, pin.agent) } },
    ];
  }
  // The configuration or the API client defines region and weight of a server that it registered; the agent only
  // reports its health.
  const own = server.source === 'agent' ? { region: pin.region, weight } : server;
  if (server.agent === pin.agent && server.region === own.region && server.weight === own.weight) return [];
  return [{ type: 'server.updated', data: { ...name, ...attributes(own.region, own.weight, server.host, server.healthCheck, pin.agent) } }];
}

function draining(state: State, agent: string, { service, address, port, draining: reason }: ClaimedBackend): readonly NewEvent[] {
  const known = agentDrainOn(state.agentDrains, service, address, port);
  const own = known?.agent === agent ? known.reason : null;
  if (own === reason) return [];
  if (reason !== null) return [{ type: 'drain.started', data: { agent, service, address, port, reason } }];
  return [{ type: 'drain.ended', data: { agent, service, address, port, reason: own as string } }];
}

/** Rejects servers beyond the limit, with all other events about them. */
function withinLimit(state: State, agent: string, events: readonly NewEvent[]): readonly NewEvent[] {
  // Most heartbeats add no server, and counting all servers takes longer than everything else.
  if (!events.some(({ type }) => type === 'server.registered')) return events;
  let remaining = serversMax - serversIn(state.registry);
  const beyond = new Set<string>();
  for (const { type, data } of events) {
    if (type !== 'server.registered') continue;
    remaining -= 1;
    if (remaining < 0) beyond.add(backendKey(data));
  }
  return withoutServers(agent, events, 'too-many-servers', (server) => beyond.has(backendKey(server)));
}

/** Adds the domains of new services before their servers. */
function withNewDomains(state: State, agent: string, events: readonly NewEvent[]): readonly NewEvent[] {
  if (!events.some(({ type }) => type === 'server.registered')) return events;
  const { added, beyond } = newDomains(state, agent, events);
  return [...added, ...withoutServers(agent, events, 'too-many-services', ({ service }) => beyond.has(service))];
}

/** Replaces the registration of these servers by a rejection. */
function withoutServers(
  agent: string,
  events: readonly NewEvent[],
  reason: AgentRejectionReason,
  isExcluded: (server: Pick<Server, 'service' | 'address' | 'port'>) => boolean,
): readonly NewEvent[] {
  return events.flatMap((event): readonly NewEvent[] => {
    if (event.type === 'server.registered' && isExcluded(event.data)) return [rejected(agent, reason, event.data)];
    return event.type === 'drain.started' && isExcluded(event.data) ? [] : [event];
  });
}

/**
 * Merges all rejections of an agent for the same reason into one event, which names the first backend: an agent may
 * claim a thousand with each message.
 */
export function oncePerReason<E extends NewEvent>(events: readonly E[]): readonly E[] {
  const counts = new Map<string, number>();
  const keyOf = ({ agent, reason }: DataOf<'agent.rejected'>) => `${reason} ${agent}`;
  for (const { type, data } of events) if (type === 'agent.rejected') counts.set(keyOf(data), (counts.get(keyOf(data)) ?? 0) + data.count);
  return events.flatMap((event): readonly E[] => {
    if (event.type !== 'agent.rejected') return [event];
    const count = counts.get(keyOf(event.data));
    counts.delete(keyOf(event.data));
    return count === undefined ? [] : [{ ...event, data: { ...event.data, count } }];
  });
}

function noLongerClaimed(state: State, agent: string, { backends, host }: AgentClaims): readonly NewEvent[] {
  const keepsContainers = fixedCountOf(host) !== undefined;
  const claimed = new Set(backends.map(backendKey));
  return claimedServers(state.claims, state.registry, agent)
    .filter((server) => !claimed.has(backendKey(server)) && !(keepsContainers && isContainer(state, server)))
    .map(withoutAgent);
}

/** Releases a server from its agent: removes it, unless it was registered by API or configuration. */
export function withoutAgent({
  service,
  address,
  port,
  source,
  region,
  weight,
  host,
  healthCheck,
}: Server): NewEventOf<'server.updated' | 'server.deregistered'> {
  if (source === 'agent') return { type: 'server.deregistered', data: { service, address, port } };
  return { type: 'server.updated', data: { service, address, port, ...attributes(region, weight, host, healthCheck) } };
}

/** The same, caused by a rule of the overwatch: the rule is the actor of the event. */
export function removedByRule(reason: AgentRejectionReason, server: Server): NewEventOf<'server.updated' | 'server.deregistered'> {
  return { ...withoutAgent(server), actor: { kind: 'system', name: `rule ${reason}` } };
}

export function rejected(
  agent: string,
  reason: AgentRejectionReason,
  { service, address, port }: Pick<ClaimedBackend, 'service' | 'address' | 'port'>,
): NewEventOf<'agent.rejected'> {
  const backend = `${service} ${endpointText(address, port)}`;
  return { type: 'agent.rejected', data: { agent, reason, address: backend.slice(0, 300), count: 1 } };
}

const textOf = ({ labels, derived }: LabelledBackend) => JSON.stringify([labels, derived?.name, derived?.project]);
const isSame = (known: LabelledBackend | undefined, reported: LabelledBackend) => known !== undefined && textOf(known) === textOf(reported);

/**
 * Decides which labels for Traefik are recorded. An agent repeats all with each claim; the log gets those that changed.
 * They go `before` and `after` the events about servers, so that a server is never registered without its labels.
 */
function labelChanges(
  { labels: recorded }: Pick<State, 'labels'>,
  { agent, claims }: Heartbeat,
  reported: readonly LabelledBackend[],
): { readonly before: readonly NewEvent[]; readonly after: readonly NewEvent[] } {
  const known = recorded.get(agent) ?? new Map<string, LabelledBackend>();
  if (claims === undefined || (known.size === 0 && reported.length === 0)) return { before: [], after: [] };
  // Without their labels, the private containers that are kept would be public.
  const earlier = fixedCountOf(claims.host) === undefined ? [...known] : [];
  const event = (backends: LabelledBackend[]): readonly NewEvent[] =>
    backends.length === 0 ? [] : [{ type: 'labels.changed', data: { agent, backends } }];
  const current = new Set(reported.map(backendKey));
  return {
    before: event(reported.filter((backend) => !isSame(known.get(backendKey(backend)), backend))),
    after: event(
      earlier.flatMap(([key, { service, address, port }]) => (current.has(key) ? [] : [{ service, address, port, labels: [] }])),
    ),
  };
}
