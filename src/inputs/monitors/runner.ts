/**
 * Runs the checks of monitors at their scheduled times, while this node has the lease. Every scheduled time in its term leads to exactly
 * one event:
 *
 *     the check                                        event
 *     starts in time, and ends                         monitor.checked
 *     would start too late, or the node was stopped    monitor.missed, with all times that passed meanwhile
 *     lacks a secret                                   monitor.missed
 *     fails because of this machine                    monitor.missed
 *     is cancelled, as its monitor changed             monitor.missed
 *
 * Further checks run between the scheduled ones, if they cannot delay the next (`extra-checks.ts`).
 *
 * A successful check above a critical limit is recorded as failed, so that status, log output, metrics and database agree.
 *
 * The last time with an event is part of the state, so a restarted node continues behind it: nothing runs twice.
 */
import type { NewEventOf } from '../../events/event.ts';
import type { Clock } from '../../platform/clock.ts';
import { evaluate } from '../../projections/monitors/monitors.ts';
import type { FullResult } from '../health/check.ts';
import type { Checks } from '../health/checks/check-kinds.ts';
import { isWithoutResources } from '../health/failure-reasons.ts';
import { createSlots, type Lane, otherShare, type Ticket } from '../health/scheduling/concurrency.ts';
import { createControllers, createDispatcher } from '../health/scheduling/dispatcher.ts';
import { createLateness, type Delay, lateMsMin } from '../health/scheduling/lateness.ts';
import { createAgenda } from '../health/scheduling/schedule.ts';
import { createExtraChecks, type ExtraTimes, extraTime, type TimedMonitor } from './extra-checks.ts';

export interface ScheduledMonitor extends TimedMonitor {
  readonly id: string;
  /** The last scheduled time with an event, or that of the definition. */
  readonly doneUntil: number;
  /** Whether the last check succeeded: those that fail may wait long, and must not delay the others. */
  readonly passes: boolean;
}

/** The part of a lease's term that matters here. */
export interface RunnerTerm {
  readonly token: number;
  readonly beganAt: number;
  /** Until this time, another node may have run the checks. Default: never. */
  readonly othersUntil?: number;
}

export interface RunnerOptions {
  readonly clock: Clock;
  readonly checks: Checks;
  /** Maximum number of concurrent checks; at least 2. */
  readonly maxConcurrent: number;
  readonly record: (event: NewEventOf<'monitor.checked' | 'monitor.missed'>) => void;
  /** Called at the start of each check, with its delay. */
  readonly started?: (lateMs: number) => void;
}

export interface Runner {
  /** Replaces the list. Monitors that are the same object as before keep their schedule. */
  setMonitors(monitors: readonly ScheduledMonitor[]): void;
  /** Runs the checks from the beginning of the term on. Undefined: another node does; checks that have started still count. */
  setTerm(term: RunnerTerm | undefined): void;
  /** Why checks are late or missed; empty: they are not. */
  readonly delays: () => readonly Delay[];
  /** Runs no further check, and resolves when the last one has ended. Those that take long are cancelled. */
  stop(): Promise<void>;
}

interface Job extends ExtraTimes {
  readonly monitor: ScheduledMonitor;
  lane: Lane;
  running: AbortController | undefined;
}

/** A check may start so much later than scheduled, but at most half an interval. */
export const lateMsMax = 10_000;
/** Time for running checks to end when the node stops. */
const stopMs = 3_000;

const reasons = {
  late: 'the node was stopped or busy',
  busy: 'too many checks were running; see monitor.max_concurrent',
  changed: 'the monitor changed during the check',
  stopped: 'the node stopped during the check',
  secret: 'this machine lacks a secret of the monitor: it is loaded when the database is reachable',
  stalled: 'the process stalled during the check',
} as const;

export function createRunner({ clock, checks, maxConcurrent, record, started = () => {} }: RunnerOptions): Runner {
  const jobs = new Map<string, Job>();
  const agenda = createAgenda<Job>();
  // Each monitor is an endpoint of its own: it runs one check at a time.
  const slots = createSlots<Job>(maxConcurrent, ({ monitor }) => monitor.id, otherShare.monitors);
  const runQueued = createDispatcher({ clock, agenda, slots, due: queue, start: run });
  const lateness = createLateness(clock, slots, ({ monitor }) => monitor.id);
  const controllers = createControllers();
  const extras = createExtraChecks(clock);
  let term: RunnerTerm | undefined;
  let running = 0;
  let stopping: Promise<void> | undefined;
  let onIdle = () => {};

  function miss({ monitor }: Job, from: number, to: number, count: number, reason: string): void {
    record({ type: 'monitor.missed', data: { monitor: monitor.id, from, to, checks: count, reason } });
  }

  /** Records the scheduled times for which it is too late, and returns the next one. */
  function nextTime(job: Job, reason: string): number | undefined {
    const { schedule, intervalMs } = job.monitor;
    const missed = schedule.between(job.doneUntil, clock.now() - Math.min(lateMsMax, intervalMs / 2));
    if (missed !== undefined) {
      miss(job, missed.first, missed.last, missed.count, reason);
      job.doneUntil = missed.last;
      extras.afterDelay(job);
    }
    const next = schedule.next(job.doneUntil);
    return extraTime(job, next ?? Infinity, clock.now()) ?? next;
  }

  function plan(job: Job): void {
    const at = nextTime(job, reasons.late);
    if (at !== undefined) agenda.put(job, Math.max(at, clock.now()));
  }

  function queue(job: Job, dueAt: number): void {
    const { doneUntil } = job;
    const at = nextTime(job, reasons.late);
    if (job.doneUntil > doneUntil) lateness.lost(job, 'busy', clock.now() - dueAt);
    if (at !== undefined && at > dueAt) agenda.put(job, at);
    else if (at !== undefined) slots.wait({ item: job, lane: job.lane, dueAt, isUrgent: false });
  }

  async function run(ticket: Ticket<Job>): Promise<void> {
    const job = ticket.item;
    const { id, settings, schedule, target, intervalMs } = job.monitor;
    const scheduledAt = nextTime(job, reasons.busy);
    const startedAt = clock.now();
    lateness.started(ticket, startedAt, Math.min(lateMsMin, intervalMs / 2));
    if (term === undefined || scheduledAt === undefined || scheduledAt > startedAt) {
      slots.free(ticket, 'normal');
      if (scheduledAt !== undefined) agenda.put(job, scheduledAt);
      return;
    }
    const isExtra = scheduledAt === job.retryAt || scheduledAt === job.dateAt;
    job.doneUntil = scheduledAt;
    if (target === undefined) {
      slots.free(ticket, 'normal');
      miss(job, scheduledAt, scheduledAt, 1, reasons.secret);
      extras.afterFault(job);
      plan(job);
      return;
    }
    const { token } = term;
    const abort = controllers.take();
    job.running = abort;
    running += 1;
    started(startedAt - scheduledAt);
    const leftMs = isExtra ? Math.ceil((schedule.next(startedAt) ?? Infinity) - startedAt) : Infinity;
    const limited = leftMs < target.timeoutMs ? { ...target, timeoutMs: leftMs } : target;
    const { isStalled = false, ...measured } = await checks[target.type](limited, abort.signal);
    const result = { scheduledAt, startedAt, token, ...measured };
    const { error } = evaluate(settings, result);
    running -= 1;
    job.running = undefined;
    job.lane = error === null ? 'passing' : 'other';
    slots.free(ticket, 'normal');
    const reason = missedReason(abort.signal, isStalled, measured);
    if (reason === undefined) extras.afterResult(job, error === null, result);
    else extras.afterFault(job);
    if (reason !== undefined && !abort.signal.aborted) lateness.lost(job, isStalled ? 'busy' : 'resources', intervalMs);
    controllers.free(abort);
    if (reason === undefined) record({ type: 'monitor.checked', data: { monitor: id, ...result, ok: error === null, error } });
    else miss(job, scheduledAt, scheduledAt, 1, reason);
    if (term !== undefined && jobs.get(id) === job) plan(job);
    runQueued();
    if (running === 0) onIdle();
  }

  /** All scheduled checks; running ones continue. */
  function cancelScheduled(job: Job): void {
    agenda.drop(job);
    slots.leave(job);
  }

  return {
    setMonitors(monitors) {
      if (stopping !== undefined) return;
      const listed = new Map(monitors.map((monitor) => [monitor.id, monitor]));
      for (const [id, job] of jobs) {
        if (listed.get(id) === job.monitor) continue;
        cancelScheduled(job);
        job.running?.abort(reasons.changed);
        jobs.delete(id);
      }
      for (const monitor of monitors) {
        if (jobs.has(monitor.id)) continue;
        const doneUntil = Math.max(monitor.doneUntil, (term?.beganAt ?? 0) - 1);
        const job: Job = { monitor, doneUntil, lane: monitor.passes ? 'passing' : 'other', retryAt: 0, dateAt: 0, running: undefined };
        jobs.set(monitor.id, job);
        if (term === undefined) continue;
        extras.begin(job, term.othersUntil);
        plan(job);
      }
      runQueued();
    },
    setTerm(next) {
      if (stopping !== undefined || next?.token === term?.token) return;
      term = next;
      for (const job of jobs.values()) {
        cancelScheduled(job);
        if (next === undefined) continue;
        job.doneUntil = Math.max(job.doneUntil, next.beganAt - 1);
        if (job.running !== undefined) continue;
        extras.begin(job, next.othersUntil);
        plan(job);
      }
      runQueued();
    },
    delays: lateness.delays,
    stop() {
      stopping ??= new Promise((resolve) => {
        for (const job of jobs.values()) cancelScheduled(job);
        term = undefined;
        runQueued();
        const cancel = clock.schedule(clock.now() + stopMs, () => {
          for (const { running: check } of jobs.values()) check?.abort(reasons.stopped);
        });
        onIdle = () => {
          cancel();
          resolve();
        };
        if (running === 0) onIdle();
      });
      return stopping;
    },
  };
}

/** Why a result has no information about the monitored server; undefined: it has. */
function missedReason(
  signal: AbortSignal,
  isStalled: boolean,
  { ok, error, address }: Pick<FullResult, 'ok' | 'error' | 'address'>,
): string | undefined {
  if (signal.aborted) return String(signal.reason);
  if (ok) return undefined;
  if (isStalled) return reasons.stalled;
  return error !== null && isWithoutResources(error, address ?? undefined) ? error : undefined;
}
