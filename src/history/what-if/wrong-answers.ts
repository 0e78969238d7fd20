/**
 * Measures how long the answers of a service were wrong: they contained a server whose newest check had failed. An answer is judged by
 * what was observed, never by the status that the policy derived from it, so two policies can be compared.
 *
 * An address counts as failed by the newest checks of its servers (one for each port):
 *
 *     newest checks                                          the address is
 *     one failed                                             failed
 *     one failed, but the vantage points had the majority    not failed
 *     all succeeded                                          not failed
 *     none yet                                               not failed: nothing is known against it
 *
 * What clients may receive, in any region or view and with any weight above 0, decides what a moment counts as:
 *
 *     answers                                                counts as
 *     some contain a failed address                          wrong, whatever selected it: a threshold, an override, a fallback tier
 *     all contain only others, also drained ones             right
 *     none for the clients of some region, or for all        no answer
 *     the same, but the policy has unrecorded servers        nothing: these might answer
 *     the same, but the service awaits its first checks      nothing
 *     the service is not in the configuration                nothing
 *
 * A server fails at some time between its last successful check and its first failed one. That time is `uncertainMs`.
 *
 * A withdrawn address stays in the caches of resolvers for the TTL: until then, or until it works again, the answer is `stale` there.
 */

import { families } from '../../projections/answers/address-family.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { Candidate } from '../../projections/answers/candidate-tiers.ts';
import { unavailableRegionsOf, variantsOf } from '../../projections/answers/client-answers.ts';
import { type Health, healthOf } from '../../projections/health/health.ts';
import { isPassing } from '../../projections/health/votes.ts';

/** A server address that failed while clients could receive it. Times in milliseconds since 1970; null: it did not happen. */
export interface Failure {
  readonly address: string;
  /** The first wrong answer. */
  readonly failedAt: number;
  /** The earliest time at which it may have failed: its last successful check. */
  readonly earliestAt: number;
  /** When the answers no longer contained it: the detection. */
  withdrawnAt: number | null;
  /** The first check after that which succeeded, without a later failure. */
  worksAt: number | null;
  /** When the answers contained it again: the recovery. */
  returnedAt: number | null;
}

/** From the first wrong answer to the withdrawal; null: it was not withdrawn. */
export function detectionMs({ failedAt, withdrawnAt }: Failure): number | null {
  return withdrawnAt === null ? null : withdrawnAt - failedAt;
}

/** From its last successful check. */
export function detectionMsMax({ earliestAt, withdrawnAt }: Failure): number | null {
  return withdrawnAt === null ? null : withdrawnAt - earliestAt;
}

/** From the first successful check to the return; null: it did not return. */
export function recoveryMs({ worksAt, returnedAt }: Failure): number | null {
  return worksAt === null || returnedAt === null ? null : returnedAt - worksAt;
}

export interface WrongAnswers {
  /** Time in which clients could receive a failed address. */
  wrongMs: number;
  /** Further time in which they may have received one: before a first failed check, since the last successful one. */
  uncertainMs: number;
  /** `wrongMs` with the caches of resolvers, at most. */
  cachedMs: number;
  /** The part of `uncertainMs` that is not in `cachedMs` already, for another server. */
  uncertainCachedMs: number;
  /** Time in which all clients, or those of some region, received no address. */
  noAnswerMs: number;
  /** In the order of their beginning; the first ones if there are more than `failuresMax`. */
  readonly failures: Failure[];
  failureCount: number;
}

type Period = readonly [from: number, to: number];

interface ServiceRecord extends WrongAnswers {
  /** Until when the totals count. */
  until: number;
  isWrong: boolean;
  hasNoAnswer: boolean;
  /** When the last withdrawn address that still fails expires in caches. */
  cachedUntil: number;
  /** The newest periods that have counted as neither wrong nor uncertain, in order. */
  right: readonly Period[];
  /** The same, without the times in which caches were wrong. */
  rightInCaches: readonly Period[];
  /** Addresses that clients received at the last measurement, and that had not failed. */
  working: ReadonlySet<string>;
  /** By address: when vantage points last outvoted a failed check. Omitted: never. */
  outvotedAt?: Map<string, number>;
  /** By address: those that are not over. */
  readonly current: Map<string, Failure>;
}

export interface Measurements {
  /** By service. */
  readonly services: Map<string, ServiceRecord>;
  /** False while the node is stopped: that time counts as nothing. */
  isServed: boolean;
}

export function noMeasurements(): Measurements {
  return { services: new Map(), isServed: true };
}

/** One service rarely has more, and each is a line for people. */
const failuresMax = 1_000;
/** Other servers rarely fail and recover more often between two checks of a server. */
const periodsMax = 16;

/** Whether a failure of the service is not over. */
export function hasFailures({ services }: Measurements, service: string): boolean {
  const record = services.get(service);
  return record !== undefined && record.current.size > 0;
}

interface Measured {
  readonly answer: ServiceAnswer | undefined;
  /** Whether the recording contains all servers of the service, and they no longer await their first checks. */
  readonly isComplete: boolean;
  /** The recorded checks. */
  readonly observed: Health;
  readonly at: number;
}

/** Call when the answer of the service, or the result of one of its checks, changed. */
export function measure(all: Measurements, service: string, { answer, isComplete, observed, at }: Measured): void {
  const record = all.services.getOrInsertComputed(service, () => newRecord(at));
  pass(record, at, all.isServed);
  if (answer === undefined) {
    Object.assign(record, { isWrong: false, hasNoAnswer: false, cachedUntil: 0, working: new Set() });
    record.current.clear();
    return;
  }
  const received = new Set(
    families
      .flatMap((family) => answer.families[family] ?? [])
      .flatMap(variantsOf)
      .flatMap(({ addresses }) => addresses),
  );
  record.hasNoAnswer = isComplete && (received.size === 0 || unavailableRegionsOf(answer).length > 0);
  record.isWrong = false;
  record.cachedUntil = 0;
  const failed = new Set(answer.candidates.filter((candidate) => isFailed(candidate, observed)).map(({ address }) => address));
  const candidates = new Set(answer.candidates.map(({ address }) => address));
  // The last check of a removed server failed, and there are no others.
  for (const address of record.current.keys()) if (!candidates.has(address)) failed.add(address);
  const earliest = earliestFailures(record, answer.candidates, observed, at);
  record.working = new Set([...received].filter((address) => !failed.has(address)));
  for (const address of new Set([...failed, ...record.current.keys()])) {
    const isReceived = received.has(address);
    const failure = follow(record, address, { isReceived, hasFailed: failed.has(address), at, earliestAt: earliest.get(address) });
    if (!failed.has(address)) continue;
    if (isReceived) record.isWrong = true;
    else if (failure !== undefined) record.cachedUntil = Math.max(record.cachedUntil, expiryOf(failure, answer));
  }
}

/** No resolver caches the servers behind a proxy. */
function expiryOf({ withdrawnAt }: Failure, { ttlSeconds, behind }: ServiceAnswer): number {
  return (withdrawnAt ?? 0) + (behind === undefined ? ttlSeconds * 1_000 : 0);
}

/** By address, of those in the answers that have just failed: when they were last known to work, or were added. */
function earliestFailures(record: ServiceRecord, candidates: readonly Candidate[], observed: Health, at: number): Map<string, number> {
  const earliest = new Map<string, number>();
  for (const { server } of candidates.flatMap(({ servers }) => servers)) {
    const { service, address, port, registeredAt } = server;
    const health = healthOf(observed, service, address, port);
    if (health?.repeated?.ok && health.repeated.votes.length > 0) (record.outvotedAt ??= new Map()).set(address, at);
    if (health === undefined || isPassing(health) || !record.working.has(address)) continue;
    const workedAt = Math.max(health.lastOkAt ?? registeredAt, record.outvotedAt?.get(address) ?? 0);
    earliest.set(address, Math.min(workedAt, earliest.get(address) ?? at));
  }
  return earliest;
}

function isFailed({ servers }: Candidate, observed: Health): boolean {
  return servers.some(({ server: { service, address, port } }) => {
    const health = healthOf(observed, service, address, port);
    return health !== undefined && !isPassing(health);
  });
}

interface Seen {
  readonly hasFailed: boolean;
  readonly isReceived: boolean;
  readonly at: number;
  /** Set if it has just failed while clients received it. */
  readonly earliestAt: number | undefined;
}

/**
 * Updates the failure of an address, and returns it unless it is over:
 *
 *     failed  received  failure        then
 *     yes     yes       none           begins
 *     yes     until now none           begins, and is withdrawn: a threshold of 1
 *     yes     no        none           none: it was no part of the answers
 *     yes     no        not withdrawn  withdrawn
 *     yes     any       withdrawn      does not work yet
 *     no      any       not withdrawn  over, undetected
 *     no      no        withdrawn      works
 *     no      yes       withdrawn      returned: over
 */
function follow(record: ServiceRecord, address: string, { hasFailed, isReceived, at, earliestAt }: Seen): Failure | undefined {
  const { current } = record;
  const begins = hasFailed && (isReceived || earliestAt !== undefined);
  const failure = current.get(address) ?? (begins ? begin(record, address, at, earliestAt ?? at) : undefined);
  if (failure === undefined) return undefined;
  if (hasFailed) {
    if (!isReceived) failure.withdrawnAt ??= at;
    failure.worksAt = null;
    return failure;
  }
  if (failure.withdrawnAt !== null) {
    failure.worksAt ??= at;
    if (!isReceived) return failure;
    failure.returnedAt = at;
  }
  current.delete(address);
  return undefined;
}

function begin(record: ServiceRecord, address: string, at: number, earliestAt: number): Failure {
  record.uncertainMs += lengthAfter(record.right, earliestAt);
  record.uncertainCachedMs += lengthAfter(record.rightInCaches, earliestAt);
  record.right = partsBefore(record.right, earliestAt);
  record.rightInCaches = partsBefore(record.rightInCaches, earliestAt);
  const failure: Failure = { address, failedAt: at, earliestAt, withdrawnAt: null, worksAt: null, returnedAt: null };
  record.current.set(address, failure);
  record.failureCount += 1;
  if (record.failures.length < failuresMax) record.failures.push(failure);
  return failure;
}

function lengthAfter(periods: readonly Period[], at: number): number {
  return periods.reduce((sum, [from, to]) => sum + Math.max(0, to - Math.max(from, at)), 0);
}

function partsBefore(periods: readonly Period[], at: number): readonly Period[] {
  return periods.flatMap(([from, to]): Period[] => (from < at ? [[from, Math.min(to, at)]] : []));
}

function withPeriod(periods: readonly Period[], from: number, to: number): readonly Period[] {
  if (to <= from) return periods;
  const last = periods.at(-1);
  const isContinued = last?.[1] === from;
  return [...periods.slice(1 - periodsMax, isContinued ? -1 : undefined), [isContinued ? last[0] : from, to]];
}

/** Counts the time up to `at` as what it was since the last change. */
function pass(record: ServiceRecord, at: number, isServed: boolean): void {
  const since = record.until;
  record.until = Math.max(since, at);
  if (!isServed) return;
  const passed = record.until - since;
  if (record.isWrong) record.wrongMs += passed;
  else {
    record.right = withPeriod(record.right, since, record.until);
    record.rightInCaches = withPeriod(record.rightInCaches, Math.max(since, record.cachedUntil), record.until);
  }
  if (record.hasNoAnswer) record.noAnswerMs += passed;
  record.cachedMs += record.isWrong ? passed : Math.max(0, Math.min(record.until, record.cachedUntil) - since);
}

/** Counts the time up to `at` for all services. `isServed`: from then on. */
export function passAll(all: Measurements, at: number, isServed = all.isServed): void {
  for (const record of all.services.values()) pass(record, at, all.isServed);
  all.isServed = isServed;
}

function newRecord(at: number): ServiceRecord {
  return {
    wrongMs: 0,
    uncertainMs: 0,
    cachedMs: 0,
    uncertainCachedMs: 0,
    noAnswerMs: 0,
    failures: [],
    failureCount: 0,
    until: at,
    isWrong: false,
    hasNoAnswer: false,
    cachedUntil: 0,
    right: [],
    rightInCaches: [],
    working: new Set(),
    current: new Map(),
  };
}
