/**
 * Converts the complete state to one checkpoint event, and back. The table has a section for each field of the state
 * that is not derived from others; a missing section is a compile error. Events are immutable and projections are not,
 * so data that projections change in place is copied in both directions. All other data is shared.
 */

import { nestedValues, refill } from '../base/maps.ts';
import { defined } from '../base/plain-data.ts';
import { type SectionOf, sectionOf } from '../events/checkpoint.ts';
import type { DataOf, EventOf } from '../events/event.ts';
import { backendKey } from './agents/claims.ts';
import { evolvePrimaries } from './answers/failover-state.ts';
import { primariesOf } from './answers/primaries.ts';
import { noCachedRecords } from './answers/record-ttls.ts';
import {
  groupedBy,
  type Keys,
  keyed,
  nested,
  nestedMaps,
  restatedHealth,
  restatedOfServers,
  restatedServer,
  restoredClaims,
  restoredHealth,
  restoredLiveness,
  restoredServer,
  whole,
  withKeyAs,
} from './checkpoint-entries.ts';
import { rebuildOwners } from './clients/network-owners.ts';
import { activeConfigurationOf } from './configuration/configuration.ts';
import { completeConfiguration, noChanges } from './configuration/runtime-changes.ts';
import { unknownReach } from './health/health.ts';
import { allEntries, changesOf, mergeInto, noHistory } from './intent/intent.ts';
import { type Override, overrideKey } from './overrides/overrides.ts';
import { endpointText } from './servers/endpoint.ts';
import { allServers, registryOf, type Server } from './servers/registry.ts';
import type { DeletedPrimary, MutableState, State } from './state.ts';
import { setPendingDeadlines } from './timers.ts';
import { addressDrainName } from './traffic-moves/address-drains.ts';
import { allServices } from './traffic-moves/traffic-moves.ts';

type Data = DataOf<'log.checkpoint'>;
/** The position and time of the event, references to earlier events, and derived fields have no section. */
type Restated = Omit<State, 'position' | 'at' | 'checkpoint' | 'attested' | 'deadlines' | 'networkOwners' | 'removedNetworks'>;

/** The same data, of which no list may be changed. */
type Frozen<T> = T extends readonly (infer E)[] ? readonly Frozen<E>[] : { readonly [Field in keyof T]: Frozen<T[Field]> };

interface Section<Fold, Restatement> {
  readonly restate: (fold: Fold) => Frozen<Restatement>;
  readonly restore: (restatement: Restatement) => Fold;
}

const timesOfServices = {
  restate: (times: State['changedAt']) => Array.from(times, ([service, at]) => ({ service, at })),
  restore: (times: Data['emptiedAt']) => new Map(times?.map(({ service, at }) => [service, at])),
};

const byEndpoint = ({ service, address, port }: Pick<Server, 'service' | 'address' | 'port'>): Keys => [
  service,
  endpointText(address, port),
];

const byServer = ({ service, endpoint }: Readonly<Record<'service' | 'endpoint', string>>): Keys => [service, endpoint];

const sections: { readonly [Field in keyof Restated]: Section<Restated[Field], Data[SectionOf<Field>]> } = {
  configuration: {
    restate(active) {
      if (active === undefined) return null;
      const { position, at, digest, file } = active;
      return { position, at, digest, configuration: file.configuration };
    },
    restore: (restated) => (restated === null ? undefined : activeConfigurationOf(restated)),
  },
  version: whole(undefined),
  keptUntil: whole(noCachedRecords),
  registry: {
    restate: (registry) => allServers(registry).map(restatedServer),
    restore: (servers) => registryOf(servers.map(restoredServer)),
  },
  dnsNames: withKeyAs('name'),
  aliasTargets: withKeyAs('name'),
  health: {
    restate: (health) => nestedValues(health).map(restatedHealth),
    restore: (backends) => nestedMaps(backends, ({ last }) => byEndpoint(last), restoredHealth),
  },
  serverRecords: nested(byEndpoint),
  comparisons: keyed(({ service }) => service),
  pendingChecks: nested(byEndpoint),
  nameChecks: groupedBy(({ service }) => service),
  replacedServers: {
    restate: (replaced) => [...replaced.values()].flat().map(restatedServer),
    restore: (servers) => new Map(Map.groupBy(servers?.map(restoredServer) ?? [], ({ service }) => service)),
  },
  reach: whole(unknownReach),
  overrides: {
    restate: (overrides) => nestedValues(overrides).map(defined),
    restore: (overrides) =>
      nestedMaps(
        overrides,
        (override) => [override.service, overrideKey(override)],
        ({ actor, agent, ...rest }): Override => ({ actor, agent, ...rest }),
      ),
  },
  executedCommands: withKeyAs('key'),
  intent: { restate: (intent) => changesOf(allEntries(intent)), restore: (changes) => mergeInto(new Map(), changes ?? []) },
  history: whole(noHistory),
  fileChanges: whole([]),
  failoverStates: {
    restate: (failoverStates) => Array.from(failoverStates, ([service, failoverState]) => ({ service, ...failoverState })),
    restore: (failoverStates) =>
      new Map(failoverStates.map(({ service, takeoverSince = { A: null, AAAA: null }, ...rest }) => [service, { takeoverSince, ...rest }])),
  },
  deletedPrimaries: {
    restate: (names) => [...names].flatMap(([service, entries]) => entries.map((entry) => ({ service, ...entry }))),
    restore(entries = []) {
      const names = new Map<string, DeletedPrimary[]>();
      for (const { service, ...entry } of entries) names.getOrInsertComputed(service, () => []).push(entry);
      return names;
    },
  },
  takeovers: groupedBy(({ service }) => service),
  changedAt: timesOfServices,
  emptiedAt: timesOfServices,
  removedServers: keyed(backendKey),
  removedRecords: {
    restate: (records) => Array.from(records, ([address, until]) => ({ address, until })),
    restore: (records) => new Map(records?.map(({ address, until }) => [address, until])),
  },
  observedZones: {
    restate: (zones) => Array.from(zones.values(), (zone) => ({ ...zone, names: [...zone.names.values()] })),
    restore: (zones) =>
      new Map(zones?.map((zone) => [zone.publisher, { ...zone, names: new Map(zone.names.map((each) => [each.name, each])) }])),
  },
  livedAt: whole(0),
  trust: {
    restate: (trust) => Array.from(trust.values(), (pin) => ({ ...pin })),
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
    restate: (claims) => Array.from(claims, ([agent, own]) => defined({ agent, ...own, backends: [...own.backends.values()] })),
    restore: (claims) => new Map(claims?.map(({ agent, ...restated }) => [agent, restoredClaims(restated)])),
  },
  labels: {
    restate: (labels) => Array.from(labels, ([agent, backends]) => ({ agent, backends: [...backends.values()] })),
    restore: (labels) => new Map(labels?.map(({ agent, backends }) => [agent, new Map(backends.map((one) => [backendKey(one), one]))])),
  },
  agentDrains: {
    restate: restatedOfServers,
    restore: (drains) => nestedMaps(drains ?? [], byServer, ({ service: _its, endpoint: _own, ...drain }) => drain),
  },
  cordons: {
    restate: (cordons) => Array.from(cordons, ([agent, cordon]) => defined({ agent, ...cordon })),
    restore: (cordons) => new Map(cordons?.map(({ agent, actor, ...cordon }) => [agent, { actor, ...cordon }])),
  },
  regionDrains: nested(({ region, service = allServices }) => [region, service]),
  addressDrains: nested((drain) => [drain.address, addressDrainName(drain)]),
  shifts: keyed(({ service }) => service),
  freezes: keyed(({ service = allServices }) => service),
  frozenServices: {
    restate: (frozen) =>
      Array.from(frozen, ([service, { servers, ...start }]) => ({
        service,
        ...start,
        servers: Array.from(servers, ([endpoint, server]) => ({ endpoint, ...server })),
      })),
    restore: (frozen) =>
      new Map(
        frozen?.map(({ service, servers, ...start }) => [
          service,
          { ...start, servers: new Map(servers.map(({ endpoint, ...server }) => [endpoint, server])) },
        ]),
      ),
  },
  measuredDrains: groupedBy(({ service }) => service),
  clusterNames: {
    restate: (clusters) => [...clusters].flatMap(([agent, names]) => Array.from(names.values(), (name) => ({ ...name, agent }))),
    restore(names) {
      const clusters: MutableState['clusterNames'] = new Map();
      for (const { agent, ...name } of names ?? []) clusters.getOrInsertComputed(agent, () => new Map()).set(name.name, name);
      return clusters;
    },
  },
  clusterStatuses: withKeyAs('agent'),
  discovered: withKeyAs('service'),
  runtimeChanges: whole(noChanges),
  weightReductions: withKeyAs('agent'),
  keys: groupedBy(({ zone }) => zone),
  geoMappings: whole([]),
  latencies: withKeyAs('network'),
  latencyGroups: whole([]),
  monitors: keyed(({ settings }) => settings.id),
  leases: withKeyAs('lease'),
  serverLatencies: {
    restate: restatedOfServers,
    restore: (servers) =>
      nestedMaps(servers ?? [], byServer, ({ averageUs, samples, slowerThan }) => defined({ averageUs, samples, slowerThan })),
  },
  geoDatabase: whole(undefined),
};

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
