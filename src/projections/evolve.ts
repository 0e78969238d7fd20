/**
 * `evolve` applies an event, `advance` lets time pass. Both change the given state and return the services whose
 * answers may have changed. They are total, deterministic and free of side effects: the same events up to the same
 * time give the same state, in any number of steps (I3).
 */

import assert from 'node:assert/strict';
import type { DataOf, Event, EventOf, EventType } from '../events/event.ts';
import { evolveAgentDrain } from './agents/agent-drains.ts';
import { extendDuringStall } from './agents/agent-status.ts';
import { evolveRestarted, serversOfAgent } from './agents/claims.ts';
import { evolveLabels } from './agents/container-labels.ts';
import { evolveCordons } from './agents/cordons.ts';
import {
  evolveAgentLeft,
  evolveClusterBound,
  evolveHeartbeats,
  evolveNodeStarted,
  evolveTrusted,
  removePin,
} from './agents/evolve-agents.ts';
import {
  deferFailoverState,
  evolveAdoptedTakeovers,
  evolveChosenPrimary,
  evolvePeerReports,
  evolvePrimaries,
  updateFailoverState,
} from './answers/failover-state.ts';
import { updateLatencySelection } from './answers/latency-selection.ts';
import { updateYielding, withYieldingNames } from './answers/yielding-names.ts';
import { evolveCheckpoint, evolveCheckpointPart } from './checkpoint.ts';
import { evolveGeoMappings, servicesByRegion } from './clients/geo-mappings.ts';
import { evolveEnteredLatency, evolveLatencies, removeLatenciesOf } from './clients/latencies.ts';
import { evolveLatencyGroups } from './clients/latency-groups.ts';
import { evolveAliasTargets } from './configuration/alias-targets.ts';
import { evolveDiscovered } from './configuration/discovered-domains.ts';
import { evolveActive } from './configuration/evolve-configuration.ts';
import { evolveFile, evolveVersion } from './configuration/file-changes.ts';
import { wildcardDomainsOf } from './configuration/wildcards.ts';
import { type Deadline, dueAt, takeDue } from './deadlines.ts';
import { evolveExecutedCommands } from './executed-commands.ts';
import { evolveFreezes } from './freezes/freezes.ts';
import { freezeAfterCheck, updateFrozen } from './freezes/update-frozen.ts';
import { evolveCheckResult, evolveCheckVotes } from './health/evolve-checks.ts';
import { evolveInsideReport } from './health/inside-reports.ts';
import { evolveNameChecks, forgetNameChecks } from './health/name-checks.ts';
import { evolveBalancerReport } from './health/outside-checks.ts';
import { evolveOutsideReport } from './health/own-host.ts';
import { evolveForced, evolveTried } from './health/pending-checks.ts';
import { evolveCompacted, evolveIntent } from './intent/evolve-intent.ts';
import { evolveKeys, setKeyDeadlines } from './keys/key-rotation.ts';
import { evolveClusterReport } from './kubernetes/cluster-names.ts';
import { evolveMonitors } from './monitors/monitors.ts';
import { evolveLeases } from './node/leases.ts';
import { compareServers, requestComparison } from './outliers/compare-servers.ts';
import { evolveEndedHold } from './outliers/ended-holds.ts';
import { evolveAdoptedOutliers, evolveUplink } from './outliers/evolve-comparisons.ts';
import { evolveMoves } from './outliers/moves.ts';
import { evolveRequests } from './outliers/real-errors.ts';
import { evolveRecord } from './outliers/server-records.ts';
import { evolveOverrides } from './overrides/overrides.ts';
import { evolveObservedZones } from './provider/observed-records.ts';
import { evolveDnsNames } from './servers/dns-names.ts';
import type { Endpoint } from './servers/endpoint.ts';
import { endReplacedPrimaries } from './servers/evolve-replacements.ts';
import { evolveDeregistered, evolveServer } from './servers/evolve-servers.ts';
import { serverOf, serversOf } from './servers/registry.ts';
import type { MutableState, State } from './state.ts';
import { fireDeadline } from './timers.ts';
import { evolveAddressDrains } from './traffic-moves/address-drains.ts';
import { evolveMeasuredDrains } from './traffic-moves/drain-decay.ts';
import { updateStoppedTargets } from './traffic-moves/shift-targets.ts';
import { evolveRegionDrains, evolveShifts } from './traffic-moves/traffic-moves.ts';

type Target = Pick<DataOf<'override.set'>, 'service' | 'address' | 'port'>;

/** Names of services. */
export type Services = readonly string[];

const none: Services = [];

/** Applies one event, after letting time pass up to it. */
export function evolve(state: MutableState, event: Event): Services {
  assert(event.position > state.position, 'I1: events are folded in the order of their positions');
  const expired = event.at > state.at ? advance(state, event.at) : none;
  assert.equal(event.at, state.at, 'I2: time never goes back');
  state.position = event.position;
  if (event.request !== undefined) evolveExecutedCommands(state.executedCommands, state.deadlines, event, event.request);
  const changed = fold(state, event);
  if (provesRunning(event)) state.livedAt = event.at;
  for (const service of changed) touch(state, service, onlyServerOf(event));
  const all = withYieldingNames(state, changed);
  return expired.length === 0 ? all : [...expired, ...all];
}

/** Such events come by the thousand, so none may read all servers of its service. */
function onlyServerOf({ type, data }: Event): Endpoint | undefined {
  const isAboutOne =
    type === 'validation.recorded' || type === 'server.registered' || type === 'server.updated' || type === 'server.deregistered';
  return isAboutOne ? data : undefined;
}

/** Whether the event proves that the node was running. Events that the node records before its start do not. */
export function provesRunning({ type, actor }: Event): boolean {
  return actor?.kind !== 'system' || type === 'node.started' || type === 'node.stopped' || type === 'node.attested';
}

function fold<T extends EventType>(state: MutableState, event: EventOf<T>): Services {
  return folds[event.type](state, event) ?? none;
}

/** What each type of event does to the state. One without a result changes no answer. */
const folds: { readonly [T in EventType]: (state: MutableState, event: EventOf<T>) => Services | void } = {
  'configuration.applied': evolveFile,
  'configuration.changed': evolveActive,
  'domain.changed': evolveActive,
  'domain.reset': evolveActive,
  'domain.suspended': evolveActive,
  'region.changed': evolveActive,
  'region.reset': evolveActive,
  'region.suspended': evolveActive,
  'domain.discovered': evolveDiscovered,
  'domain.derived': evolveDiscovered,
  'domain.removed'(state, event) {
    for (const service of event.data.services) state.measuredDrains.delete(service);
    const removed = evolveDiscovered(state, event);
    for (const service of removed) forgetNameChecks(state, service);
    return removed;
  },

  'server.registered': evolveServer,
  'server.updated': evolveServer,
  'server.deregistered': evolveDeregistered,
  // Its servers have their own events.
  'dns_name.resolved': (state, event) => evolveDnsNames(state.dnsNames, event),
  'alias.resolved': (state, event) => evolveAliasTargets(state.aliasTargets, event),
  'validation.recorded'(state, event) {
    const changed = evolveCheckResult(state, event);
    if (state.frozenServices.size > 0) freezeAfterCheck(state, event);
    foldRecord(state, event);
    return changed;
  },
  'look.recorded': foldRecord,
  'vote.recorded': evolveCheckVotes,
  'peers.reported': evolvePeerReports,
  'balancer.reported': evolveBalancerReport,
  'outside.reported': (state, event) => (event.data.kind === 'inside' ? evolveInsideReport : evolveOutsideReport)(state, event),
  'outliers.adopted': evolveAdoptedOutliers,
  'uplink.judged': evolveUplink,
  'requests.counted'(state, event) {
    evolveRequests(state, event);
    evolveMoves(state, event);
    requestComparison(state, event.data.service);
  },
  'check.tried': (state, event) => evolveTried(state.pendingChecks, event),
  'check.forced': (state, event) => evolveForced(state.pendingChecks, event),
  'name_check.tried': evolveNameChecks,
  'override.set': foldOverride,
  'override.cleared': foldOverride,
  'intent.changed': evolveIntent,
  'intent.merged': evolveIntent,
  'intent.compacted': evolveCompacted,

  'heartbeat.received': evolveHeartbeats,
  'drain.started': foldDrain,
  'drain.ended': foldDrain,
  'agent.pinned': evolveTrusted,
  'agent.rotated': evolveTrusted,
  'agent.revoked'(state, event) {
    removeLatenciesOf(state, event.data.agent);
    return evolveTrusted(state, event);
  },
  'agent.forgotten'(state, { data }) {
    removeLatenciesOf(state, data.agent);
    return removePin(state, data.agent);
  },
  'agent.left': evolveAgentLeft,
  'agent.cordoned': foldCordon,
  'agent.uncordoned': foldCordon,
  'agent.rejected': ignore,
  'labels.changed': (state, { data }) => evolveLabels(state.labels, data),
  'cluster.bound': evolveClusterBound,
  'cluster.reported'(state, event) {
    const wasListed = state.clusterStatuses.get(event.data.agent)?.isListed ?? false;
    evolveClusterReport(state, event);
    // Its domains, servers and drains have their own events.
    return wasListed === event.data.isListed ? none : wildcardDomainsOf(state.configuration);
  },
  'container.restarted': (state, { data }) => evolveRestarted(state.claims, data),

  'region.drained': evolveRegionDrains,
  'region.undrained': evolveRegionDrains,
  'address.drained': evolveAddressDrains,
  'address.undrained': evolveAddressDrains,
  'shift.started': evolveShifts,
  'shift.ended': evolveShifts,
  'shift.aborted': evolveShifts,
  'shift.paused': evolveShifts,
  'shift.resumed': evolveShifts,
  'primary.chosen': evolveChosenPrimary,
  'hold.ended': evolveEndedHold,
  'takeovers.adopted': evolveAdoptedTakeovers,
  'freeze.started': evolveFreezes,
  'freeze.ended': evolveFreezes,
  'drain.measured': (state, event) => evolveMeasuredDrains(state.measuredDrains, event),

  'latency.reported': evolveLatencies,
  'latency.sampled': evolveLatencies,
  'latency.entered': evolveEnteredLatency,
  'latency.cleared': evolveEnteredLatency,
  'latency_groups.learned'(state, event) {
    state.latencyGroups = evolveLatencyGroups(state.latencyGroups, event);
  },
  'geo_mapping.set': foldGeoMapping,
  'geo_mapping.removed': foldGeoMapping,
  'geo_database.loaded'(state, { position, at, data }) {
    state.geoDatabase = { ...data, position, at };
    return servicesByRegion(state);
  },

  'key.generated': foldKey,
  'key.stage_entered': foldKey,
  'key.imported': foldKey,
  'key.removed': foldKey,
  'key.refused': ignore,
  'gossip_key.rotated': ignore,

  'monitor.defined': foldMonitor,
  'monitor.removed': foldMonitor,
  'monitor.checked': foldMonitor,
  'monitor.missed': foldMonitor,
  'monitor.paused': foldMonitor,
  'monitor.resumed': foldMonitor,
  'monitor.outdated': foldMonitor,
  'lease.gained': foldLease,
  'lease.lost': foldLease,

  // A replay that begins here starts with the answers that it leads to.
  'log.checkpoint': evolveCheckpoint,
  'log.checkpoint_part': evolveCheckpointPart,
  'primaries.recorded': (state, { data }) => evolvePrimaries(state, data.primaries),
  'node.attested'(state, { position, at, data }) {
    state.attested = { position, at, answers: data.answers };
  },
  'node.started'(state, event) {
    evolveVersion(state, event.data.version);
    return evolveNodeStarted(state, event);
  },
  'node.stalled': (state, { data }) => extendDuringStall(state.liveness, state.deadlines, data.forMs),
  'node.stopped': ignore,
  'clock.stepped': ignore,
  'log.gap': ignore,
  'export.gap': ignore,
  'records.published': ignore,
  'nameservers.observed': evolveObservedZones,
};

function ignore(): void {}

/** The comparison that follows may change the answer. */
function foldRecord(state: MutableState, event: EventOf<'validation.recorded' | 'look.recorded'>): void {
  if (evolveRecord(state, event)) requestComparison(state, event.data.service);
}

function foldOverride(state: MutableState, event: EventOf<'override.set' | 'override.cleared'>): Services {
  evolveOverrides(state, event, assignedAgent(state, event.data));
  return [event.data.service];
}

function foldDrain(state: MutableState, event: EventOf<'drain.started' | 'drain.ended'>): Services {
  if (!isAssigned(state, event.data)) return none;
  return evolveAgentDrain(state.agentDrains, event) ? [event.data.service] : none;
}

function foldCordon(state: MutableState, event: EventOf<'agent.cordoned' | 'agent.uncordoned'>): Services {
  evolveCordons(state.cordons, event);
  return [...new Set(serversOfAgent(state, event.data.agent).map(({ service }) => service))];
}

function foldGeoMapping(state: MutableState, event: EventOf<'geo_mapping.set' | 'geo_mapping.removed'>): Services {
  state.geoMappings = evolveGeoMappings(state.geoMappings, event);
  return servicesByRegion(state);
}

/** DNSSEC keys do not affect the selection of servers. */
function foldKey(state: MutableState, event: EventOf<'key.generated' | 'key.stage_entered' | 'key.imported' | 'key.removed'>): void {
  evolveKeys(state.keys, event);
  setKeyDeadlines(state, [event.data.zone]);
}

function foldMonitor(state: MutableState, event: EventOf<Extract<EventType, `monitor.${string}`>>): void {
  evolveMonitors(state.monitors, event);
}

function foldLease(state: MutableState, event: EventOf<'lease.gained' | 'lease.lost'>): void {
  evolveLeases(state.leases, event);
}

function isAssigned({ registry }: State, { agent, service, address, port }: DataOf<'drain.started'>): boolean {
  return serverOf(registry, service, address, port)?.agent === agent;
}

/** The agent that is assigned to all servers of an override. */
function assignedAgent({ registry }: State, { service, address, port }: Target): string | undefined {
  const on = [...serversOf(registry, service)].filter((server) => server.address === address && (port === null || server.port === port));
  const [first, ...others] = new Set(on.map(({ agent }) => agent));
  return others.length === 0 ? first : undefined;
}

/** A deadline that fired: its kind, its time, and the services whose answers may have changed. */
export interface Fired {
  readonly deadline: Deadline;
  readonly services: Services;
}

/**
 * Fires the earliest deadline that is due at `to`, at its own time. Returns undefined when none is left; the state is
 * then at `to`.
 */
export function advanceOnce(state: MutableState, to: number): Fired | undefined {
  const deadline = takeDue(state.deadlines, to);
  if (deadline === undefined) {
    if (to > state.at) state.at = to;
    return undefined;
  }
  if (deadline.at > state.at) state.at = deadline.at;
  const services = fireDeadline(state, deadline);
  for (const service of services) touch(state, service);
  const again = dueAt(state.deadlines, deadline.kind, deadline.key);
  assert(
    again === undefined || again > deadline.at,
    `I2: ${deadline.kind} ${deadline.key} is due again at the moment at which it fired, so time would never pass it`,
  );
  return { deadline, services: withYieldingNames(state, services) };
}

/** Records that the answer of a service may have changed; ignores services that are not served. */
function touch(state: MutableState, service: string, only?: Endpoint): void {
  updateFrozen(state, service, only);
  if (only === undefined) compareServers(state, service);
  else requestComparison(state, service);
  if (only === undefined || !deferFailoverState(state, service)) updateFailoverState(state, service);
  endReplacedPrimaries(state, service);
  updateLatencySelection(state, service);
  if (only === undefined) updateStoppedTargets(state, service);
  updateYielding(state, service);
  if (state.configuration?.domains.has(service)) state.changedAt.set(service, state.at);
  else for (const times of [state.changedAt, state.emptiedAt]) times.delete(service);
}

/** Lets time pass to `to` and fires all due deadlines in order. */
export function advance(state: MutableState, to: number): Services {
  let changed: string[] | undefined;
  for (;;) {
    const fired = advanceOnce(state, to);
    if (fired === undefined) return changed ?? none;
    if (fired.services.length > 0) (changed ??= []).push(...fired.services);
  }
}
