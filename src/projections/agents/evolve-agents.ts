/**
 * Applies events about agents to all affected projections: a heartbeat raises the replay mark, ends staleness,
 * replaces claims and updates the weight reduction. Each function returns the services whose answers may have changed.
 * Messages of untrusted agents and messages that are not newer than the last one have no effect.
 */

import type { Heartbeat } from '../../events/agents/heartbeats.ts';
import type { EventOf } from '../../events/event.ts';
import { wildcardDomainsOf } from '../configuration/wildcards.ts';
import { evolveHolder } from '../kubernetes/cluster-holders.ts';
import { endListing, forgetCluster } from '../kubernetes/cluster-names.ts';
import type { MutableState, State } from '../state.ts';
import { forgetDrainsOf } from './agent-drains.ts';
import {
  extendDeadlines,
  forgetLiveness,
  leave,
  limitMsOf,
  markStale,
  missedThresholdDefault,
  recordHeartbeat,
  staleSinceOf,
} from './agent-status.ts';
import { evolveClaims, serversOfAgent, servicesOfAgent } from './claims.ts';
import { containerServersOf, isUnconfirmed, keepContainers } from './container-servers.ts';
import { agentsMax, evolveTrust, raiseMark, trusted } from './trust.ts';
import { evolveWeightReduction, removeWeightReduction, stepWeightReduction } from './weight-reduction.ts';

const none: readonly string[] = [];

export function evolveHeartbeats(state: MutableState, { data, at, position }: EventOf<'heartbeat.received'>): readonly string[] {
  let changed: Set<string> | undefined;
  for (const heartbeat of data.heartbeats) {
    for (const service of evolveHeartbeat(state, heartbeat, at, position)) (changed ??= new Set()).add(service);
  }
  return changed === undefined ? none : [...changed];
}

function evolveHeartbeat(state: MutableState, heartbeat: Heartbeat, at: number, position: number): readonly string[] {
  const { intervalMs, claims, signals } = heartbeat;
  const pin = trusted(state.trust, heartbeat.agent);
  if (pin === undefined || !raiseMark(pin, heartbeat)) return none;
  // The string that is the key of the other maps, so that it need not be compared.
  const { agent } = pin;
  const before = claims === undefined ? none : servicesOfAgent(state.claims, state.registry, agent);
  const confirms = containerServersOf(state, agent).some((server) => isUnconfirmed(state, server));
  const claimedBefore = state.claims.get(agent);
  if (claims !== undefined) evolveClaims(state.claims, agent, claims, at, position);
  keepContainers(state.claims, agent, claimedBefore, state.liveness.get(agent));
  const claimState = state.claims.get(agent);
  const missedThreshold = claimState?.missedThreshold ?? missedThresholdDefault;
  const limitMs = limitMsOf(state.configuration, { legacy: pin.legacy, intervalMs, missedThreshold });
  const wasStale = recordHeartbeat(state.liveness, state.deadlines, agent, { heardAt: at, position, intervalMs, limitMs });
  const measured = { signals, policy: claimState?.predictive, stale: false, at, position };
  const isMoved = evolveWeightReduction(state.weightReductions, state.deadlines, agent, measured);
  if (claims === undefined && !wasStale && !isMoved && !confirms) return none;
  return [...before, ...servicesOfAgent(state.claims, state.registry, agent)];
}

export function evolveAgentLeft(state: MutableState, { data, at, position }: EventOf<'agent.left'>): readonly string[] {
  const { agent } = data;
  const pin = trusted(state.trust, agent);
  if (pin === undefined || !raiseMark(pin, data)) return none;
  leave(state.liveness, state.deadlines, agent, at, position);
  return afterStaleness(state, agent);
}

export function evolveTrusted(state: MutableState, event: EventOf<'agent.pinned' | 'agent.rotated' | 'agent.revoked'>): readonly string[] {
  const { agent } = event.data;
  const evicted = event.type === 'agent.pinned' && !hasRoom(state, agent) ? leastRecentlySeen(state) : undefined;
  if (evicted !== undefined) removePin(state, evicted);
  evolveTrust(state.trust, event);
  if (event.type !== 'agent.revoked') return none;
  state.cordons.delete(agent);
  return forgetAgent(state, agent);
}

export function evolveClusterBound(state: MutableState, { data, at }: EventOf<'cluster.bound'>): readonly string[] {
  evolveHolder(state.trust, data, at);
  return data.displaced === null ? none : endListings(state, [data.agent]);
}

export function removePin(state: MutableState, agent: string): readonly string[] {
  state.trust.delete(agent);
  return forgetAgent(state, agent);
}

/** Whether an agent of that name can be pinned without removing another agent. */
export function hasRoom({ trust }: State, agent: string): boolean {
  return trust.size < agentsMax || trust.has(agent);
}

/**
 * Selects the agent to remove when the table is full, so that short-lived hosts with new names do not fill it
 * permanently. Of the removable agents it is the one with the oldest heartbeat.
 *
 *     the agent                         may be removed
 *     is revoked                        no: its certificate must never be trusted again
 *     is cordoned                       no: its host must receive no traffic when it returns
 *     sends heartbeats, or has servers  no
 *     never sent a heartbeat            yes, as of when it was pinned
 *     is stale, or left                 yes
 */
export function leastRecentlySeen(state: State): string | undefined {
  let candidate: { readonly agent: string; readonly since: number } | undefined;
  for (const { agent, revokedAt, pinnedAt } of state.trust.values()) {
    if (revokedAt !== null || state.cordons.has(agent)) continue;
    const liveness = state.liveness.get(agent);
    const since = liveness?.heardAt ?? pinnedAt;
    const isOlder = candidate === undefined || since < candidate.since || (since === candidate.since && agent < candidate.agent);
    if (!isOlder || (liveness !== undefined && liveness.staleSince === null)) continue;
    if (serversOfAgent(state, agent).length === 0) candidate = { agent, since };
  }
  return candidate?.agent;
}

/** Voids everything that the agent reported. */
function forgetAgent(state: MutableState, agent: string): readonly string[] {
  const services = servicesOfAgent(state.claims, state.registry, agent);
  state.claims.delete(agent);
  state.labels.delete(agent);
  forgetCluster(state, agent);
  forgetLiveness(state.liveness, state.deadlines, agent);
  removeWeightReduction(state.weightReductions, state.deadlines, agent);
  return [...new Set([...services, ...forgetDrainsOf(state.agentDrains, agent)])];
}

/** The deadline `agent-stale` fired. */
export function expireAgent(state: MutableState, agent: string): readonly string[] {
  markStale(state.liveness, agent, state.at, state.position);
  return [...afterStaleness(state, agent), ...endListings(state, [agent])];
}

/** Wildcards deny names only while the lists of their clusters are complete. */
function endListings(state: MutableState, clusters: readonly string[]): readonly string[] {
  return clusters.filter((cluster) => endListing(state, cluster)).length === 0 ? none : wildcardDomainsOf(state.configuration);
}

/** The deadline `weight-step` fired. */
export function stepAgentWeight(state: MutableState, agent: string): readonly string[] {
  stepWeightReduction(state.weightReductions, state.deadlines, agent, state.at);
  return servicesOfAgent(state.claims, state.registry, agent);
}

export function evolveNodeStarted(state: MutableState, { at }: EventOf<'node.started'>): readonly string[] {
  const revived = extendDeadlines(state.liveness, state.deadlines, at, state.livedAt);
  const unconfirmed = [...state.claims.keys()].flatMap((agent) => containerServersOf(state, agent).map(({ service }) => service));
  return [
    ...new Set([
      ...revived.flatMap((agent) => afterStaleness(state, agent)),
      ...unconfirmed,
      ...endListings(state, [...state.clusterStatuses.keys()]),
    ]),
  ];
}

/** Staleness changes the direction of the weight reduction: see the second truth table of `weight-reduction.ts`. */
function afterStaleness(state: MutableState, agent: string): readonly string[] {
  const stale = staleSinceOf(state.liveness, agent) !== null;
  const policy = state.claims.get(agent)?.predictive;
  evolveWeightReduction(state.weightReductions, state.deadlines, agent, {
    signals: undefined,
    policy,
    stale,
    at: state.at,
    position: null,
  });
  return servicesOfAgent(state.claims, state.registry, agent);
}
