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
 *     the service is not in the configuration                nothing
 *
 * A withdrawn address stays in the caches of resolvers for the TTL: until then, or until it works again, the answer is `stale` there.
 */
import { families } from '../projections/address-family.ts';
import type { Candidate, ServiceAnswer } from '../projections/answers.ts';
import { unavailableRegionsOf, variantsOf } from '../projections/client-answers.ts';
import { getOrCreate } from '../projections/endpoint.ts';
import { type Health, healthOf } from '../projections/health.ts';
import { isPassing } from '../projections/votes.ts';

/** A server address that failed while clients could receive it. Times in milliseconds since 1970; null: it did not happen. */
export interface Failure {
  readonly address: string;
  /** The first wrong answer. */
  readonly failedAt: number;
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

/** From the first successful check to the return; null: it did not return. */
export function recoveryMs({ worksAt, returnedAt }: Failure): number | null {
  return worksAt === null || returnedAt === null ? null : returnedAt - worksAt;
}

export interface WrongAnswers {
  /** Time in which clients could receive a failed address. */
  wrongMs: number;
  /** The same with the caches of resolvers, at most. */
  cachedMs: number;
  /** Time in which all clients, or those of some region, received no address. */
  noAnswerMs: number;
  /** In the order of their beginning; the first ones if there are more than `failuresMax`. */
  readonly failures: Failure[];
  failureCount: number;
}

interface ServiceRecord extends WrongAnswers {
  /** Until when the totals count. */
  until: number;
  isWrong: boolean;
  hasNoAnswer: boolean;
  /** When the last withdrawn address that still fails expires in caches. */
  cachedUntil: number;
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

/** Whether a failure of the service is not over. */
export function hasFailures({ services }: Measurements, service: string): boolean {
  const record = services.get(service);
  return record !== undefined && record.current.size > 0;
}

interface Measured {
  readonly answer: ServiceAnswer | undefined;
  /** Whether the recording contains all servers of the service. */
  readonly isComplete: boolean;
  /** The recorded checks. */
  readonly observed: Health;
  readonly at: number;
}

/** Call when the answer of the service, or the result of one of its checks, changed. */
export function measure(all: Measurements, service: string, { answer, isComplete, observed, at }: Measured): void {
  const record = getOrCreate(all.services, service, () => newRecord(at));
  pass(record, at, all.isServed);
  if (answer === undefined) {
    Object.assign(record, { isWrong: false, hasNoAnswer: false, cachedUntil: 0 });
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
  for (const address of new Set([...failed, ...record.current.keys()])) {
    const isReceived = received.has(address);
    const failure = follow(record, address, { isReceived, hasFailed: failed.has(address), at });
    if (!failed.has(address)) continue;
    if (isReceived) record.isWrong = true;
    else if (failure !== undefined) record.cachedUntil = Math.max(record.cachedUntil, expiryOf(failure, answer));
  }
}

function expiryOf({ withdrawnAt }: Failure, { ttlSeconds }: ServiceAnswer): number {
  return (withdrawnAt ?? 0) + ttlSeconds * 1_000;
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
}

/**
 * Updates the failure of an address, and returns it unless it is over:
 *
 *     failed  received  failure        then
 *     yes     yes       none           begins
 *     yes     no        none           none: it was no part of the answers
 *     yes     no        not withdrawn  withdrawn
 *     yes     any       withdrawn      does not work yet
 *     no      any       not withdrawn  over, undetected
 *     no      no        withdrawn      works
 *     no      yes       withdrawn      returned: over
 */
function follow(record: ServiceRecord, address: string, { hasFailed, isReceived, at }: Seen): Failure | undefined {
  const { current } = record;
  const failure = current.get(address) ?? (hasFailed && isReceived ? begin(record, address, at) : undefined);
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

function begin(record: ServiceRecord, address: string, at: number): Failure {
  const failure: Failure = { address, failedAt: at, withdrawnAt: null, worksAt: null, returnedAt: null };
  record.current.set(address, failure);
  record.failureCount += 1;
  if (record.failures.length < failuresMax) record.failures.push(failure);
  return failure;
}

/** Counts the time up to `at` as what it was since the last change. */
function pass(record: ServiceRecord, at: number, isServed: boolean): void {
  const since = record.until;
  record.until = Math.max(since, at);
  if (!isServed) return;
  const passed = record.until - since;
  if (record.isWrong) record.wrongMs += passed;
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
    cachedMs: 0,
    noAnswerMs: 0,
    failures: [],
    failureCount: 0,
    until: at,
    isWrong: false,
    hasNoAnswer: false,
    cachedUntil: 0,
    current: new Map(),
  };
}
