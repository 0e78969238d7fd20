/**
 * `evolve` applies an event, `advance` lets time pass. Both change the given state and return the services whose
 * answers may have changed. They are total, deterministic and free of side effects: the same events up to the same
 * time give the same state, in any number of steps (I3).
 */

import assert from 'node:assert/strict';
import { assertNever } from '../base/assert-never.ts';
import type { DataOf, Event, EventOf } from '../events/event.ts';
import { evolveAgentDrain, forgetAgentDrain } from './agents/agent-drains.ts';
import { extendDuringStall } from './agents/agent-status.ts';
import { evolveRestarted, servicesOfAgent } from './agents/claims.ts';
import { evolveLabels } from './agents/container-labels.ts';
import { isUnconfirmed } from './agents/container-servers.ts';
import { evolveCordons } from './agents/cordons.ts';
import {
  evolveAgentLeft,
  evolveHeartbeats,
  evolveNodeStarted,
  evolveTrusted,
  expireAgent,
  removePin,
  stepAgentWeight,
} from './agents/evolve-agents.ts';
import { familyOf } from './answers/address-family.ts';
import { awaitsCheck, updateFailoverState } from './answers/failover-state.ts';
import { updateLatencySelection } from './answers/latency-selection.ts';
import { evolvePrimaries } from './answers/primaries.ts';
import { cachedUntilAfter } from './answers/record-ttls.ts';
import { evolveCheckpoint } from './checkpoint.ts';
import { evolveGeoMappings, servicesByRegion } from './clients/geo-mappings.ts';
import { applyConfigurationToLatencies, evolveLatencies, removeLatenciesOf } from './clients/latencies.ts';
import { type ActiveConfiguration, servicesChanged } from './configuration/configuration.ts';
import { evolveDiscovered, removeConfigured, updateUse, withDiscovered } from './configuration/discovered-domains.ts';
import { type ConfigurationChange, configurationAfter } from './configuration/runtime-changes.ts';
import { type Deadline, dueAt, takeDue } from './deadlines.ts';
import { evolveExecutedCommands, removeExecutedCommand } from './executed-commands.ts';
import { thresholdsOf } from './health/checks.ts';
import { evolveFamilyChecks, evolveFamilyServices, hasFamily } from './health/family-failures.ts';
import { evolveHealth, forgetHealth, healthOf } from './health/health.ts';
import { evolveServerLatencies, forgetServerLatency, latencySettingsOf } from './health/server-latencies.ts';
import { evolveVotes, hasVantagePoints } from './health/votes.ts';
import { evolveIntent } from './intent/evolve-intent.ts';
import { supersedeEntries } from './intent/intent-subjects.ts';
import { evolveKeys, setKeyDeadlines } from './keys/key-rotation.ts';
import { evolveMonitors } from './monitors/monitors.ts';
import { evolveLeases } from './node/leases.ts';
import { endOverridesOfOthers, evolveOverrides, expireOverride } from './overrides/overrides.ts';
import { evolveDnsNames, removeUnusedNames } from './servers/dns-names.ts';
import { isUpWithoutAgent } from './servers/effective-status.ts';
import { evolveRegistry, type Server, serverOf, serversOf } from './servers/registry.ts';
import { evolveFirstCheck, replaceInFailoverState } from './servers/replaced-servers.ts';
import type { State } from './state.ts';
import { evolveMeasuredDrains, removeDrainsOfRemoved } from './traffic-moves/drain-decay.ts';
import { evolveRegionDrains, evolveShifts, stepDrain, stepShift } from './traffic-moves/traffic-moves.ts';

type Target = Pick<DataOf<'override.set'>, 'service' | 'address' | 'port'>;

/** Names of services. */
export type Services = readonly string[];

const none: Services = [];

/** Applies one event, after letting time pass up to it. */
export function evolve(state: State, event: Event): Services {
  assert(event.position > state.position, 'I1: events are folded in the order of their positions');
  const expired = event.at > state.at ? advance(state, event.at) : none;
  assert.equal(event.at, state.at, 'I2: time never goes back');
  state.position = event.position;
  if (event.request !== undefined) evolveExecutedCommands(state.executedCommands, state.deadlines, event, event.request);
  const changed = fold(state, event);
  if (provesRunning(event)) state.livedAt = event.at;
  for (const service of changed) touch(state, service);
  return expired.length === 0 ? changed : [...expired, ...changed];
}

/** Whether the event proves that the node was running. Events that the node records before its start do not. */
export function provesRunning({ type, actor }: Event): boolean {
  return actor?.kind !== 'system' || type === 'node.started' || type === 'node.stopped' || type === 'node.attested';
}

function fold(state: State, event: Event): Services {
  switch (event.type) {
    case 'configuration.applied':
    case 'configuration.changed':
    case 'domain.changed':
    case 'domain.reset':
    case 'domain.suspended':
    case 'region.changed':
    case 'region.reset':
    case 'region.suspended':
      return evolveActive(state, event);
    case 'server.registered':
    case 'server.updated':
      return evolveServer(state, event);
    case 'server.deregistered': {
      const { service, address, port } = event.data;
      const removed = serverOf(state.registry, service, address, port);
      if (removed === undefined || !evolveRegistry(state.registry, event)) return none;
      const family = familyOf(address);
      if (!hasFamily(state.registry, service, family)) evolveFamilyServices(state, family, -1);
      updateUse(state.discovered, state.registry, service, event.at);
      forgetHealth(state.health, service, address, port);
      forgetServerLatency(state.serverLatencies, service, address, port);
      forgetAgentDrain(state.agentDrains, service, address, port);
      replaceInFailoverState(state, removed);
      return [service];
    }
    case 'domain.discovered':
      return evolveDiscovered(state, event);
    case 'domain.removed':
      for (const service of event.data.services) state.measuredDrains.delete(service);
      return evolveDiscovered(state, event);
    case 'dns_name.resolved':
      // Its servers have their own events.
      evolveDnsNames(state.dnsNames, event);
      return none;
    case 'validation.recorded': {
      const { service, address, port } = event.data;
      const server = serverOf(state.registry, service, address, port);
      if (server === undefined) {
        evolveFirstCheck(state, event);
        return none;
      }
      const before = standingWithoutAgent(state, server);
      const flips = evolveHealth(state.health, event, thresholdsOf(state.configuration, server), hasVantagePoints(state.configuration));
      const confirms = evolveFamilyChecks(state, event);
      const selectsAgain = evolveServerLatencies(state.serverLatencies, event, latencySettingsOf(state.configuration, service));
      if (flips || confirms || standingWithoutAgent(state, server) !== before) return [service];
      if (event.data.ok && awaitsCheck(state, service)) updateFailoverState(state, service);
      return selectsAgain && updateLatencySelection(state, service) ? [service] : none;
    }
    case 'vote.recorded': {
      const { service, address, port } = event.data;
      const server = serverOf(state.registry, service, address, port);
      if (server === undefined) return none;
      const before = standingWithoutAgent(state, server);
      const flips = evolveVotes(state.health, event, state.configuration, thresholdsOf(state.configuration, server));
      return flips || standingWithoutAgent(state, server) !== before ? [service] : none;
    }
    case 'override.set':
    case 'override.cleared':
      evolveOverrides(state.overrides, state.deadlines, event, assignedAgent(state, event.data));
      return [event.data.service];
    case 'intent.changed':
    case 'intent.merged':
      return evolveIntent(state, event);
    case 'log.checkpoint':
      // A replay that begins here starts with the answers that it leads to.
      return evolveCheckpoint(state, event);
    case 'primaries.recorded':
      return evolvePrimaries(state, event.data.primaries);
    case 'node.attested':
      state.attested = { position: event.position, at: event.at, answers: event.data.answers };
      return none;
    case 'heartbeat.received':
      return evolveHeartbeats(state, event);
    case 'drain.started':
    case 'drain.ended':
      if (!isAssigned(state, event.data)) return none;
      return evolveAgentDrain(state.agentDrains, event) ? [event.data.service] : none;
    case 'drain.measured':
      evolveMeasuredDrains(state.measuredDrains, event);
      return none;
    case 'latency.reported':
      evolveLatencies(state, event);
      return none;
    case 'agent.pinned':
    case 'agent.rotated':
      return evolveTrusted(state, event);
    case 'agent.revoked':
      removeLatenciesOf(state, event.data.agent);
      return evolveTrusted(state, event);
    case 'agent.forgotten':
      removeLatenciesOf(state, event.data.agent);
      return removePin(state, event.data.agent);
    case 'agent.left':
      return evolveAgentLeft(state, event);
    case 'agent.cordoned':
    case 'agent.uncordoned':
      evolveCordons(state.cordons, event);
      return servicesOfAgent(state.claims, state.registry, event.data.agent);
    case 'region.drained':
    case 'region.undrained':
      return evolveRegionDrains(state, event);
    case 'shift.started':
    case 'shift.ended':
    case 'shift.aborted':
      return evolveShifts(state, event);
    case 'labels.changed':
      return evolveLabels(state.labels, event.data);
    case 'container.restarted':
      evolveRestarted(state.claims, event.data);
      return none;
    case 'node.started':
      state.version = event.data.version;
      return evolveNodeStarted(state, event);
    case 'node.stalled':
      extendDuringStall(state.liveness, state.deadlines, event.data.forMs);
      return none;
    case 'key.generated':
    case 'key.stage_entered':
    case 'key.imported':
    case 'key.removed':
      // DNSSEC keys do not affect the selection of servers.
      evolveKeys(state.keys, event);
      setKeyDeadlines(state, [event.data.zone]);
      return none;
    case 'geo_mapping.set':
    case 'geo_mapping.removed':
      state.geoMappings = evolveGeoMappings(state.geoMappings, event);
      return servicesByRegion(state);
    case 'geo_database.loaded': {
      const { position, at, data } = event;
      state.geoDatabase = { ...data, position, at };
      return servicesByRegion(state);
    }
    case 'monitor.defined':
    case 'monitor.removed':
    case 'monitor.checked':
    case 'monitor.missed':
    case 'monitor.paused':
    case 'monitor.resumed':
    case 'monitor.outdated':
      evolveMonitors(state.monitors, event);
      return none;
    case 'lease.gained':
    case 'lease.lost':
      evolveLeases(state.leases, event);
      return none;
    case 'agent.rejected':
    case 'records.published':
    case 'key.refused':
    case 'gossip_key.rotated':
    case 'node.stopped':
    case 'clock.stepped':
    case 'log.gap':
    case 'export.gap':
      return none;
    default:
      return assertNever(event);
  }
}

/** Applies an event that changes domains, regions or other settings. */
function evolveActive(state: State, event: ConfigurationChange): Services {
  const { configuration: before, discovered } = state;
  const { configuration: configured, runtimeChanges } = configurationAfter(state, event);
  if (configured === undefined) return none;
  const changed = servicesBetween(before, configured, event, discovered);
  state.runtimeChanges = runtimeChanges;
  if (before !== undefined && before.file !== configured.file) supersedeEntries(state.intent, before.file, configured.file);
  removeConfigured(discovered, configured);
  state.configuration = withDiscovered(configured, discovered);
  applyConfigurationToLatencies(state, before);
  removeUnusedNames(state.dnsNames, state.configuration);
  removeDrainsOfRemoved(state.measuredDrains, state.configuration);
  state.keptUntil = cachedUntilAfter(state.keptUntil, before, state.configuration);
  setKeyDeadlines(state, state.keys.keys());
  return changed;
}

/** The services whose answers may change with such an event. */
export function servicesChangedBy(state: State, event: ConfigurationChange): Services {
  const { configuration: after } = configurationAfter(state, event);
  return after === undefined ? none : servicesBetween(state.configuration, after, event, state.discovered);
}

/** A domain affects itself, and the services that agents added behind it. */
function servicesBetween(
  before: State['configuration'],
  after: ActiveConfiguration,
  { type, data }: ConfigurationChange,
  discovered: State['discovered'],
): Services {
  if (type !== 'domain.changed' && type !== 'domain.reset' && type !== 'domain.suspended') return servicesChanged(before, after);
  return [data.name, ...[...discovered].flatMap(([service, { behind }]) => (behind === data.name ? [service] : []))];
}

/**
 * A drain belongs to its agent, and a manual override to the host of that time: both end when another agent takes the
 * server over.
 */
function evolveServer(state: State, event: EventOf<'server.registered' | 'server.updated'>): Services {
  const { service, address, port, agent } = event.data;
  const before = serverOf(state.registry, service, address, port)?.agent;
  const family = familyOf(address);
  const hadFamily = hasFamily(state.registry, service, family);
  // Shares one string for a name that is the key of many maps.
  if (!evolveRegistry(state.registry, event, state.configuration?.domains.get(service)?.name)) return none;
  if (!hadFamily) evolveFamilyServices(state, family, 1);
  updateUse(state.discovered, state.registry, service, event.at);
  if (before !== agent) forgetAgentDrain(state.agentDrains, service, address, port);
  if (agent !== undefined) endOverridesOfOthers(state.overrides, state.deadlines, { service, address, port, agent });
  return [service];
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

/**
 * What checks make of a server whose agent is silent; see `effective-status.ts`. One result can change that without changing the
 * health status.
 */
function standingWithoutAgent(state: State, server: Server): 'unconfirmed' | 'up' | undefined {
  const liveness = server.agent === undefined ? undefined : state.liveness.get(server.agent);
  if (liveness === undefined) return undefined;
  if (isUnconfirmed(state, server)) return 'unconfirmed';
  const health = liveness.staleSince === null ? undefined : healthOf(state.health, server.service, server.address, server.port);
  return health !== undefined && isUpWithoutAgent(health, liveness) ? 'up' : undefined;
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
export function advanceOnce(state: State, to: number): Fired | undefined {
  const deadline = takeDue(state.deadlines, to);
  if (deadline === undefined) {
    if (to > state.at) state.at = to;
    return undefined;
  }
  if (deadline.at > state.at) state.at = deadline.at;
  const services = fire(state, deadline);
  for (const service of services) touch(state, service);
  const again = dueAt(state.deadlines, deadline.kind, deadline.key);
  assert(
    again === undefined || again > deadline.at,
    `I2: ${deadline.kind} ${deadline.key} is due again at the moment at which it fired, so time would never pass it`,
  );
  return { deadline, services };
}

function fire(state: State, { kind, key }: Deadline): Services {
  switch (kind) {
    case 'override-expires':
      return [expireOverride(state.overrides, key)];
    case 'idempotency-key-expires':
      removeExecutedCommand(state.executedCommands, key);
      return none;
    case 'answer-due':
      return [key];
    case 'agent-stale':
      return expireAgent(state, key);
    case 'weight-step':
      return stepAgentWeight(state, key);
    case 'drain-step':
      return stepDrain(state, key);
    case 'shift-step':
      return stepShift(state, key);
    case 'key-due':
      // The key manager receives this deadline; its action is recorded as a separate event.
      return none;
    default:
      return assertNever(kind);
  }
}

/** Records that the answer of a service may have changed; ignores services that are not served. */
function touch(state: State, service: string): void {
  updateFailoverState(state, service);
  updateLatencySelection(state, service);
  if (state.configuration?.domains.has(service)) state.changedAt.set(service, state.at);
  else state.changedAt.delete(service);
}

/** Lets time pass to `to` and fires all due deadlines in order. */
export function advance(state: State, to: number): Services {
  let changed: string[] | undefined;
  for (;;) {
    const fired = advanceOnce(state, to);
    if (fired === undefined) return changed ?? none;
    if (fired.services.length > 0) (changed ??= []).push(...fired.services);
  }
}
