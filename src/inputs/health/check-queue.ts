/** Decides when each check of servers is due: the first time, at its interval, and earlier for a retry or a recheck of its region. */

import type { Clock } from '../../platform/clock.ts';
import { type Slots, type Ticket, windowMin } from './scheduling/concurrency.ts';
import { createDispatcher } from './scheduling/dispatcher.ts';
import { lateMsMin } from './scheduling/lateness.ts';
import { nextInPhase, phaseShareOf, tickAt } from './scheduling/phase.ts';
import {
  addRegionResult,
  addResult,
  awaitsReturn,
  type CheckHistory,
  joinRecheck,
  newHistory,
  type RegionFailures,
  returnRetryMsMin,
} from './scheduling/retries-and-rechecks.ts';
import { createAgenda } from './scheduling/schedule.ts';
import type { Backend, ScheduledCheck, SharedCheck } from './shared-checks.ts';

export interface CheckQueue {
  /** Queues the check for a slot. */
  add(check: SharedCheck): void;
  /** Starts the first checks: a few per endpoint at once, the others in sequence. The phases spread later checks over the interval. */
  addNew(checks: readonly SharedCheck[]): void;
  /** Schedules the run after the one from `startedAt` to `endedAt`. `ok`: undefined if its result does not count. */
  addNext(check: SharedCheck, ok: boolean | undefined, startedAt: number, endedAt: number): void;
  remove(check: SharedCheck): void;
  /** Starts the checks that are due and have a slot. Call it after each change. */
  dispatch(): void;
}

export interface CheckQueueOptions {
  readonly clock: Clock;
  readonly slots: Slots<SharedCheck>;
  readonly backends: ReadonlyMap<string, Backend>;
  /** Whether the check runs before scheduled ones. */
  readonly isUrgent: (check: SharedCheck) => boolean;
  /** The status of a backend before its first result. */
  readonly statusOf: ((target: ScheduledCheck) => CheckHistory['status'] | undefined) | undefined;
  /** Whether the first check of a backend may wait for up to an interval. */
  readonly canWait: ((target: ScheduledCheck) => boolean) | undefined;
  readonly start: (ticket: Ticket<SharedCheck>) => void;
}

/** Maximum delay between new checks of one endpoint that cannot wait, for any interval. */
const spreadMsMax = 50;

export function createCheckQueue({ clock, slots, backends, isUrgent, statusOf, canWait, start }: CheckQueueOptions): CheckQueue {
  const agenda = createAgenda<SharedCheck>();
  const regions: RegionFailures = new Map();
  /** The checks whose last run had to wait for its slot. */
  const late = new WeakSet<SharedCheck>();

  function queue(check: SharedCheck, dueAt: number = clock.now()): void {
    agenda.drop(check);
    slots.wait({ item: check, lane: check.lane, dueAt, isUrgent: isUrgent(check) });
  }

  /** Queues the recheck that follows a result, if any, and returns the time of this check's next run. */
  function moveChecks(check: SharedCheck, ok: boolean, startedAt: number, scheduledAt: number): number {
    const { target } = check.backends[0] as Backend;
    const { retries, address, intervalMs } = target;
    if (retries === undefined) return scheduledAt;
    const now = clock.now();
    check.history ??= newHistory(statusOf?.(target));
    if (addRegionResult(regions, retries, { ok, address, intervalMs, history: check.history }, now)) recheck(retries.region, now);
    const { intervalMs: retryMs = Infinity, thresholds } = retries;
    if (addResult(check.history, ok, now, thresholds)) return Math.min(scheduledAt, startedAt + retryMs);
    // The removed servers of a dead host must not delay the first failures of its other names.
    if (late.has(check) || !awaitsReturn(check.history, intervalMs, thresholds, now)) return scheduledAt;
    const retryAt = Math.max(now, startedAt + Math.max(retryMs, returnRetryMsMin));
    // A retry that hangs as long as this check would delay the scheduled one, which ends a brief failure.
    return retryAt + (now - startedAt) <= scheduledAt ? retryAt : scheduledAt;
  }

  function startRun(ticket: Ticket<SharedCheck>): void {
    if (clock.now() - ticket.dueAt > lateMsMin) late.add(ticket.item);
    else late.delete(ticket.item);
    start(ticket);
  }

  function recheck(region: string, now: number): void {
    for (const { target, check } of backends.values()) {
      if (target.retries?.region === region && agenda.has(check) && joinRecheck(check.history, check.intervalMs, now)) queue(check, now);
    }
  }

  function addNew(checks: readonly SharedCheck[]): void {
    const now = clock.now();
    let immediate = 0;
    for (const checksOfOne of byEndpoint(checks)) {
      const share = phaseShareOf(immediate);
      immediate += Math.min(windowMin, checksOfOne.length);
      for (const [index, check] of checksOfOne.entries()) {
        const { intervalMs } = check;
        const gaps = Math.max(0, index - windowMin + 1);
        const gapMs = intervalMs / checksOfOne.length;
        check.phaseAt = tickAt(now + share * intervalMs + gaps * gapMs, intervalMs);
        if (gaps === 0 || isUrgent(check)) queue(check, now);
        else {
          slots.leave(check);
          const isHurried = !check.backends.every(({ target }) => canWait?.(target));
          agenda.put(check, tickAt(now + gaps * (isHurried ? Math.min(gapMs, spreadMsMax) : gapMs), intervalMs));
        }
      }
    }
  }

  return {
    add: queue,
    addNew,
    addNext(check, ok, startedAt, endedAt) {
      const scheduledAt = nextInPhase(startedAt, check.phaseAt, check.intervalMs);
      const nextAt = ok === undefined ? scheduledAt : moveChecks(check, ok, startedAt, scheduledAt);
      if (isUrgent(check)) queue(check);
      // A time that passed while the check was running is not late.
      else agenda.put(check, Math.max(endedAt, nextAt));
    },
    remove(check) {
      agenda.drop(check);
      slots.leave(check);
    },
    dispatch: createDispatcher({ clock, agenda, slots, due: queue, start: startRun }),
  };
}

function byEndpoint(checks: readonly SharedCheck[]): Iterable<readonly SharedCheck[]> {
  return Map.groupBy(checks, ({ endpoint }) => endpoint).values();
}
