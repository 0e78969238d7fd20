/**
 * Counters of DNS readers (workers and the main thread): response durations, queries per service, socket statistics. Each
 * reader writes its own shared memory, so counting needs no locks. Values only rise and survive a crash of the worker.
 */

import { udpCounters } from '../../native/udp-batch.ts';
import { latencyRules } from '../../projections/routing/learned-latency.ts';
import { controlOf, countsOf, knownTypes, labelOfType, type TableCounts, typeLabels } from '../compiled/control.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import { type Rcode, rcodes } from '../protocol/codes.ts';
import type { DurationCount, QueryCount } from '../protocol/statistics.ts';
import { isPlaceholder } from '../zones/unreported-names.ts';
import { type ClientCounts, createClientCounts } from './client-counts.ts';

/** Upper bounds in seconds: from 1 µs for a copied reply to the delays of a stalled machine. */
export const durationBuckets = [
  0.000001, 0.0000025, 0.000005, 0.00001, 0.000025, 0.00005, 0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1,
] as const;

/** Rows of durations: one for each rcode, see `columnOf`. */
export const durationRows = 8;
/** A row contains replies by bucket, replies beyond the last bucket, and the sum of seconds. */
const durationStride = durationBuckets.length + 2;

/** For each service: one counter per answered type, and one per type for SERVFAIL. */
export const serviceCells = 2 * typeLabels.length;

export const words = {
  /** Stop flag, set by the writer: 1 stops the reader. */
  stop: 0,
  /** Queries for which the responder threw an error. */
  failed: 1,
  /** Samples for the query log that are still queued. */
  samplesWaiting: 2,
  /** Samples that were not sent because too many waited. */
  samplesDropped: 3,
  /** Responses beyond the rate limit: sent all the same, and truncated. */
  limitReported: 4,
  limitTruncated: 5,
  /** When the worker last looked for queries, in `monotonicSeconds`. */
  activeAt: 6,
  /** Responses for dnstap that are still queued, and those that were not sent because too many waited. */
  tapsWaiting: 7,
  tapsDropped: 8,
  /** Set by the main thread after it sent other sockets to the worker, which clears it. */
  hasNewSockets: 9,
} as const;

/** All threads of a process share this clock. */
export function monotonicSeconds(): number {
  return process.hrtime()[0];
}

export interface ReaderCounts {
  readonly words: Int32Array<SharedArrayBuffer>;
  readonly durations: Float64Array<SharedArrayBuffer>;
  readonly udp: Float64Array<SharedArrayBuffer>;
  /** Answers under `learned_latency`, by the index of their rule in `latencyRules`. */
  readonly rules: Float64Array<SharedArrayBuffer>;
  readonly clients: ClientCounts;
  /** By cell, then by service number, so that frequently used counters are adjacent. */
  services: Int32Array<SharedArrayBuffer>;
}

export function createReaderCounts(services: number): ReaderCounts {
  return {
    words: new Int32Array(new SharedArrayBuffer(4 * Object.keys(words).length)),
    durations: new Float64Array(new SharedArrayBuffer(8 * durationRows * durationStride)),
    udp: new Float64Array(new SharedArrayBuffer(8 * udpCounters.length)),
    rules: new Float64Array(new SharedArrayBuffer(8 * latencyRules.length)),
    clients: createClientCounts(),
    services: createServiceCounts(services),
  };
}

/** Unused counters take no physical memory. */
function createServiceCounts(services: number): Int32Array<SharedArrayBuffer> {
  return new Int32Array(new SharedArrayBuffer(4 * serviceCells * services));
}

/** Counts `replies` that took `seconds` each. */
export function countDuration({ durations }: ReaderCounts, row: number, replies: number, seconds: number): void {
  let bucket = 0;
  while (bucket < durationBuckets.length && seconds > durationBuckets[bucket]!) bucket += 1;
  const at = row * durationStride;
  durations[at + bucket]! += replies;
  durations[at + durationStride - 1]! += replies * seconds;
}

/** All replies of this reader, up to its last complete batch. */
export function repliesOf({ durations }: ReaderCounts): number {
  return durations.reduce((sum, value, at) => (at % durationStride === durationStride - 1 ? sum : sum + value), 0);
}

/** Position of a counter of a service; -1: the service is newer than the buffer. */
function serviceCounterAt(counts: Int32Array, service: number, type: number, isFailure: boolean): number {
  const services = (counts.length / serviceCells) | 0;
  if (service >= services) return -1;
  const label = type < knownTypes ? labelOfType[type]! : labelOfType[0]!;
  return (isFailure ? label + typeLabels.length : label) * services + service;
}

/** Counts a query for a service's own name. Services newer than the buffer are counted as other names. */
export function countServiceQuery({ services: counts }: ReaderCounts, service: number, type: number, isFailure: boolean): void {
  const at = serviceCounterAt(counts, service, type, isFailure);
  if (at >= 0) counts[at]! += 1;
}

/** The number of answered queries, as this reader counted them. */
export function serviceQueries({ services: counts }: ReaderCounts, service: number, type: number): number {
  const at = serviceCounterAt(counts, service, type, false);
  return at < 0 ? 0 : counts[at]!;
}

/*
 * Totals over all readers. Their 32-bit counters wrap around, so the difference since the last read is added to sums that
 * do not. Queries for names other than a service's own are the remainder.
 */

export interface CounterTotals {
  /** Reads all counters; call it periodically. */
  collect(): void;
  queries(): readonly QueryCount[];
  dropped(): TableCounts['dropped'];
  durations(): readonly DurationCount[];
  /** Allocates counters for more services; readers use them from now on. */
  grow(services: number): void;
  /** Number of services that the counters can hold. */
  readonly capacity: number;
}

export interface CounterTotalsOptions {
  readonly writer: () => TableWriter;
  readonly counts: readonly ReaderCounts[];
}

/** Counters of one reader by service, and their values at the last collection. */
interface ServiceCounters {
  readonly counted: Int32Array;
  readonly services: number;
  readonly collected: (Int32Array | undefined)[];
}

type Label = QueryCount['type'];
const rowRcodes = Object.keys(rcodes) as Rcode[];

export function createCounterTotals({ writer, counts }: CounterTotalsOptions): CounterTotals {
  let capacity = capacityOf(counts);
  /** By cell, then by service. */
  const sums: (Float64Array | undefined)[] = [];
  let serviceCounters: ServiceCounters[] = counts.map(({ services }) => serviceCountersOf(services));
  /** Replaced counters, in which readers may count until the end of their batch. */
  const replaced: ServiceCounters[] = [];
  /** Cells of the types that were queried. Reading the others too would take most of the time. */
  const usedCells = new Set<number>();
  const answered = new Map<string, number>();
  const dropped = new Map<string, { readonly of: TableCounts['dropped'][number]; count: number }>();
  const collected = new Map<string, number>();
  /** The remainder never decreases, although its operands are read at different times. */
  const remainders = new Map<string, number>();

  const countSince = (key: string, count: number): number => {
    const difference = (count - (collected.get(key) ?? 0)) >>> 0;
    collected.set(key, count);
    return difference;
  };
  const addCounters = ({ counted, services, collected: before }: ServiceCounters): void => {
    for (const cell of usedCells) {
      const from = cell * services;
      for (let service = 0; service < services; service += 1) {
        const count = counted[from + service]!;
        if (count === (before[cell]?.[service] ?? 0)) continue;
        const seenOfCell = (before[cell] ??= new Int32Array(services));
        (sums[cell] ??= new Float64Array(capacity))[service]! += (count - seenOfCell[service]!) >>> 0;
        seenOfCell[service] = count;
      }
    }
  };
  const collect = (): void => {
    const { control: buffer, workers } = writer();
    const control = controlOf(buffer, workers);
    counts.forEach((_, reader) => {
      const tally = countsOf(control, reader);
      for (const { transport, type, rcode, count } of tally.answered) {
        const key = `${type} ${rcode}`;
        usedCells.add(typeLabels.indexOf(type) + (rcode === 'SERVFAIL' ? typeLabels.length : 0));
        answered.set(key, (answered.get(key) ?? 0) + countSince(`${reader} ${transport} ${key}`, count));
      }
      for (const of of tally.dropped) {
        const key = `${of.transport} ${of.reason}`;
        const entry = dropped.get(key) ?? { of, count: 0 };
        entry.count += countSince(`${reader} dropped ${key}`, of.count);
        dropped.set(key, entry);
      }
    });
    for (const counters of [...replaced, ...serviceCounters]) addCounters(counters);
  };

  const ofServices = (): { rows: QueryCount[]; sumOf: Map<string, number> } => {
    const rows: QueryCount[] = [];
    const sumOf = new Map<string, number>();
    for (let cell = 0; cell < serviceCells; cell += 1) {
      const type = typeLabels[cell % typeLabels.length] as Label;
      const rcode: Rcode = cell < typeLabels.length ? 'NOERROR' : 'SERVFAIL';
      const ofCell = sums[cell];
      if (ofCell === undefined) continue;
      for (const [service, number] of writer().serviceNumbers()) {
        const count = ofCell[number] ?? 0;
        if (count === 0 || isPlaceholder(service)) continue;
        rows.push({ service, type, rcode, count });
        sumOf.set(`${type} ${rcode}`, (sumOf.get(`${type} ${rcode}`) ?? 0) + count);
      }
    }
    return { rows, sumOf };
  };

  return {
    collect,
    queries() {
      collect();
      const { rows, sumOf } = ofServices();
      for (const [key, total] of answered) {
        const [type, rcode] = key.split(' ') as [Label, Rcode];
        const rest = Math.max(remainders.get(key) ?? 0, total - (sumOf.get(key) ?? 0));
        remainders.set(key, rest);
        if (rest > 0) rows.push({ service: undefined, type, rcode, count: rest });
      }
      return rows;
    },
    dropped() {
      collect();
      return [...dropped.values()].map(({ of, count }) => ({ ...of, count }));
    },
    durations: () => rowRcodes.flatMap((rcode, row) => durationsIn(counts, rcode, row)),
    grow(services) {
      replaced.push(...serviceCounters);
      capacity = services;
      sums.forEach((ofCell, cell) => {
        if (ofCell === undefined) return;
        sums[cell] = new Float64Array(capacity);
        sums[cell].set(ofCell);
      });
      for (const each of counts) each.services = createServiceCounts(services);
      serviceCounters = counts.map(({ services }) => serviceCountersOf(services));
    },
    get capacity() {
      return capacity;
    },
  };
}

function capacityOf([first]: readonly ReaderCounts[]): number {
  return (first?.services.length ?? 0) / serviceCells;
}

function serviceCountersOf(counted: Int32Array): ServiceCounters {
  return { counted, services: counted.length / serviceCells, collected: [] };
}

function durationsIn(counts: readonly ReaderCounts[], rcode: Rcode, row: number): DurationCount[] {
  if (row >= durationRows) return [];
  const sums = new Float64Array(durationStride);
  for (const { durations } of counts) for (let at = 0; at < durationStride; at += 1) sums[at]! += durations[row * durationStride + at]!;
  const replies = [...sums.subarray(0, -1)];
  return replies.every((count) => count === 0) ? [] : [{ rcode, replies, seconds: sums.at(-1) as number }];
}
