/**
 * Checks a server and a few of its siblings every second, after a check of it has failed or was slow. The results of these *closer looks*
 * change no status: they are the evidence of `projections/outliers`.
 *
 *     a result of a server that is in use                        starts or extends a look at
 *     a scheduled timeout of a dead server that has connected    the server, once, unless a sibling is well: it may only be late
 *     any, in the first two minutes of its hold as an outlier    the server and its siblings, which may become ill without it
 *     any scheduled one, later in its hold                       the server, every five seconds
 *     a further failure of a dead server                         nothing
 *     failed, late or slow; or the first success of a dead one   the server and its siblings
 *
 * An endpoint has at most one look open, and all looks share a budget, so neither an overloaded server nor a lost site gets a flood.
 * `look-limits.ts` protects each single server, and `suspected-limits.ts` keeps looks from causing their own evidence. A look waits beyond
 * the timeout, to tell a late server from a dead one.
 */

import { memoize } from '../../../base/memoize.ts';
import type { Engine, Listener } from '../../../engine/engine.ts';
import type { NewEventOf } from '../../../events/event.ts';
import type { Clock } from '../../../platform/clock.ts';
import { familyOf } from '../../../projections/answers/address-family.ts';
import { deadAfterFailures, lookMs, resultsMs } from '../../../projections/decision/evidence.ts';
import { thresholdsOf } from '../../../projections/health/check-settings.ts';
import { timedOutConnected } from '../../../projections/health/family-failures.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { isKept, outlierOf } from '../../../projections/outliers/comparisons.ts';
import { detectsOutliers, isMeasured, recordOf, type ServerKey } from '../../../projections/outliers/server-records.ts';
import { serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import { type Check, type CheckResult, type CheckTarget, type Measured, resultOf } from '../check.ts';
import { ranWithoutResources, runCheck } from '../checks/combined-check.ts';
import type { HealthChecker } from '../health-checker.ts';
import { withPlainRequests } from '../name-checks.ts';
import { createRunningChecks } from '../scheduling/running-checks.ts';
import type { ScheduledCheck, ServerCheckResult, SharedCheck } from '../shared-checks.ts';
import { createLookLimits, isRateLimited } from './look-limits.ts';
import { countedSharedCheck } from './name-results.ts';
import { createOwnLag, type OwnLag } from './own-lag.ts';
import { createSuspectedLimits } from './suspected-limits.ts';
import { createUsualTimes, type UsualTimes } from './usual-times.ts';

type Results = readonly [ServerCheckResult, ...ServerCheckResult[]];

export interface CloserLooks {
  /**
   * Call it with the results of each scheduled check, before they are applied. False: looks or a busy process may have caused them, so they
   * must not count now. If they turn out to be those of the server, they are passed to `recordLater`.
   */
  notice(results: Results, check: SharedCheck): boolean;
  isLookingAt(check: SharedCheck): boolean;
  /** False while a retry could prolong delays or rejections that looks have caused. */
  mayRetry(check: SharedCheck): boolean;
  readonly listener: Listener;
  /** Resolves when the last look has ended. No further result is recorded. */
  stop(): Promise<void>;
}

export interface CloserLooksParts {
  readonly engine: Pick<Engine, 'state' | 'observe' | 'logError'>;
  readonly clock: Clock;
  readonly checks: Check;
  readonly checkOf: HealthChecker['checkOf'];
  readonly targets: () => readonly ScheduledCheck[];
  /** The maximum number of open looks. */
  readonly openMax: number;
  readonly recordLater: (results: Results, check: SharedCheck) => void;
}

interface Look {
  /** The fast pace lasts until the first time, and the slow pace until the second. */
  fastUntil: number;
  until: number;
  nextAt: number;
}

const paceMs = { fast: 1_000, slow: 5_000 } as const;
const tickMs = 100;
const siblingsMax = 2;
/** A look waits for twice the timeout, and at least so much longer than the timeout. */
const graceMsMin = 5_000;
/** Results per second: this share of the scheduled ones, and at least this number. */
const budget = { share: 0.5, min: 100 } as const;

const budgetOf = memoize((targets: readonly ScheduledCheck[]): number =>
  Math.max(budget.min, budget.share * targets.reduce((sum, { intervalMs }) => sum + 1_000 / intervalMs, 0)),
);
const byService = memoize((targets: readonly ScheduledCheck[]) => Map.groupBy(targets, ({ service }) => service));

const patientTargetOf = memoize((target: CheckTarget): CheckTarget => {
  const { timeoutMs, parts } = target;
  const patient = { ...target, timeoutMs: timeoutMs + Math.max(timeoutMs, graceMsMin) };
  return parts === undefined ? patient : { ...patient, parts: { ...parts, checks: parts.checks.map(patientTargetOf) } };
});

export function createCloserLooks({ engine, clock, checks, checkOf, targets, openMax, recordLater }: CloserLooksParts): CloserLooks {
  const { state } = engine;
  const usualTimes = createUsualTimes();
  const limits = createLookLimits();
  const suspected = createSuspectedLimits((server) => siblingsOf(state, targets(), server).flatMap((each) => checkOf(each) ?? []));
  const lag = createOwnLag();
  const running = createRunningChecks();
  /** The one that has waited longest comes first. */
  const looks = new Map<SharedCheck, Look>();
  /** By endpoint. */
  const open = new Map<string, AbortController>();
  let credit = 0;
  let cancelTick: (() => void) | undefined;
  let isStopped = false;

  function extend(server: ServerKey, pace: keyof typeof paceMs): void {
    const check = checkOf(server);
    // Only a look finds a slow or late server, so the fast pace applies at any interval.
    if (check === undefined || (pace === 'slow' && check.intervalMs <= paceMs.slow) || isStopped) return;
    const now = clock.now();
    const look = looks.get(check) ?? { fastUntil: 0, until: 0, nextAt: now + (pace === 'slow' ? paceMs.slow : 0) };
    if (pace === 'fast') look.fastUntil = now + lookMs;
    look.until = Math.max(look.fastUntil, pace === 'slow' ? now + check.intervalMs : look.until);
    looks.set(check, look);
    cancelTick ??= scheduleTick(now);
  }

  function lookOnce(server: ServerKey): void {
    const check = checkOf(server);
    if (check === undefined || looks.has(check) || isStopped) return;
    // Many servers can hang for hours, and must not take the open looks that living servers need.
    if (looks.size + open.size >= openMax / 2) return;
    const now = clock.now();
    looks.set(check, { fastUntil: 0, until: now + paceMs.slow / 2, nextAt: now });
    cancelTick ??= scheduleTick(now);
  }

  /** Implements the table above. */
  function react(result: ServerCheckResult, isBad: boolean, isScheduled: boolean): void {
    if (isScheduled && mayHaveReturnedLate(state, targets(), result)) lookOnce(result);
    const heldSince = outlierOf(state, result.service, result.address)?.since;
    const isNotable = isDead(state, result) ? result.ok : isBad || heldSince !== undefined;
    if (!isNotable || !isWatched(state, result)) return;
    if (heldSince === undefined || clock.now() < heldSince + resultsMs)
      for (const server of [result, ...siblingsOf(state, targets(), result)]) extend(server, 'fast');
    else if (isScheduled) extend(result, 'slow');
  }

  function tick(): void {
    const now = clock.now();
    const perTick = (budgetOf(targets()) * tickMs) / 1_000;
    credit = Math.min(credit + perTick, 2 * perTick);
    const started: [SharedCheck, Look][] = [];
    for (const [check, look] of looks) {
      // Without a disk, each result would take memory from the events that matter more.
      if (look.until <= now || engine.logError !== undefined) looks.delete(check);
      else if (credit <= 0 || open.size >= openMax) break;
      else if (look.nextAt <= now && !open.has(check.endpoint)) {
        const due = suspected.lookIsDue(check, now, usualTimes.get(check.target));
        if (due !== 'later') looks.delete(check);
        if (due === 'now' && start(check, now)) started.push([check, look]);
      }
    }
    for (const [check, look] of started) {
      const pauseMs = limits.started(check.target, usualTimes.get(check.target), now);
      look.nextAt = now + Math.max(pauseMs, now < look.fastUntil ? paceMs.fast : paceMs.slow) - tickMs / 2;
      looks.set(check, look);
    }
    if (looks.size === 0) lag.expect(undefined, now);
    cancelTick = looks.size === 0 ? undefined : scheduleTick(now);
  }

  function scheduleTick(now: number): () => void {
    lag.expect(nextTickAt(now), now);
    return clock.schedule(nextTickAt(now), tick);
  }

  function start(check: SharedCheck, now: number): boolean {
    const watched = watchedBy(state, check);
    if (watched.length === 0 || !limits.allows(check.target, usualTimes.get(check.target), watched, now)) return false;
    credit -= watched.length;
    suspected.started(check, now);
    const abort = running.add();
    open.set(check.endpoint, abort);
    const either = withPlainRequests(
      checks,
      (_target, named) => isRateLimited(named) && limits.limited(check.target, watched, clock.now()),
    );
    void runCheck(either, patientTargetOf(countedSharedCheck(state, check)), abort.signal).then((measured) => {
      open.delete(check.endpoint);
      running.remove(abort);
      if (!isStopped && !measured.isStalled && !ranWithoutResources(measured, check.target)) record(check, measured);
      repeatAt(check);
      running.reportIfIdle();
    });
    return true;
  }

  /** A repetition that waited for the next tick could pass a limit. */
  function repeatAt({ endpoint }: SharedCheck): void {
    const check = suspected.repetitionAt(endpoint);
    if (check === undefined || isStopped || open.has(endpoint) || open.size >= openMax || engine.logError !== undefined) return;
    if (start(check, clock.now())) limits.started(check.target, usualTimes.get(check.target), clock.now());
  }

  function record(check: SharedCheck, measured: Measured): void {
    const late = measured.ok && measured.totalUs > 1_000 * check.target.timeoutMs;
    const results = watchedBy(state, check).map(({ service, address, port }) => ({ service, address, port, ...resultOf(measured) }));
    const [first] = results;
    if (first === undefined || isOwnDelay(usualTimes, lag, check.target, measured, clock.now())) return;
    if (isRateLimited(first)) return void limits.limited(check.target, results, clock.now());
    const usualUs = usualTimes.get(check.target) ?? recordOf(state, first)?.usualUs ?? null;
    const isBad = !measured.ok || late || usualTimes.isSlow(check.target, measured.totalUs);
    for (const result of results) react(result, isBad, false);
    const events = results.map((data): NewEventOf<'look.recorded'> => ({ type: 'look.recorded', data: { ...data, late, usualUs } }));
    const observe = (): void => engine.observe(...(events as [NewEventOf<'look.recorded'>]));
    const seen = { result: first, isBad, isLook: true, usualUs, mayWait: true, recordLater: observe };
    if ((!first.ok && isDead(state, first)) || suspected.weigh(check, seen, clock.now())) observe();
  }

  return {
    notice(results, check) {
      if (state.configuration?.configuration.overwatch.validation.outlier_detection !== true) return true;
      const [first] = results;
      const { target } = check;
      if (isRateLimited(first)) return !limits.limited(target, results, clock.now());
      if (isOwnDelay(usualTimes, lag, target, first, clock.now()) && results.every((result) => onlyConfirms(state, result))) return false;
      const isBad =
        !first.ok || usualTimes.add(target, usualTimes.withHandshake(target, first), clock.now(), () => recordOf(state, first)?.usualUs);
      if (isBad || state.serverRecords.size > 0) for (const result of results) react(result, isBad, true);
      const mayWait = isBad && results.every((result) => changesNoStatus(state, result));
      const seen = { result: first, isBad, isLook: false, mayWait, recordLater: () => recordLater(results, check) };
      const counts = suspected.weigh(check, seen, clock.now());
      if (isBad) repeatAt(check);
      return counts;
    },
    isLookingAt: (check) => looks.has(check),
    mayRetry: suspected.mayRetry,
    listener({ cause }) {
      for (const { target } of acceptedBy(cause, targets).flatMap((each) => checkOf(each) ?? [])) usualTimes.forget(target);
    },
    stop() {
      isStopped = true;
      cancelTick?.();
      for (const abort of open.values()) abort.abort('the node stops');
      return new Promise((resolve) => running.whenIdle(resolve));
    },
  };
}

const nextTickAt = (now: number): number => (Math.floor(now / tickMs) + 1) * tickMs;

/** Whether a check that has just passed is slow only by the time for which this process did not run. */
function isOwnDelay(usualTimes: UsualTimes, lag: OwnLag, target: CheckTarget, { ok, totalUs }: CheckResult, now: number): boolean {
  return ok && usualTimes.isSlow(target, totalUs) && !usualTimes.isSlow(target, totalUs - 1_000 * lag.within(totalUs / 1_000, now));
}

/** Whether a success would change nothing but the evidence of a server under observation. */
function onlyConfirms(state: State, server: ServerKey): boolean {
  const health = healthOf(state.health, server.service, server.address, server.port);
  return health?.status === 'healthy' && health.last.ok && (recordOf(state, server)?.results.length ?? 0) > 0;
}

/** Whether a bad result can wait. With a threshold above 1, the failure that ends a doubt is needed for the removal anyway. */
function changesNoStatus(state: State, result: ServerCheckResult): boolean {
  if (result.ok) return onlyConfirms(state, result);
  const server = serverOf(state.registry, result.service, result.address, result.port);
  return server === undefined || thresholdsOf(state.configuration, server).failure > 1;
}

/** The servers that a person accepts as they are now. */
function acceptedBy(cause: Parameters<Listener>[0]['cause'], targets: CloserLooksParts['targets']): readonly ScheduledCheck[] {
  if (!('event' in cause) || cause.event.type !== 'override.set' || cause.event.data.action !== 'up') return [];
  const { service, address } = cause.event.data;
  return (byService(targets()).get(service) ?? []).filter((each) => each.address === address);
}

/** A server that restarts during an overload passes no scheduled check, and would leave all clients to its overloaded siblings. */
function mayHaveReturnedLate(state: State, targets: readonly ScheduledCheck[], result: ServerCheckResult): boolean {
  if (!timedOutConnected(result) || !isDead(state, result) || !isWatched(state, result)) return false;
  return siblingsOf(state, targets, result).every(({ service, address }) => isKept(state, service, address));
}

function watchedBy(state: State, { backends }: SharedCheck): readonly ScheduledCheck[] {
  return backends.map(({ target }) => target).filter((server) => isWatched(state, server));
}

const isDead = (state: State, server: ServerKey): boolean => (recordOf(state, server)?.failedRun ?? 0) >= deadAfterFailures;

function isWatched(state: State, { service, address, port }: ServerKey): boolean {
  const server = detectsOutliers(state.configuration, service) ? serverOf(state.registry, service, address, port) : undefined;
  return server !== undefined && isMeasured(state, server);
}

/** So many servers are examined in a search for siblings. */
const searchedMax = 32;
const placesIn = memoize((servers: readonly ScheduledCheck[]) => new Map(servers.map(({ address }, place) => [address, place])));

/** The next living servers of the name. An ill sibling starts looks at its own siblings, so a common cause is soon seen everywhere. */
function siblingsOf(state: State, targets: readonly ScheduledCheck[], { service, address }: ServerKey): readonly ServerKey[] {
  const all = byService(targets).get(service) ?? [];
  const place = placesIn(all).get(address) ?? 0;
  const found: ServerKey[] = [];
  for (let step = 1; step < Math.min(all.length, searchedMax) && found.length < siblingsMax; step += 1) {
    const other = all[(place + step) % all.length] as ScheduledCheck;
    const isPeer = other.address !== address && familyOf(other.address) === familyOf(address);
    if (isPeer && !isDead(state, other) && isWatched(state, other)) found.push(other);
  }
  return found;
}
