/**
 * The state of a node: all projections together. It is identified by (position, at): the same events up to the same
 * time give the same state (I3). `State` is the view of its readers. `evolve` and `advance` change it in place, as a `MutableState`.
 */

import type { Mutable } from '../base/mutable.ts';
import type { FileChange } from '../events/configuration/configuration.ts';
import type { NameCheck, PendingCheck } from '../events/health/health.ts';
import type { Comparison, ServerRecord } from '../events/health/outliers.ts';
import type { ObservedName, ObservedNameserver } from '../events/node/publishers.ts';
import type { ViewPrimaries, ViewTakeovers } from '../events/traffic-moves/primaries.ts';
import type { AgentDrains } from './agents/agent-drains.ts';
import type { Livenesses, MutableLivenesses } from './agents/agent-status.ts';
import type { Claims } from './agents/claims.ts';
import type { ContainerLabels } from './agents/container-labels.ts';
import type { Cordons } from './agents/cordons.ts';
import type { MutableTrust, Trust } from './agents/trust.ts';
import type { WeightReductions } from './agents/weight-reduction.ts';
import type { Family } from './answers/address-family.ts';
import { type CachedUntil, noCachedRecords } from './answers/record-ttls.ts';
import type { GeoDatabase, GeoMappings } from './clients/geo-mappings.ts';
import type { Latencies, RemovedNetworks } from './clients/latencies.ts';
import type { LatencyGroups } from './clients/latency-groups.ts';
import { type NetworkOwners, noOwners } from './clients/network-owners.ts';
import type { AliasTargets } from './configuration/alias-targets.ts';
import type { ActiveConfiguration } from './configuration/configuration.ts';
import type { DiscoveredDomains } from './configuration/discovered-domains.ts';
import { noChanges, type RuntimeChanges } from './configuration/runtime-changes.ts';
import { type Deadlines, type MutableDeadlines, noDeadlines } from './deadlines.ts';
import type { PrimaryMemory } from './decision/contest.ts';
import type { ExecutedCommands } from './executed-commands.ts';
import type { Freezes, FrozenServices, MutableFrozenServices } from './freezes/freezes.ts';
import { type Health, type MutableHealth, type Reach, unknownReach } from './health/health.ts';
import type { ServerLatencies } from './health/server-latencies.ts';
import { type ChangeHistory, type Intent, noHistory } from './intent/intent.ts';
import type { Keys } from './keys/key-rotation.ts';
import type { ClusterNames, ClusterStatuses } from './kubernetes/cluster-names.ts';
import type { Monitors } from './monitors/monitors.ts';
import type { OwnTerms } from './node/leases.ts';
import type { Overrides } from './overrides/overrides.ts';
import type { DnsNames } from './servers/dns-names.ts';
import type { Registry, Server } from './servers/registry.ts';
import type { AddressDrains } from './traffic-moves/address-drains.ts';
import type { MeasuredDrains } from './traffic-moves/drain-decay.ts';
import type { RegionDrains, Shifts } from './traffic-moves/traffic-moves.ts';

/** The last checkpoint event. */
interface LastCheckpoint {
  readonly position: number;
  readonly at: number;
}

/** Earlier health that an answer depends on. */
export interface FailoverMemory extends PrimaryMemory {
  /** The healthy addresses at the last time when there was any. */
  readonly lastHealthy: Readonly<Record<Family, readonly string[]>>;
  /** When each family had a healthy address again, while that keeps others in `lastHealthy`; omitted: it keeps none. */
  readonly regainedAt?: Readonly<Record<Family, number | null>> | undefined;
  /** The addresses of the answering tiers. Replaced, never changed. */
  readonly answered?: string[] | undefined;
}

/** An address that was declared safe to stop: `fallback.ts`. */
export interface StoppedAddress {
  readonly address: string;
  /** When the drain or override ended; null: it lasts. */
  readonly endedAt: number | null;
}

/** An address that is drained or set down, and in no answer since `at`. 0: it was never answered. See `withdrawn-addresses.ts`. */
export interface WithdrawnAddress {
  readonly address: string;
  readonly at: number;
}

/** What the checks of peers found for an address: `health/reports.ts`. */
export interface PeerReport {
  readonly address: string;
  readonly ok: boolean;
  /** The names of those with this result. */
  readonly peers: string[];
  readonly position: number;
  /** Since when no peer reports the address; null: one still does. */
  readonly endedAt: number | null;
}

/** Only services whose domain needs it have one: `failover-state.ts`. */
export interface FailoverState extends FailoverMemory {
  /** The same for clients that may receive servers of some regions only (`client-views.ts`); omitted if there are none. */
  readonly views?: readonly (FailoverMemory & { readonly allowed: readonly string[] })[] | undefined;
  /** Omitted if there are none. */
  readonly stopped?: readonly StoppedAddress[] | undefined;
  /** Omitted if there are none. Replaced, never changed. */
  readonly withdrawn?: WithdrawnAddress[] | undefined;
  /** Omitted while all clients have a server that passes the checks of this node. Replaced, never changed. */
  readonly reports?: PeerReport[] | undefined;
  /** Chosen primaries that wait for their servers to become healthy here: `decision/choice.ts`. */
  readonly choice?: { readonly primaries: ViewPrimaries[]; readonly until: number } | undefined;
  /** When the answer may change without an event; null: it will not. */
  readonly dueAt: number | null;
}

/** service -> failover state. */
export type FailoverStates = ReadonlyMap<string, FailoverState>;

/** service -> endpoint -> its changed check, until that has passed. A check is replaced, never changed. */
export type PendingChecks = ReadonlyMap<string, ReadonlyMap<string, PendingCheck>>;

/** service -> its checks by name that have a result. A list is replaced, never changed. */
export type NameChecks = ReadonlyMap<string, readonly NameCheck[]>;

/** service -> its replaced servers; `updatedAt` is the time of the replacement. A list is replaced, never changed. */
type ReplacedServers = ReadonlyMap<string, readonly Server[]>;

export type PrimaryPlace = Readonly<Record<'address' | 'region' | 'cluster', string>>;

/** Of one view of a name with `failback: manual`: `answers/deleted-primary.ts`. It has at least one of the two places. */
export interface DeletedPrimary {
  readonly allowed?: readonly string[] | undefined;
  /** The version of the last choice of a person at the time of the deletion; empty: there was none. */
  readonly choice: string;
  /** The primary that may return. */
  readonly awaited?: PrimaryPlace | undefined;
  /** The first one that did not return in time. */
  readonly lost?: PrimaryPlace | undefined;
}

export interface RemovedServer extends Pick<Server, 'service' | 'address' | 'port' | 'region'> {
  readonly agent?: string | undefined;
  /** When the last answer that may have it expires. */
  readonly until: number;
}

/** A zone at its provider: `provider/observed-records.ts`. It is replaced, never changed. */
export interface ObservedZone {
  readonly publisher: string;
  readonly nameservers: readonly ObservedNameserver[];
  /** `at`: when the records last changed. */
  readonly names: ReadonlyMap<string, ObservedName & { readonly at: number }>;
}

export interface State {
  /** Position of the last applied event; 0: none. */
  readonly position: number;
  /** The current time of the state. */
  readonly at: number;
  /**
   * The last time at which an event proved that the node was running. Deadlines between then and the next start passed
   * while it was down.
   */
  readonly livedAt: number;
  /** Links to the previous checkpoint, and so on, without a search. */
  readonly checkpoint: LastCheckpoint | undefined;
  /** The version of the program at its last start: the release that answered. */
  readonly version: string | undefined;
  /** The last digest of the answers that the node recorded. */
  readonly attested: { readonly position: number; readonly at: number; readonly answers: string } | undefined;
  readonly configuration: ActiveConfiguration | undefined;
  /** Until when resolvers may cache records of earlier configurations. */
  readonly keptUntil: CachedUntil;
  readonly registry: Registry;
  readonly dnsNames: DnsNames;
  readonly aliasTargets: AliasTargets;
  readonly health: Health;
  /** service -> endpoint -> record. A record is replaced, never changed. */
  readonly serverRecords: ReadonlyMap<string, ReadonlyMap<string, ServerRecord>>;
  /** By service; a name without any trouble has none. A comparison is replaced, never changed. */
  readonly comparisons: ReadonlyMap<string, Comparison>;
  readonly pendingChecks: PendingChecks;
  readonly nameChecks: NameChecks;
  readonly replacedServers: ReplacedServers;
  readonly reach: Reach;
  readonly overrides: Overrides;
  readonly trust: Trust;
  readonly liveness: Livenesses;
  readonly claims: Claims;
  readonly labels: ContainerLabels;
  readonly clusterNames: ClusterNames;
  readonly clusterStatuses: ClusterStatuses;
  readonly agentDrains: AgentDrains;
  readonly cordons: Cordons;
  readonly regionDrains: RegionDrains;
  readonly addressDrains: AddressDrains;
  readonly shifts: Shifts;
  readonly freezes: Freezes;
  readonly frozenServices: FrozenServices;
  readonly measuredDrains: MeasuredDrains;
  /** Their domains are also part of `configuration`. */
  readonly discovered: DiscoveredDomains;
  /** The same applies to these domains and regions. */
  readonly runtimeChanges: RuntimeChanges;
  readonly weightReductions: WeightReductions;
  readonly keys: Keys;
  readonly geoMappings: GeoMappings;
  /** The country database that was loaded last. */
  readonly geoDatabase: GeoDatabase | undefined;
  readonly latencies: Latencies;
  /** Derived from `latencies`. */
  readonly networkOwners: NetworkOwners;
  readonly latencyGroups: LatencyGroups;
  /** For metrics and the answer table. It counts since this object was made: digests, snapshots and checkpoints omit it. */
  readonly removedNetworks: Readonly<RemovedNetworks>;
  readonly monitors: Monitors;
  readonly leases: OwnTerms;
  readonly serverLatencies: ServerLatencies;
  /** What operators requested here and at peers. The projections above contain its effects. */
  readonly intent: Intent;
  readonly history: ChangeHistory;
  /** The newest reloads and starts with a changed file, oldest first. */
  readonly fileChanges: readonly FileChange[];
  readonly executedCommands: ExecutedCommands;
  readonly failoverStates: FailoverStates;
  /** By service, also if that has no domain at present. A list is replaced, never changed. */
  readonly deletedPrimaries: ReadonlyMap<string, readonly DeletedPrimary[]>;
  /** By service. A list is replaced, never changed. */
  readonly takeovers: ReadonlyMap<string, readonly ViewTakeovers[]>;
  /** When the answer of each service may last have changed. */
  readonly changedAt: ReadonlyMap<string, number>;
  /** When each service without servers lost its last one. One that is missing here has never had any. */
  readonly emptiedAt: ReadonlyMap<string, number>;
  /** The removed servers that resolvers may cache, by their backend keys. Expired ones stay until the next removal. */
  readonly removedServers: ReadonlyMap<string, RemovedServer>;
  /** address -> when the last static record expires that had it and was changed or removed. */
  readonly removedRecords: ReadonlyMap<string, number>;
  /** What the zones at their provider serve, by publisher. No answer depends on it. */
  readonly observedZones: ReadonlyMap<string, ObservedZone>;
  /** Derived from the projections above. */
  readonly deadlines: Deadlines;
}

/** The fields that are changed in place. All others are replaced. */
type InPlace = { [Field in keyof State]: State[Field] extends ReadonlyMap<string, unknown> ? Field : never }[keyof State] | Derived;
type Derived = 'networkOwners' | 'removedNetworks' | 'deadlines';
type MutableMaps = { readonly [Field in InPlace]: Mutable<State[Field]> };
type Replaced = { [Field in Exclude<keyof State, InPlace>]: State[Field] };

/** The same object for its owner. Maps are changed and never replaced, so a reader may keep one. */
export interface MutableState extends MutableMaps, Replaced {
  readonly health: MutableHealth;
  readonly trust: MutableTrust;
  readonly liveness: MutableLivenesses;
  readonly frozenServices: MutableFrozenServices;
  readonly removedNetworks: RemovedNetworks;
  readonly deadlines: MutableDeadlines;
}

export function initialState(): MutableState {
  return {
    position: 0,
    at: 0,
    livedAt: 0,
    checkpoint: undefined,
    version: undefined,
    attested: undefined,
    configuration: undefined,
    keptUntil: noCachedRecords,
    registry: new Map(),
    dnsNames: new Map(),
    aliasTargets: new Map(),
    health: new Map(),
    serverRecords: new Map(),
    comparisons: new Map(),
    pendingChecks: new Map(),
    nameChecks: new Map(),
    replacedServers: new Map(),
    reach: unknownReach,
    overrides: new Map(),
    trust: new Map(),
    liveness: new Map(),
    claims: new Map(),
    labels: new Map(),
    clusterNames: new Map(),
    clusterStatuses: new Map(),
    agentDrains: new Map(),
    cordons: new Map(),
    regionDrains: new Map(),
    addressDrains: new Map(),
    shifts: new Map(),
    freezes: new Map(),
    frozenServices: new Map(),
    measuredDrains: new Map(),
    discovered: new Map(),
    runtimeChanges: noChanges,
    weightReductions: new Map(),
    keys: new Map(),
    geoMappings: [],
    geoDatabase: undefined,
    latencies: new Map(),
    networkOwners: noOwners(),
    latencyGroups: [],
    removedNetworks: { expired: 0, evicted: 0, last: [], reorderings: 0 },
    monitors: new Map(),
    leases: new Map(),
    serverLatencies: new Map(),
    intent: new Map(),
    history: noHistory,
    fileChanges: [],
    executedCommands: new Map(),
    failoverStates: new Map(),
    deletedPrimaries: new Map(),
    takeovers: new Map(),
    changedAt: new Map(),
    emptiedAt: new Map(),
    removedServers: new Map(),
    removedRecords: new Map(),
    observedZones: new Map(),
    deadlines: noDeadlines(),
  };
}

/**
 * A state that shares all other fields. Unlike a spread, it has the hidden class of every other state: with a new one, V8 would discard
 * the optimized code of all projections at the first preview, which is when a drain needs it.
 */
export function stateWith<S extends State>(state: S, fields: Partial<S>): S {
  return Object.assign(initialState(), state, fields);
}

/**
 * Whether the next start is a restart. A slow first start records a stall before it, so `livedAt` alone proves nothing. An old checkpoint
 * has no version, but it has the results of checks.
 */
export function hasRun({ livedAt, version, health }: State): boolean {
  return livedAt > 0 && (version !== undefined || health.size > 0);
}
