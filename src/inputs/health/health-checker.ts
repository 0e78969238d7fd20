/**
 * Schedules and runs the health checks of all backends, each at its own interval, and returns the results. Backends with the
 * same endpoint and check settings share one check, and the result is recorded for each of them. A check is scheduled,
 * queued or running, and never runs twice at once. Projections evaluate the results; here a result only selects the lane of
 * the next check, and moves checks forward (`retries.ts`).
 *
 *     setChecks, due, checkNow ──> queued ──slot──> running ──result──> scheduled ──due──> queued ...
 *
 * A failure while the process was stalled (stopped, starved or busy) may not be the server's. It is discarded and the check is
 * repeated. After `discardedMax` discarded failures in a row the next failure counts, so that a slow host still gets results.
 * A failure because this machine lacks a resource, such as a file descriptor, never counts. The next check follows after the interval.
 */

import assert from 'node:assert/strict';
import type { Clock } from '../../platform/clock.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { type Check, type CheckResult, type CheckTarget, type Measured, resultOf } from './check.ts';
import { createCheckQueue } from './check-queue.ts';
import { createCheckRequests } from './check-requests.ts';
import { ranWithoutResources, runCheck } from './checks/combined-check.ts';
import { isWithoutIcmp } from './failure-reasons.ts';
import { createSlots, type Outcome, type Ticket } from './scheduling/concurrency.ts';
import type { DiscardCause } from './scheduling/discarded-results.ts';
import { createLateness, type Delay, lateMsMin } from './scheduling/lateness.ts';
import type { CheckHistory } from './scheduling/retries-and-rechecks.ts';
import { createRunningChecks } from './scheduling/running-checks.ts';
import { type Backend, createSharedChecks, type ScheduledCheck, type ServerCheckResult, type SharedCheck } from './shared-checks.ts';

export interface HealthCheckerOptions {
  readonly clock: Clock;
  readonly checks: Check;
  /** Maximum number of concurrent checks; at least 2. */
  readonly maxConcurrent: number;
  /** Called once per check, with the result for each backend that shares it at that time. Removed or changed backends are left out. */
  readonly record: (validations: readonly [ServerCheckResult, ...ServerCheckResult[]], target: CheckTarget, check: SharedCheck) => void;
  /** Runs a check. Default: its target, with `checks`. */
  readonly run?: (check: SharedCheck, signal: AbortSignal) => Promise<Measured>;
  /** False: this result moves no check forward. Default: true. */
  readonly mayRetry?: (check: SharedCheck) => boolean;
  /** Called before each check. `isRequested`: a caller of `checkNow` waits for it. */
  readonly starting?: (check: SharedCheck, isRequested: boolean) => void;
  /** Called after `record` for a check with parts. */
  readonly recordParts?: (targets: readonly ScheduledCheck[], measured: Measured) => void;
  /** The status of a backend before its first result, which decides whether a retry follows that. Default: unknown. */
  readonly statusOf?: (target: ScheduledCheck) => CheckHistory['status'] | undefined;
  /** Whether the first check of a backend may wait for its turn in the interval, instead of following the others at once. Default: no. */
  readonly canWait?: (target: ScheduledCheck) => boolean;
  /** Called for each discarded result. */
  readonly discarded?: (cause: DiscardCause) => void;
  /** Called instead of `record` if this machine lacks a resource or a permission. */
  readonly unrecorded?: (validations: readonly ServerCheckResult[]) => void;
}

export interface HealthChecker {
  /**
   * Replaces the list of checks. Unchanged checks keep their schedule. New and changed checks run when a slot is free, in the
   * order of the list. All others are cancelled. Of many new checks for one endpoint only the first run at once; the others are
   * spread over the interval. If a backend is listed twice, the last entry applies.
   */
  setChecks(targets: readonly ScheduledCheck[]): void;
  /** One target for each check that runs: backends with the same endpoint and settings share one. */
  distinctChecks(): readonly ScheduledCheck[];
  /**
   * Runs checks immediately, before scheduled ones, and resolves with the results after they are recorded. A running check
   * started too early to count, so it is followed by another one. Backends that are removed meanwhile are left out. A failure
   * because this machine lacks a resource is returned without being recorded.
   */
  checkNow(filter?: (target: ScheduledCheck) => boolean): Promise<readonly ServerCheckResult[]>;
  /** Undefined: the backend is not checked. */
  checkOf(backend: Pick<ScheduledCheck, 'service' | 'address' | 'port'>): SharedCheck | undefined;
  backends(): Iterable<Backend>;
  /** Why checks are late; empty: they are not. */
  readonly delays: () => readonly Delay[];
  /** Cancels all checks and resolves when the last one has ended. No further result is recorded. */
  stop(): Promise<void>;
}

export const discardedMax = 2;
/** A check is slow if it takes more than a quarter of its timeout. */
const slowUsPerMs = 250;

export function createHealthChecker(options: HealthCheckerOptions): HealthChecker {
  const { clock, checks, maxConcurrent, record, recordParts, statusOf, canWait, discarded } = options;
  const requests = createCheckRequests();
  const shared = createSharedChecks({ clock, left, removed: requests.cancel });
  const slots = createSlots<SharedCheck>(maxConcurrent, ({ endpoint }) => endpoint);
  const queue = createCheckQueue({
    clock,
    slots,
    backends: shared.backends,
    isUrgent: requests.isRequested,
    statusOf,
    canWait,
    start: run,
  });
  const lateness = createLateness(clock, slots, ({ endpoint }) => endpoint);
  const running = createRunningChecks();
  let stopping: Promise<void> | undefined;

  async function run(ticket: Ticket<SharedCheck>): Promise<void> {
    const check = ticket.item;
    const { target } = check;
    assert(check.backends.length > 0 && check.running === undefined, 'a check has backends and runs once at a time');
    const abort = running.add();
    check.running = abort;
    options.starting?.(check, requests.isRequested(check));
    requests.started(check);
    const startedAt = clock.now();
    lateness.started(ticket, startedAt);
    const measured = await (options.run?.(check, abort.signal) ?? runCheck(checks, target, abort.signal));
    check.running = undefined;
    running.remove(abort);
    slots.free(ticket, slotOutcomeOf(measured, target));
    const { waitedMs = 0 } = measured;
    if (measured.hasThreadFailed) lateness.lost(check, 'thread', waitedMs);
    else if (waitedMs > 0) lateness.started(ticket, startedAt + waitedMs);
    if (abort.signal.aborted) begin(check);
    else finish(check, startedAt + waitedMs, measured);
    queue.dispatch();
    running.reportIfIdle();
  }

  /** Records or discards the result, and schedules the next check. */
  function finish(check: SharedCheck, startedAt: number, measured: Measured): void {
    const result = resultOf(measured);
    const { isStalled = false } = measured;
    const own = check.backends;
    const now = clock.now();
    if (isStalled && !result.ok && check.discarded < discardedMax) {
      check.discarded += 1;
      discarded?.('stalled');
      if (now - startedAt > lateMsMin) lateness.lost(check, 'busy', now - startedAt);
      for (const backend of own) requests.postpone(backend);
      slots.wait({ item: check, lane: check.lane, dueAt: now, isUrgent: true });
      return;
    }
    if (result.ok || !isStalled) check.discarded = 0;
    const isDiscarded = ranWithoutResources(measured, check.target);
    const withoutIcmp = isWithoutIcmp(result.error) ? result.error : undefined;
    if (isDiscarded) lateness.lost(check, 'resources', check.intervalMs, withoutIcmp);
    else check.lane = result.ok ? 'passing' : 'other';
    const validations = own.map(({ target: { service, address, port } }) => ({ service, address, port, ...result }));
    // Callers continue in a later microtask, after `record`.
    requests.answer(check, validations);
    queue.addNext(check, isDiscarded || options.mayRetry?.(check) === false ? undefined : result.ok, startedAt, now);
    if (isDiscarded) discarded?.(withoutIcmp === undefined ? 'withoutResources' : 'withoutIcmp');
    else record(validations as [ServerCheckResult, ...ServerCheckResult[]], check.target, check);
    if (!isDiscarded && measured.partErrors !== undefined)
      recordParts?.(
        own.map(({ target }) => target),
        measured,
      );
    if (isDiscarded) options.unrecorded?.(validations);
  }

  /** Called after a cancelled check has ended: backends that joined it meanwhile are new. */
  function begin(check: SharedCheck): void {
    check.lane = 'other';
    check.discarded = 0;
    check.history = undefined;
    if (check.backends.length > 0) queue.add(check);
    else shared.forget(check);
  }

  function left(backend: Backend): void {
    requests.postpone(backend);
    if (backend.check.backends.length === 0) queue.remove(backend.check);
  }

  function replace(targets: readonly ScheduledCheck[]): void {
    queue.addNew(shared.replace(targets).filter((check) => check.running === undefined && check.backends.length > 0));
    queue.dispatch();
  }

  return {
    setChecks(targets) {
      if (stopping === undefined) replace(targets);
    },
    distinctChecks: () =>
      Array.from(shared.backends.values())
        .filter((backend) => backend.check.backends[0] === backend)
        .map(({ target }) => target),
    async checkNow(filter = () => true) {
      const requested = [...shared.backends.values()].filter(({ target }) => filter(target));
      const answers = requested.map((backend) => {
        const answer = requests.add(backend);
        if (backend.check.running === undefined) queue.add(backend.check);
        return answer;
      });
      queue.dispatch();
      return (await Promise.all(answers)).filter((validation) => validation !== undefined);
    },
    checkOf: (backend) => shared.backends.get(backendKey(backend))?.check,
    backends: () => shared.backends.values(),
    delays: lateness.delays,
    stop() {
      stopping ??= new Promise((resolve) => {
        replace([]);
        running.whenIdle(resolve);
      });
      return stopping;
    },
  };
}

export function slotOutcomeOf({ ok, status, totalUs }: CheckResult, { timeoutMs }: CheckTarget): Outcome {
  if (totalUs <= timeoutMs * slowUsPerMs) return 'normal';
  if (ok) return 'slow';
  return status === null ? 'unanswered' : 'normal';
}
