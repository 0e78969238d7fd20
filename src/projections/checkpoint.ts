/**
 * Converts the complete state to one checkpoint event, and back. The table has a section for each field of the state
 * that is not derived from others; a missing section is a compile error. Events are immutable and projections are not,
 * so data that projections change in place is copied in both directions.
 */

import { refill } from '../base/maps.ts';
import { type SectionOf, sectionOf } from '../events/checkpoint.ts';
import type { DataOf, EventOf } from '../events/event.ts';
import { backendKey } from './agents/claims.ts';
import { evolvePrimaries } from './answers/failover-state.ts';
import { primariesOf } from './answers/primaries.ts';
import { noCachedRecords } from './answers/record-ttls.ts';
import {
  flat,
  restatedHealth,
  restatedServer,
  restatedTally,
  restoredClaims,
  restoredHealth,
  restoredLiveness,
  restoredServer,
} from './checkpoint-entries.ts';
import { rebuildOwners } from './clients/network-owners.ts';
import { activeConfigurationOf } from './configuration/configuration.ts';
import { completeConfiguration, noChanges } from './configuration/runtime-changes.ts';
import { unknownReach } from './health/health.ts';
import { allEntries, changesOf, mergeInto, noHistory } from './intent/intent.ts';
import type { ZoneKey } from './keys/key-rotation.ts';
import { type Override, overrideKey } from './overrides/overrides.ts';
import { setPendingDeadlines } from './pending-deadlines.ts';
import { restatedZones, restoredZones } from './provider/observed-records.ts';
import { endpointText } from './servers/endpoint.ts';
import { allServers, registryOf, type Server } from './servers/registry.ts';
import type { MutableState, State } from './state.ts';
import { addressDrainName } from './traffic-moves/address-drains.ts';
import { allServices } from './traffic-moves/traffic-moves.ts';

type Data = DataOf<'log.checkpoint'>;
/** The position and time of the event, references to earlier events, and derived fields have no section. */
type Restated = Omit<State, 'position' | 'at' | 'checkpoint' | 'attested' | 'deadlines' | 'networkOwners' | 'removedNetworks'>;

interface Section<Fold, Restatement> {
  restate(fold: Fold): Restatement;
  restore(restatement: Restatement): Fold;
}

const sections: { readonly [Field in keyof Restated]: Section<Restated[Field], Data[SectionOf<Field>]> } = {
  configuration: {
    restate(active) {
      if (active === undefined) return null;
      const { position, at, digest, file } = active;
      return { position, at, digest, configuration: file.configuration };
    },
    restore: (restated) => (restated === null ? undefined : activeConfigurationOf(restated)),
  },
  version: { restate: (version) => version, restore: (version) => version },
  keptUntil: { restate: (stored) => ({ ...stored }), restore: (stored) => stored ?? noCachedRecords },
  registry: {
    restate: (registry) => allServers(registry).map(restatedServer),
    restore: (servers) => registryOf(servers.map(restoredServer)),
  },
  dnsNames: {
    restate: (names) => Array.from(names, ([name, { addresses, ...resolved }]) => ({ name, addresses: [...addresses], ...resolved })),
    restore: (names) => new Map(names?.map(({ name, ...resolved }) => [name, resolved])),
  },
  aliasTargets: {
    restate: (targets) =>
      Array.from(targets, ([name, { addresses, inherited, ...target }]) => ({
        name,
        addresses: [...addresses],
        ...(inherited && { inherited: inherited.map((each) => ({ ...each, addresses: [...each.addresses] })) }),
        ...target,
      })),
    restore: (targets) => new Map(targets?.map(({ name, ...target }) => [name, target])),
  },
  health: {
    restate: (health) => flat(health).map(restatedHealth),
    restore: (backends) =>
      byService(backends, ({ last: { service, address, port } }) => [service, endpointText(address, port)], restoredHealth),
  },
  serverRecords: { restate: flat, restore: byEndpoint },
  comparisons: {
    restate: (comparisons) => [...comparisons.values()],
    restore: (comparisons) => new Map(comparisons?.map((comparison) => [comparison.service, comparison])),
  },
  pendingChecks: { restate: flat, restore: byEndpoint },
  nameChecks: {
    restate: (checks) => [...checks.values()].flat(),
    restore: (checks) => new Map(Map.groupBy(checks ?? [], ({ service }) => service)),
  },
  replacedServers: {
    restate: (replaced) => [...replaced.values()].flat().map(restatedServer),
    restore: (servers) => new Map(Map.groupBy(servers?.map(restoredServer) ?? [], ({ service }) => service)),
  },
  reach: { restate: (reach) => ({ ...reach }), restore: (reach) => reach ?? unknownReach },
  overrides: {
    restate: (overrides) =>
      flat(overrides).map(({ actor, agent, ...rest }) => ({
        ...rest,
        ...(actor !== undefined && { actor }),
        ...(agent !== undefined && { agent }),
      })),
    restore: (overrides) =>
      byService(
        overrides,
        (override) => [override.service, overrideKey(override)],
        ({ actor, agent, ...rest }): Override => ({ actor, agent, ...rest }),
      ),
  },
  executedCommands: {
    restate: (requests) => Array.from(requests, ([key, request]) => ({ key, ...request })),
    restore: (requests) => new Map(requests.map(({ key, ...request }) => [key, request])),
  },
  intent: { restate: (intent) => changesOf(allEntries(intent)), restore: (changes) => mergeInto(new Map(), changes ?? []) },
  history: { restate: ({ clock, changes }) => ({ clock, changes: [...changes] }), restore: (history) => history ?? noHistory },
  fileChanges: { restate: (changes) => [...changes], restore: (changes) => changes ?? [] },
  failoverStates: {
    restate: (failoverStates) =>
      Array.from(failoverStates, ([service, { lastHealthy, views, stopped, ...failoverState }]) => {
        const copyOf = (addresses: typeof lastHealthy) => ({ A: [...addresses.A], AAAA: [...addresses.AAAA] });
        const restated = views?.map((view) => ({ ...view, allowed: [...view.allowed], lastHealthy: copyOf(view.lastHealthy) }));
        const lists = { ...(restated !== undefined && { views: restated }), ...(stopped !== undefined && { stopped: [...stopped] }) };
        return { service, lastHealthy: copyOf(lastHealthy), ...failoverState, ...lists };
      }),
    restore: (failoverStates) =>
      new Map(failoverStates.map(({ service, takeoverSince = { A: null, AAAA: null }, ...rest }) => [service, { takeoverSince, ...rest }])),
  },
  deletedPrimaries: {
    restate: (names) => [...names].flatMap(([service, entries]) => entries.map((entry) => ({ service, ...entry }))),
    restore: (entries) =>
      new Map(
        Array.from(
          Map.groupBy(entries ?? [], ({ service }) => service),
          ([name, own]) => [name, own.map(({ service: _name, ...entry }) => entry)],
        ),
      ),
  },
  takeovers: {
    restate: (names) => [...names.values()].flat(),
    restore: (views) => new Map(Map.groupBy(views ?? [], ({ service }) => service)),
  },
  changedAt: {
    restate: (changedAt) => Array.from(changedAt, ([service, at]) => ({ service, at })),
    restore: (times) => new Map(times.map(({ service, at }) => [service, at])),
  },
  emptiedAt: {
    restate: (emptiedAt) => Array.from(emptiedAt, ([service, at]) => ({ service, at })),
    restore: (times) => new Map(times?.map(({ service, at }) => [service, at])),
  },
  removedServers: {
    restate: (servers) => [...servers.values()],
    restore: (servers) => new Map(servers?.map((server) => [backendKey(server), server])),
  },
  removedRecords: {
    restate: (records) => Array.from(records, ([address, until]) => ({ address, until })),
    restore: (records) => new Map(records?.map(({ address, until }) => [address, until])),
  },
  observedZones: { restate: restatedZones, restore: restoredZones },
  livedAt: { restate: (livedAt) => livedAt, restore: (livedAt) => livedAt ?? 0 },
  trust: {
    restate: (trust) => Array.from(trust.values(), (pin) => ({ ...pin, services: [...pin.services], past: [...pin.past] })),
    restore: (pins) => new Map(pins?.map((pin) => [pin.agent, { ...pin }])),
  },
  liveness: {
    restate: (livenesses) =>
      Array.from(livenesses, ([agent, { stalePosition, ...liveness }]) => {
        return { agent, ...liveness, ...(stalePosition !== null && { stalePosition }) };
      }),
    restore: (livenesses) => new Map(livenesses?.map(({ agent, ...liveness }) => [agent, restoredLiveness(liveness)])),
  },
  claims: {
    restate: (claims) =>
      Array.from(claims, ([agent, { backends, predictive, host, restartedAt, ...rest }]) => ({
        agent,
        ...rest,
        backends: [...backends.values()],
        ...(predictive !== undefined && { predictive }),
        ...(host !== undefined && { host }),
        ...(restartedAt !== undefined && { restartedAt }),
      })),
    restore: (claims) => new Map(claims?.map(({ agent, ...restated }) => [agent, restoredClaims(restated)])),
  },
  labels: {
    restate: (labels) => Array.from(labels, ([agent, backends]) => ({ agent, backends: [...backends.values()] })),
    restore: (labels) => new Map(labels?.map(({ agent, backends }) => [agent, new Map(backends.map((one) => [backendKey(one), one]))])),
  },
  agentDrains: {
    restate: (drains) =>
      [...drains].flatMap(([service, ofService]) => Array.from(ofService, ([endpoint, drain]) => ({ service, endpoint, ...drain }))),
    restore: (drains) =>
      byService(
        drains ?? [],
        ({ service, endpoint }) => [service, endpoint],
        ({ service: _its, endpoint: _own, ...drain }) => drain,
      ),
  },
  cordons: {
    restate: (cordons) =>
      Array.from(cordons, ([agent, { actor, ...cordon }]) => ({ agent, ...cordon, ...(actor !== undefined && { actor }) })),
    restore: (cordons) => new Map(cordons?.map(({ agent, actor, ...cordon }) => [agent, { actor, ...cordon }])),
  },
  regionDrains: {
    restate: (regionDrains) => flat(regionDrains),
    restore: (drains) =>
      byService(
        drains ?? [],
        ({ region, service = allServices }) => [region, service],
        (drain) => drain,
      ),
  },
  addressDrains: {
    restate: (addressDrains) => flat(addressDrains),
    restore: (drains) =>
      byService(
        drains ?? [],
        (drain) => [drain.address, addressDrainName(drain)],
        (drain) => drain,
      ),
  },
  shifts: {
    restate: (shifts) => Array.from(shifts.values(), ({ stopped, ...shift }) => ({ ...shift, ...(stopped && { stopped: [...stopped] }) })),
    restore: (shifts) => new Map(shifts?.map((shift) => [shift.service, shift])),
  },
  freezes: {
    restate: (freezes) => [...freezes.values()],
    restore: (freezes) => new Map(freezes?.map((freeze) => [freeze.service ?? allServices, freeze])),
  },
  frozenServices: {
    restate: (frozen) =>
      Array.from(frozen, ([service, { servers, ...start }]) => ({
        service,
        ...start,
        servers: Array.from(servers, ([endpoint, server]) => ({ endpoint, ...server, causes: [...server.causes] })),
      })),
    restore: (frozen) =>
      new Map(
        frozen?.map(({ service, servers, ...start }) => [
          service,
          { ...start, servers: new Map(servers.map(({ endpoint, ...server }) => [endpoint, server])) },
        ]),
      ),
  },
  measuredDrains: {
    restate: (drains) => [...drains.values()].flat(),
    restore: (drains) => new Map(Map.groupBy(drains ?? [], ({ service }) => service)),
  },
  clusterNames: {
    restate: (clusters) => [...clusters].flatMap(([agent, names]) => Array.from(names.values(), (name) => ({ ...name, agent }))),
    restore(names) {
      const clusters: MutableState['clusterNames'] = new Map();
      for (const { agent, ...name } of names ?? []) clusters.getOrInsertComputed(agent, () => new Map()).set(name.name, name);
      return clusters;
    },
  },
  clusterStatuses: {
    restate: (clusters) => Array.from(clusters, ([agent, status]) => ({ agent, ...status, problems: [...status.problems] })),
    restore: (clusters) => new Map(clusters?.map(({ agent, ...status }) => [agent, status])),
  },
  discovered: {
    restate: (discovered) => Array.from(discovered, ([service, domain]) => ({ service, ...domain })),
    restore: (domains) => new Map(domains?.map(({ service, ...domain }) => [service, domain])),
  },
  runtimeChanges: {
    restate: ({ domains, regions, records, zones, servers }) => ({
      domains: [...domains],
      regions: [...regions],
      ...(records && { records: [...records] }),
      ...(zones && { zones: [...zones] }),
      ...(servers && { servers: [...servers] }),
    }),
    restore: (changes) => changes ?? noChanges,
  },
  weightReductions: {
    restate: (weightReductions) => Array.from(weightReductions, ([agent, reduction]) => ({ agent, ...reduction, bad: [...reduction.bad] })),
    restore: (weightReductions) => new Map(weightReductions?.map(({ agent, ...reduction }) => [agent, reduction])),
  },
  keys: {
    restate: (keys) => [...keys.values()].flat().map((key) => ({ ...key })),
    restore: (keys) => {
      const byZone = new Map<string, ZoneKey[]>();
      for (const key of keys ?? []) byZone.getOrInsertComputed(key.zone, () => []).push(key);
      return byZone;
    },
  },
  geoMappings: {
    restate: (mappings) => mappings.map((mapping) => ({ ...mapping })),
    restore: (mappings) => mappings ?? [],
  },
  latencies: {
    restate: (latencies) =>
      Array.from(latencies, ([network, { agents, regions, entered, early }]) => ({
        network,
        agents: [...agents],
        regions: [...regions],
        ...(entered && { entered: [...entered] }),
        ...(early && { early: [...early] }),
      })),
    restore: (networks) =>
      new Map(
        networks?.map(({ network, entered, early, ...latency }) => [
          network,
          { ...latency, ...(entered && { entered }), ...(early && { early }) },
        ]),
      ),
  },
  latencyGroups: { restate: (groups) => [...groups], restore: (groups) => groups ?? [] },
  monitors: {
    restate: (monitors) =>
      Array.from(monitors.values(), (monitor) => ({
        ...monitor,
        availability: restatedTally(monitor.availability),
        speed: restatedTally(monitor.speed),
      })),
    restore: (monitors) => new Map(monitors?.map((monitor) => [monitor.settings.id, monitor])),
  },
  leases: {
    restate: (terms) => Array.from(terms, ([lease, term]) => ({ lease, ...term })),
    restore: (terms) => new Map(terms?.map(({ lease, ...term }) => [lease, term])),
  },
  serverLatencies: {
    restate: (latencies) =>
      [...latencies].flatMap(([service, servers]) =>
        Array.from(servers, ([endpoint, { slowerThan, ...latency }]) => {
          return { service, endpoint, ...latency, ...(slowerThan !== undefined && { slowerThan: { ...slowerThan } }) };
        }),
      ),
    restore: (servers) =>
      byService(
        servers ?? [],
        ({ service, endpoint }) => [service, endpoint],
        ({ averageUs, samples, slowerThan }) => ({ averageUs, samples, ...(slowerThan !== undefined && { slowerThan }) }),
      ),
  },
  geoDatabase: { restate: (database) => database && { ...database }, restore: (database) => database },
};

/** Nested maps, filled in the order of the list. */
function byService<E, V>(
  entries: readonly E[],
  keysOf: (entry: E) => readonly [service: string, key: string],
  restored: (entry: E) => V,
): Map<string, Map<string, V>> {
  const maps = new Map<string, Map<string, V>>();
  for (const entry of entries) {
    const [service, key] = keysOf(entry);
    maps.getOrInsertComputed(service, () => new Map<string, V>()).set(key, restored(entry));
  }
  return maps;
}

function byEndpoint<E extends Pick<Server, 'service' | 'address' | 'port'>>(entries: readonly E[] = []): Map<string, Map<string, E>> {
  return byService(
    entries,
    ({ service, address, port }) => [service, endpointText(address, port)],
    (entry) => entry,
  );
}

/** The state as an event. Applying it leaves every answer, deadline and explanation unchanged. */
export function checkpointOf(state: State): Data {
  const restated = Object.entries(sections)
    .map(([field, { restate }]) => [sectionOf(field), restate(state[field as keyof Restated] as never)] as const)
    .filter(([, section]) => section !== undefined);
  return { previous: state.checkpoint ?? null, ...Object.fromEntries(restated) } as Data;
}

/**
 * Replaces the whole state with the content of the checkpoint. That changes nothing, unless a version with other rules wrote it: returns the
 * services for which this one had derived another primary. One that was not joined with its parts leaves the state as it is.
 */
export function evolveCheckpoint(state: MutableState, { data, position, at }: EventOf<'log.checkpoint'>): readonly string[] {
  if (data.parts !== undefined) return [];
  const { version, fileChanges } = state;
  const recomputed = new Map(state.failoverStates);
  for (const [name, { restore }] of Object.entries(sections)) {
    const field = name as keyof Restated;
    const restored = restore(data[sectionOf(field)] as never);
    if (state[field] instanceof Map) refill(state[field] as Map<unknown, unknown>, restored as Map<unknown, unknown>);
    else Object.assign(state, { [field]: restored });
  }
  completeConfiguration(state);
  state.checkpoint = { position, at };
  // A stored checkpoint may lack the version, and the changes of the file.
  state.version ??= version;
  if (data.fileChanges === undefined) state.fileChanges = fileChanges;
  setPendingDeadlines(state);
  rebuildOwners(state.networkOwners, state.latencies);
  return evolvePrimaries({ failoverStates: recomputed }, primariesOf(state));
}

/** A log can begin with the checkpoint once its last part is written. */
export function evolveCheckpointPart(state: MutableState, { data, position, at }: EventOf<'log.checkpoint_part'>): readonly string[] {
  if (data.part === data.parts) state.checkpoint = { position: position - data.parts, at };
  return [];
}
