/**
 * The job of a push monitor, as the nodes share it, and its rules. All times are those of the system clock.
 *
 *     what happens                                       result
 *     the job reports its start                          -
 *     it reports its end                                 its outcome, with the time since the start
 *     `grace` passes after a start, without an end       failed
 *     `grace` passes after a due time, without an end    failed, and again for each further due time
 *
 * If calls may have been lost in that time, because no node could take them, the job has `grace` once more from the end of that outage.
 * The failure then names the outage.
 */
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { memoize } from '../../base/memoize.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { graceMsOf } from '../../events/settings/push-monitor.ts';
import { intervalMsOf, type Schedule, scheduleOf } from '../../projections/monitors/schedule.ts';

const result = z.object({ at: z.int(), error: z.string().max(200).nullable(), durationMs: z.int().nonnegative() });
export type JobResult = z.output<typeof result>;

export const job = z.object({
  /** The next run is due at the first time of the schedule after this one. */
  dueAfter: z.int(),
  /** The first start without an end or a failure: a job that starts again and again does not extend its time. */
  runningSince: z.int().nullable(),
  /** The newest start without an end. */
  startedAt: z.int().nullable(),
  /** Those that the active node has not recorded yet, oldest first. Their times are unique. */
  pending: z.array(result),
  last: result.nullable(),
  /** The one before `pending`. */
  recorded: result.optional(),
});
export type Job = z.output<typeof job>;

/** A time in which calls may have been lost. */
export const outage = z.object({ from: z.int(), to: z.int() });
export type Outage = z.output<typeof outage>;

/** A number is an exit code. */
export type Signal = 'start' | 'fail' | number;

const pendingMax = 100;
/** The clock of the job's host may be ahead by so much. */
const earlyMsMax = 5_000;

export const newJob = (now: number): Job => ({ dueAfter: now, runningSince: null, startedAt: null, pending: [], last: null });

export function afterCall(before: Job, settings: MonitorSettings, signal: Signal, now: number): Job {
  if (signal === 'start') return { ...before, runningSince: before.runningSince ?? now, startedAt: now };
  const error = errorOf(signal);
  const earlyMs = settings.cron === undefined ? 0 : Math.min(earlyMsMax, intervalMsOf(settings) / 10);
  const ended = { ...before, dueAfter: now + earlyMs, runningSince: null, startedAt: null };
  return withResult(ended, { at: now, error, durationMs: Math.max(0, now - (before.startedAt ?? now)) });
}

function errorOf(signal: Exclude<Signal, 'start'>): string | null {
  if (signal === 0) return null;
  return signal === 'fail' ? 'the job reported a failure' : `the job ended with exit code ${signal}`;
}

function withResult(before: Job, added: JobResult): Job {
  const last = { ...added, at: Math.max(added.at, (before.last?.at ?? 0) + 1) };
  return { ...before, pending: [...before.pending, last].slice(-pendingMax), last };
}

export interface Deadline {
  /** When `grace` ends. */
  readonly at: number;
  /** The same, after an outage. */
  readonly extendedTo: number;
  /** From the first to the last one that concerns this call. */
  readonly outage: Outage | undefined;
}

/** `outages`: oldest first. Only those that began before the end of `grace` count, so that repeated ones cannot hide a missed job. */
export function deadlineOf({ dueAfter, runningSince }: Job, settings: MonitorSettings, outages: readonly Outage[]): Deadline {
  const graceMs = graceMsOf(settings);
  const dueAt = (settings.cron === undefined ? dueAfter + intervalMsOf(settings) : cronOf(settings).next(dueAfter)) ?? Infinity;
  const at = Math.min(dueAt, runningSince ?? Infinity) + graceMs;
  const expectedFrom = runningSince ?? Math.max(dueAfter, dueAt - graceMs);
  const within = outages.filter(({ from, to }) => from <= at && to > expectedFrom);
  const outage = within[0] && { from: within[0].from, to: Math.max(...within.map(({ to }) => to)) };
  return { at, extendedTo: Math.max(at, (outage?.to ?? 0) + graceMs), outage };
}

/** The same job if its deadline has not passed. */
export function afterDeadline(before: Job, settings: MonitorSettings, outages: readonly Outage[], now: number): Job {
  const { at, extendedTo, outage } = deadlineOf(before, settings, outages);
  if (now < extendedTo) return before;
  const { dueAfter, runningSince, startedAt } = before;
  const missing =
    runningSince === null
      ? `no call by ${formatTime(at)}`
      : `the job started at ${formatTime(runningSince)} and did not end by ${formatTime(at)}`;
  const doubt = outage ? `; calls to a node that was unavailable until ${formatTime(outage.to)} may have been lost` : '';
  // The failure stands for these due times. A running job may still end, and has a duration then.
  const to = runningSince === null ? now - graceMsOf(settings) : now;
  const lastDue =
    settings.cron === undefined ? to - ((to - dueAfter) % intervalMsOf(settings)) : (cronOf(settings).between(dueAfter, to)?.last ?? 0);
  const failed = {
    ...before,
    dueAfter: Math.max(dueAfter, lastDue),
    runningSince: null,
    startedAt: runningSince === null ? null : startedAt,
  };
  return withResult(failed, { at: now, error: missing + doubt, durationMs: 0 });
}

/** Each takes a millisecond to create, and is needed every second. */
const cronOf = memoize((settings: MonitorSettings): Schedule => scheduleOf(settings));
