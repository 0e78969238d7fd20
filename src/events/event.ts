/**
 * The event envelope, and the union of all event types. The envelope is the same in the log, in NDJSON and on the
 * event stream. (`node`, `position`) identifies an event.
 */
import type { z } from 'zod';
import { agentCordoned, agentLeft, agentPinned, agentRejected, agentRevoked, agentRotated, agentUncordoned } from './agents.ts';
import { logCheckpoint } from './checkpoint.ts';
import { configurationApplied } from './configuration.ts';
import { dnsNameResolved } from './dns-names.ts';
import { domainDiscovered, domainRemoved } from './domains.ts';
import type { Actor, IdempotencyKey } from './envelope-parts.ts';
import { exportGap } from './exports.ts';
import { geoDatabaseLoaded, geoMappingRemoved, geoMappingSet } from './geo.ts';
import { gossipKeyRotated } from './gossip-keys.ts';
import { validationRecorded, voteRecorded } from './health.ts';
import { containerRestarted, drainEnded, drainStarted, heartbeatReceived } from './heartbeats.ts';
import { keyGenerated, keyImported, keyRefused, keyRemoved, keyStageEntered } from './keys.ts';
import { latencyReported } from './latency.ts';
import { leaseGained, leaseLost, monitorChecked, monitorDefined, monitorMissed, monitorRemoved } from './monitors.ts';
import { clockStepped, logGap, nodeAttested, nodeStalled, nodeStarted, nodeStopped, primariesRecorded } from './node.ts';
import { overrideCleared, overrideSet } from './overrides.ts';
import { recordsPublished } from './publishers.ts';
import { domainChanged, domainReset, domainSuspended, regionChanged, regionReset, regionSuspended } from './runtime-changes.ts';
import { serverDeregistered, serverRegistered, serverUpdated } from './servers.ts';

export { type Actor, actor, type IdempotencyKey, idempotencyKey } from './envelope-parts.ts';
export type { Vote } from './health.ts';

/** All event types, in the order of the catalogue's subjects. */
export const catalogue = [
  nodeStarted,
  nodeStopped,
  nodeAttested,
  primariesRecorded,
  nodeStalled,
  clockStepped,
  logGap,
  logCheckpoint,
  configurationApplied,
  serverRegistered,
  serverUpdated,
  serverDeregistered,
  dnsNameResolved,
  validationRecorded,
  voteRecorded,
  overrideSet,
  overrideCleared,
  agentPinned,
  agentRotated,
  agentRevoked,
  agentRejected,
  agentLeft,
  agentCordoned,
  agentUncordoned,
  heartbeatReceived,
  drainStarted,
  drainEnded,
  containerRestarted,
  gossipKeyRotated,
  keyGenerated,
  keyStageEntered,
  keyImported,
  keyRemoved,
  keyRefused,
  geoMappingSet,
  geoMappingRemoved,
  geoDatabaseLoaded,
  latencyReported,
  monitorDefined,
  monitorRemoved,
  monitorChecked,
  monitorMissed,
  leaseGained,
  leaseLost,
  exportGap,
  recordsPublished,
  domainDiscovered,
  domainRemoved,
  domainChanged,
  domainReset,
  domainSuspended,
  regionChanged,
  regionReset,
  regionSuspended,
] as const;

type Definition = (typeof catalogue)[number];
export type EventType = Definition['type'];
export type DataOf<T extends EventType> = z.output<Extract<Definition, { type: T }>['data']>;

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
  };
}[T];
export type NewEvent = NewEventOf<EventType>;

/** The service that an event is about; undefined: none, or several. */
export function serviceOf({ type, data }: Event): string | undefined {
  if (type === 'domain.changed' || type === 'domain.reset' || type === 'domain.suspended') return data.name;
  return 'service' in data ? data.service : undefined;
}
