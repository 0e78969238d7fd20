/** Starts the check of each monitor when it is due and has a slot, and records the events of the table in `runner.ts`. */
import type { NewEventOf } from '../../events/event.ts';
import type { Clock } from '../../platform/clock.ts';
import { evaluate } from '../../projections/monitors/monitors.ts';
import type { Check, CheckTarget, FullResult } from '../health/check.ts';
import { isWithoutResources } from '../health/failure-reasons.ts';
import { createSlots, type Lane, otherShare, type Ticket } from '../health/scheduling/concurrency.ts';
import { createDispatcher } from '../health/scheduling/dispatcher.ts';
import { createLateness, type Delay, lateMsMin } from '../health/scheduling/lateness.ts';
import { createRunningChecks } from '../health/scheduling/running-checks.ts';
import { createAgenda } from '../health/scheduling/schedule.ts';
import { createExtraChecks, type ExtraChecks, type ExtraTimes, extraTime, type TimedMonitor } from './extra-checks.ts';

export interface ScheduledMonitor extends TimedMonitor {
  readonly id: string;
  /** The last scheduled time with an event, or that of the definition. */
  readonly doneUntil: number;
  /** Whether the last check succeeded: those that fail may wait long, and must not delay the others. */
  readonly passes: boolean;
}

export interface RunnerOptions {
  readonly clock: Clock;
  readonly checks: Check;
  /** Maximum number of concurrent checks; at least 2. */
  readonly maxConcurrent: number;
  readonly record: (event: NewEventOf<'monitor.checked' | 'monitor.missed'>) => void;
  /** Called at the start of each check, with its delay. */
  readonly started?: (lateMs: number) => void;
}

export interface MonitorJob extends ExtraTimes {
  readonly monitor: ScheduledMonitor;
  lane: Lane;
  running: AbortController | undefined;
}

/** What the scheduler reads from its runner. */
export interface Assignment {
  /** Of the current term; undefined: this node does not run the checks. */
  token(): number | undefined;
  /** False after its monitor was changed or removed. */
  isListed(job: MonitorJob): boolean;
}

export interface MonitorScheduler {
  /** Schedules the checks of the job. Until `othersUntil`, another node may have run them. */
  add(job: MonitorJob, othersUntil: number | undefined): void;
  /** Cancels its scheduled checks; a running one continues. */
  remove(job: MonitorJob): void;
  /** Starts the checks that are due and have a slot. Call it after each change. */
  dispatch(): void;
  readonly delays: () => readonly Delay[];
  /** Calls `callback` when no check runs. */
  readonly whenIdle: (callback: () => void) => void;
}

/** A check may start so much later than scheduled, but at most half an interval. */
export const lateMsMax = 10_000;

export const missedReasons = {
  late: 'the node was stopped or busy',
  busy: 'too many checks were running; see monitor.max_concurrent',
  changed: 'the monitor changed during the check',
  stopped: 'the node stopped during the check',
  secret: 'this machine lacks a secret of the monitor: it is loaded when the database is reachable',
  stalled: 'the process stalled during the check',
} as const;

export function createMonitorScheduler(options: RunnerOptions, assignment: Assignment): MonitorScheduler {
  const { clock, checks, maxConcurrent, record, started = () => {} } = options;
  const agenda = createAgenda<MonitorJob>();
  // Each monitor is an endpoint of its own: it runs one check at a time.
  const slots = createSlots<MonitorJob>(maxConcurrent, ({ monitor }) => monitor.id, otherShare.monitors);
  const dispatch = createDispatcher({ clock, agenda, slots, due: queue, start: run });
  const lateness = createLateness(clock, slots, ({ monitor }) => monitor.id);
  const running = createRunningChecks();
  const extras = createExtraChecks(clock);
  const { miss, nextTime } = createMissedChecks(options, extras);

  function plan(job: MonitorJob): void {
    const at = nextTime(job, missedReasons.late);
    if (at !== undefined) agenda.put(job, Math.max(at, clock.now()));
  }

  function queue(job: MonitorJob, dueAt: number): void {
    const { doneUntil } = job;
    const at = nextTime(job, missedReasons.late);
    if (job.doneUntil > doneUntil) lateness.lost(job, 'busy', clock.now() - dueAt);
    if (at !== undefined && at > dueAt) agenda.put(job, at);
    else if (at !== undefined) slots.wait({ item: job, lane: job.lane, dueAt, isUrgent: false });
  }

  async function run(ticket: Ticket<MonitorJob>): Promise<void> {
    const job = ticket.item;
    const { id, settings, target, intervalMs } = job.monitor;
    const scheduledAt = nextTime(job, missedReasons.busy);
    const startedAt = clock.now();
    lateness.started(ticket, startedAt, Math.min(lateMsMin, intervalMs / 2));
    const token = assignment.token();
    if (token === undefined || scheduledAt === undefined || scheduledAt > startedAt) {
      slots.free(ticket, 'normal');
      if (scheduledAt !== undefined) agenda.put(job, scheduledAt);
      return;
    }
    const isExtra = scheduledAt === job.retryAt || scheduledAt === job.dateAt;
    job.doneUntil = scheduledAt;
    if (target === undefined) {
      slots.free(ticket, 'normal');
      miss(job, scheduledAt, scheduledAt, 1, missedReasons.secret);
      extras.afterFault(job);
      plan(job);
      return;
    }
    const abort = running.add();
    job.running = abort;
    started(startedAt - scheduledAt);
    const limited = isExtra ? untilNextCheck(job, target, startedAt) : target;
    const { isStalled = false, ...measured } = await checks(limited, abort.signal);
    const result = { scheduledAt, startedAt, token, ...measured };
    const { error } = evaluate(settings, result);
    running.remove(abort);
    job.running = undefined;
    job.lane = error === null ? 'passing' : 'other';
    slots.free(ticket, 'normal');
    const reason = missedReason(abort.signal, isStalled, measured);
    if (reason === undefined) extras.afterResult(job, error === null, result);
    else extras.afterFault(job);
    if (reason !== undefined && !abort.signal.aborted) lateness.lost(job, isStalled ? 'busy' : 'resources', intervalMs);
    if (reason === undefined) record({ type: 'monitor.checked', data: { monitor: id, ...result, ok: error === null, error } });
    else miss(job, scheduledAt, scheduledAt, 1, reason);
    if (assignment.token() !== undefined && assignment.isListed(job)) plan(job);
    dispatch();
    running.reportIfIdle();
  }

  return {
    add(job, othersUntil) {
      extras.begin(job, othersUntil);
      plan(job);
    },
    remove(job) {
      agenda.drop(job);
      slots.leave(job);
    },
    dispatch,
    delays: lateness.delays,
    whenIdle: running.whenIdle,
  };
}

interface MissedChecks {
  /** Records `count` scheduled times without a result. */
  readonly miss: (job: MonitorJob, from: number, to: number, count: number, reason: string) => void;
  /** Records the scheduled times for which it is too late, and returns the next one. */
  readonly nextTime: (job: MonitorJob, reason: string) => number | undefined;
}

function createMissedChecks({ clock, record }: Pick<RunnerOptions, 'clock' | 'record'>, extras: ExtraChecks): MissedChecks {
  function miss({ monitor }: MonitorJob, from: number, to: number, count: number, reason: string): void {
    record({ type: 'monitor.missed', data: { monitor: monitor.id, from, to, checks: count, reason } });
  }

  function nextTime(job: MonitorJob, reason: string): number | undefined {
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

  return { miss, nextTime };
}

/** Shortens the timeout of an extra check, so that it ends before the next scheduled one. */
function untilNextCheck({ monitor }: MonitorJob, target: CheckTarget, now: number): CheckTarget {
  const leftMs = Math.ceil((monitor.schedule.next(now) ?? Infinity) - now);
  return leftMs < target.timeoutMs ? { ...target, timeoutMs: leftMs } : target;
}

/** Why a result has no information about the monitored server; undefined: it has. */
function missedReason(
  signal: AbortSignal,
  isStalled: boolean,
  { ok, error, address }: Pick<FullResult, 'ok' | 'error' | 'address'>,
): string | undefined {
  if (signal.aborted) return String(signal.reason);
  if (ok) return undefined;
  if (isStalled) return missedReasons.stalled;
  return error !== null && isWithoutResources(error, address ?? undefined) ? error : undefined;
}
