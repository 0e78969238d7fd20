/**
 * The event envelope, and the union of all event types. The envelope is the same in the log, in NDJSON and on the
 * event stream. (`node`, `position`) identifies an event.
 */

import type { z } from 'zod';
import {
  agentCordoned,
  agentForgotten,
  agentLeft,
  agentPinned,
  agentRejected,
  agentRevoked,
  agentRotated,
  agentUncordoned,
} from './agents/agents.ts';
import { containerRestarted, drainEnded, drainStarted, heartbeatReceived, labelsChanged } from './agents/heartbeats.ts';
import { logCheckpoint, logCheckpointPart } from './checkpoint.ts';
import { geoDatabaseLoaded, geoMappingRemoved, geoMappingSet } from './clients/geo.ts';
import { latencyCleared, latencyEntered, latencyGroupsLearned, latencyReported, latencySampled } from './clients/latency.ts';
import { aliasResolved } from './configuration/alias-targets.ts';
import { configurationApplied } from './configuration/configuration.ts';
import { domainDerived, domainDiscovered, domainRemoved } from './configuration/domains.ts';
import {
  configurationChanged,
  domainChanged,
  domainReset,
  domainSuspended,
  regionChanged,
  regionReset,
  regionSuspended,
} from './configuration/runtime-changes.ts';
import type { EventDefinition } from './define-event.ts';
import type { Actor, IdempotencyKey } from './envelope-parts.ts';
import { freezeEnded, freezeStarted } from './freezes/freezes.ts';
import {
  balancerReported,
  checkForced,
  checkTried,
  nameCheckTried,
  peersReported,
  validationRecorded,
  voteRecorded,
} from './health/health.ts';
import { lookRecorded } from './health/outliers.ts';
import { outliersAdopted, outsideReported, uplinkJudged } from './health/own-host.ts';
import { requestsCounted } from './health/requests.ts';
import { intentChanged, intentCompacted, intentMerged } from './intent/intent.ts';
import { gossipKeyRotated } from './keys/gossip-keys.ts';
import { keyGenerated, keyImported, keyRefused, keyRemoved, keyStageEntered } from './keys/keys.ts';
import { clusterBound, clusterReported } from './kubernetes/clusters.ts';
import {
  leaseGained,
  leaseLost,
  monitorChecked,
  monitorDefined,
  monitorMissed,
  monitorOutdated,
  monitorPaused,
  monitorRemoved,
  monitorResumed,
} from './monitors/monitors.ts';
import { exportGap } from './node/exports.ts';
import { clockStepped, logGap, nodeAttested, nodeStalled, nodeStarted, nodeStopped, primariesRecorded } from './node/node.ts';
import { nameserversObserved, recordsPublished } from './node/publishers.ts';
import { overrideCleared, overrideSet } from './overrides/overrides.ts';
import { dnsNameResolved } from './servers/dns-names.ts';
import { serverDeregistered, serverRegistered, serverUpdated } from './servers/servers.ts';
import { addressDrained, addressUndrained } from './traffic-moves/address-drains.ts';
import { drainMeasured } from './traffic-moves/drain-decay.ts';
import { holdEnded, primaryChosen, takeoversAdopted } from './traffic-moves/primaries.ts';
import {
  regionDrained,
  regionUndrained,
  shiftAborted,
  shiftEnded,
  shiftPaused,
  shiftResumed,
  shiftStarted,
} from './traffic-moves/traffic-moves.ts';

export { type Actor, actor, type IdempotencyKey, idempotencyKey } from './envelope-parts.ts';
export type { Vote } from './health/health.ts';

/** How a node treats the events of one type. */
interface Treatment extends EventDefinition {
  /**
   * The answers that the guard and a dry run compare before and after the event (`projections/preview.ts`): those of the `service` or
   * `services` in its data, of its `agent`, of `all-agents`, of the `claims` in its heartbeats, of services that route `clients` by
   * region, of those in its `region` or at its `address`, of its `scope` (one service or all), or of those whose `configuration` it changes.
   * `nothing`: no command can take a server out of an answer with it.
   */
  readonly affects:
    | 'service'
    | 'services'
    | 'agent'
    | 'all-agents'
    | 'claims'
    | 'region'
    | 'address'
    | 'scope'
    | 'clients'
    | 'configuration'
    | 'nothing';
  /** Whether an overwatch keeps it in a file, for longer than the log does. */
  readonly isSecurityEvent: boolean;
}

/** All event types, in the order of the catalogue's subjects. */
export const catalogue = [
  { ...nodeStarted, affects: 'all-agents', isSecurityEvent: false },
  { ...nodeStopped, affects: 'nothing', isSecurityEvent: false },
  { ...nodeAttested, affects: 'nothing', isSecurityEvent: false },
  { ...primariesRecorded, affects: 'nothing', isSecurityEvent: false },
  { ...nodeStalled, affects: 'nothing', isSecurityEvent: false },
  { ...clockStepped, affects: 'nothing', isSecurityEvent: false },
  { ...logGap, affects: 'nothing', isSecurityEvent: false },
  { ...logCheckpoint, affects: 'nothing', isSecurityEvent: false },
  { ...logCheckpointPart, affects: 'nothing', isSecurityEvent: false },
  { ...configurationApplied, affects: 'configuration', isSecurityEvent: false },
  { ...serverRegistered, affects: 'service', isSecurityEvent: false },
  { ...serverUpdated, affects: 'service', isSecurityEvent: false },
  { ...serverDeregistered, affects: 'service', isSecurityEvent: false },
  { ...dnsNameResolved, affects: 'nothing', isSecurityEvent: false },
  { ...aliasResolved, affects: 'nothing', isSecurityEvent: false },
  { ...validationRecorded, affects: 'service', isSecurityEvent: false },
  { ...voteRecorded, affects: 'service', isSecurityEvent: false },
  { ...peersReported, affects: 'service', isSecurityEvent: false },
  { ...balancerReported, affects: 'service', isSecurityEvent: false },
  { ...lookRecorded, affects: 'service', isSecurityEvent: false },
  { ...outsideReported, affects: 'service', isSecurityEvent: false },
  { ...outliersAdopted, affects: 'service', isSecurityEvent: false },
  { ...uplinkJudged, affects: 'service', isSecurityEvent: false },
  { ...requestsCounted, affects: 'service', isSecurityEvent: false },
  { ...checkTried, affects: 'service', isSecurityEvent: false },
  { ...checkForced, affects: 'services', isSecurityEvent: false },
  { ...nameCheckTried, affects: 'services', isSecurityEvent: false },
  { ...overrideSet, affects: 'service', isSecurityEvent: true },
  { ...overrideCleared, affects: 'service', isSecurityEvent: true },
  { ...agentPinned, affects: 'nothing', isSecurityEvent: true },
  { ...agentRotated, affects: 'nothing', isSecurityEvent: true },
  { ...agentForgotten, affects: 'agent', isSecurityEvent: true },
  { ...agentRevoked, affects: 'agent', isSecurityEvent: true },
  { ...agentRejected, affects: 'nothing', isSecurityEvent: true },
  { ...agentLeft, affects: 'agent', isSecurityEvent: false },
  { ...agentCordoned, affects: 'agent', isSecurityEvent: false },
  { ...agentUncordoned, affects: 'agent', isSecurityEvent: false },
  { ...heartbeatReceived, affects: 'claims', isSecurityEvent: false },
  { ...drainStarted, affects: 'service', isSecurityEvent: false },
  { ...drainEnded, affects: 'service', isSecurityEvent: false },
  { ...freezeStarted, affects: 'scope', isSecurityEvent: true },
  { ...freezeEnded, affects: 'scope', isSecurityEvent: true },
  { ...drainMeasured, affects: 'nothing', isSecurityEvent: false },
  { ...containerRestarted, affects: 'nothing', isSecurityEvent: false },
  { ...labelsChanged, affects: 'nothing', isSecurityEvent: false },
  { ...clusterBound, affects: 'nothing', isSecurityEvent: true },
  { ...clusterReported, affects: 'nothing', isSecurityEvent: false },
  { ...gossipKeyRotated, affects: 'nothing', isSecurityEvent: true },
  { ...keyGenerated, affects: 'nothing', isSecurityEvent: false },
  { ...keyStageEntered, affects: 'nothing', isSecurityEvent: false },
  { ...keyImported, affects: 'nothing', isSecurityEvent: false },
  { ...keyRemoved, affects: 'nothing', isSecurityEvent: false },
  { ...keyRefused, affects: 'nothing', isSecurityEvent: false },
  { ...geoMappingSet, affects: 'clients', isSecurityEvent: false },
  { ...geoMappingRemoved, affects: 'clients', isSecurityEvent: false },
  { ...geoDatabaseLoaded, affects: 'clients', isSecurityEvent: false },
  { ...latencyReported, affects: 'nothing', isSecurityEvent: false },
  { ...latencyEntered, affects: 'clients', isSecurityEvent: true },
  { ...latencyCleared, affects: 'clients', isSecurityEvent: true },
  { ...latencySampled, affects: 'nothing', isSecurityEvent: false },
  { ...latencyGroupsLearned, affects: 'nothing', isSecurityEvent: false },
  { ...monitorDefined, affects: 'nothing', isSecurityEvent: false },
  { ...monitorRemoved, affects: 'nothing', isSecurityEvent: false },
  { ...monitorChecked, affects: 'nothing', isSecurityEvent: false },
  { ...monitorMissed, affects: 'nothing', isSecurityEvent: false },
  { ...monitorPaused, affects: 'nothing', isSecurityEvent: true },
  { ...monitorResumed, affects: 'nothing', isSecurityEvent: true },
  { ...monitorOutdated, affects: 'nothing', isSecurityEvent: false },
  { ...leaseGained, affects: 'nothing', isSecurityEvent: false },
  { ...leaseLost, affects: 'nothing', isSecurityEvent: false },
  { ...exportGap, affects: 'nothing', isSecurityEvent: false },
  { ...recordsPublished, affects: 'nothing', isSecurityEvent: false },
  { ...nameserversObserved, affects: 'nothing', isSecurityEvent: false },
  { ...domainDerived, affects: 'services', isSecurityEvent: false },
  { ...domainDiscovered, affects: 'services', isSecurityEvent: false },
  { ...domainRemoved, affects: 'services', isSecurityEvent: false },
  { ...domainChanged, affects: 'configuration', isSecurityEvent: false },
  { ...domainReset, affects: 'configuration', isSecurityEvent: false },
  { ...domainSuspended, affects: 'configuration', isSecurityEvent: false },
  { ...regionChanged, affects: 'configuration', isSecurityEvent: false },
  { ...regionReset, affects: 'configuration', isSecurityEvent: false },
  { ...regionSuspended, affects: 'configuration', isSecurityEvent: false },
  { ...configurationChanged, affects: 'configuration', isSecurityEvent: false },
  { ...regionDrained, affects: 'region', isSecurityEvent: true },
  { ...regionUndrained, affects: 'region', isSecurityEvent: true },
  { ...addressDrained, affects: 'address', isSecurityEvent: true },
  { ...addressUndrained, affects: 'address', isSecurityEvent: true },
  { ...shiftStarted, affects: 'service', isSecurityEvent: true },
  { ...shiftEnded, affects: 'service', isSecurityEvent: true },
  { ...shiftAborted, affects: 'service', isSecurityEvent: true },
  { ...shiftPaused, affects: 'service', isSecurityEvent: false },
  { ...shiftResumed, affects: 'service', isSecurityEvent: false },
  { ...primaryChosen, affects: 'service', isSecurityEvent: true },
  { ...holdEnded, affects: 'service', isSecurityEvent: true },
  { ...takeoversAdopted, affects: 'service', isSecurityEvent: false },
  { ...intentChanged, affects: 'nothing', isSecurityEvent: true },
  { ...intentMerged, affects: 'nothing', isSecurityEvent: true },
  { ...intentCompacted, affects: 'nothing', isSecurityEvent: false },
] as const satisfies readonly Treatment[];

type Definition = (typeof catalogue)[number];
export type EventType = Definition['type'];
export type DataOf<T extends EventType> = z.output<Extract<Definition, { type: T }>['data']>;
/** The event types with this value of `affects`. */
export type Affecting<A extends Treatment['affects']> = Extract<Definition, { affects: A }>['type'];

export const definitionOf = Object.fromEntries(catalogue.map((definition) => [definition.type, definition])) as {
  readonly [D in Definition as D['type']]: D;
};

/** Whether the catalogue has this value of `affects` for the event. */
export function affects<E extends { readonly type: EventType }, A extends Treatment['affects']>(
  event: E,
  what: A,
): event is Extract<E, { readonly type: Affecting<A> }> {
  return definitionOf[event.type].affects === what;
}

/** A moment of a log: after the event at `position`, and after the deadlines up to `at`. */
export interface LogPlace {
  readonly position: number;
  readonly at: number;
}

/** An envelope whose data is not validated. */
export interface Envelope<T extends string = string, D = unknown> {
  /** Position in this node's log: 1, 2, 3, ... without a gap (I1). */
  readonly position: number;
  /** Time of appending in milliseconds; never decreases (I2). */
  readonly at: number;
  /** The node that recorded the event. */
  readonly node: string;
  readonly type: T;
  /** Schema version of `data`. */
  readonly v: number;
  readonly actor?: Actor;
  readonly request?: IdempotencyKey;
  /** Position of the event that led to this one. */
  readonly cause?: number;
  readonly data: D;
}

/** An event of one type, at the newest version of its data. */
export type EventOf<T extends EventType> = { [K in T]: Envelope<K, DataOf<K>> }[T];
/** Any event, at the newest version of its data. */
export type Event = EventOf<EventType>;

/** An event before it has a position in a log: the output of commands and observers. */
export type NewEventOf<T extends EventType> = {
  [K in T]: {
    readonly type: K;
    readonly data: DataOf<K>;
    readonly actor?: Actor;
    readonly request?: IdempotencyKey;
    readonly cause?: number;
    /** Large fields of `data` as the log writes them, from `encodeValue`. The event is then not validated again. */
    readonly encoded?: Readonly<Record<string, Uint8Array>>;
  };
}[T];
export type NewEvent = NewEventOf<EventType>;

/** Whether the event is about the service, perhaps among others. The names of its entries begin with that of the service. */
export function isAbout(event: Event, service: string): boolean {
  const { type, data } = event;
  if (type === 'configuration.changed') {
    const { changed, reset, replaced = [], suspended = [] } = data.domains;
    return reset.includes(service) || [...changed, ...replaced, ...suspended].some(({ name }) => name === service);
  }
  if (affects(event, 'region') || affects(event, 'address')) return (event.data.service ?? service) === service;
  if (type !== 'intent.changed' && type !== 'intent.merged') return serviceOf(event) === service;
  return (type === 'intent.changed' ? [data.change] : data.changes).some(({ entries }) =>
    entries.some(
      ({ section, name }) =>
        /^(?:domain|server|(?:address-)?drain|shift(?:-abort)?|(?:local-)?override)$/.test(section) && name.split(' ', 1)[0] === service,
    ),
  );
}

/** The service that an event is about; undefined: none, or several. */
export function serviceOf({ type, data }: Event): string | undefined {
  if (type === 'domain.changed' || type === 'domain.reset' || type === 'domain.suspended') return data.name;
  return 'service' in data ? data.service : undefined;
}
