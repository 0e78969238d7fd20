/**
 * The scheduled times of monitors. They follow from the settings alone, so every node computes the same ones, before and after a restart.
 * With an interval, the id selects the phase: the checks of many monitors are spread evenly over the interval. With a cron expression,
 * clock changes are treated as croner does:
 *
 *     the expression names       in a gap (2:30 is skipped)         at a repeated hour
 *     one time, `30 2 * * *`     the first time after the gap       once
 *     several                    none                               at both
 */
import { createHash } from 'node:crypto';
import { Cron } from 'croner';
import { formatTime } from '../../base/format-time.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';

export interface Schedule {
  /** The first scheduled time after `time`; undefined: there is none. */
  next(time: number): number | undefined;
  /** The scheduled times after `after`, up to `to` and including it; undefined: there is none. */
  between(after: number, to: number): ScheduledTimes | undefined;
}

export interface ScheduledTimes {
  readonly first: number;
  readonly last: number;
  /** For a cron expression at most `countedMax`. */
  readonly count: number;
}

/** Scheduled times of a cron expression that are counted: each takes a tenth of a millisecond. */
export const countedMax = 1_000;

/** An extra check needs its timeout before the next scheduled one, but at most this: a timeout may be as long as the interval. */
export const extraCheckMsMax = 60_000;

const intervalDefault = '60s';

export type Timing = Pick<MonitorSettings, 'id' | 'interval' | 'cron' | 'time_zone'>;

/** The shortest time between two checks: for a cron expression, a minute or a second. */
export function intervalMsOf({ interval = intervalDefault, cron }: Timing): number {
  if (cron === undefined) return durationMs(interval);
  return cron.split(' ').length > 5 ? 1_000 : 60_000;
}

/** Throws if the cron expression or the time zone is invalid; see `cronProblem`. */
export function scheduleOf(timing: Timing): Schedule {
  return timing.cron === undefined ? intervalSchedule(timing.id, intervalMsOf(timing)) : cronSchedule(timing.cron, timing.time_zone);
}

/** Times at `phase`, `phase + interval`, ... since 1970. */
function intervalSchedule(id: string, intervalMs: number): Schedule {
  const phaseMs = createHash('sha256').update(id).digest().readUIntBE(0, 6) % intervalMs;
  const next = (time: number) => (Math.floor((time - phaseMs) / intervalMs) + 1) * intervalMs + phaseMs;
  return {
    next,
    between(after, to) {
      const first = next(after);
      if (first > to) return undefined;
      const last = next(to) - intervalMs;
      return { first, last, count: (last - first) / intervalMs + 1 };
    },
  };
}

export function cronSchedule(expression: string, timeZone = 'UTC'): Schedule {
  // Much faster than a named zone.
  const zone = timeZone === 'UTC' ? { utcOffset: 0 } : { timezone: timeZone };
  const cron = new Cron(expression, { ...zone, mode: '5-or-6-parts', paused: true });
  /** Many monitors share an expression, and ask for the same time. */
  let latest: { readonly time: number; readonly next: number | undefined } | undefined;
  const next = (time: number) => {
    if (latest?.time !== time) latest = { time, next: cron.nextRun(formatTime(time))?.getTime() };
    return latest.next;
  };
  return {
    next,
    between(after, to) {
      const first = next(after);
      if (first === undefined || first > to) return undefined;
      let count = 1;
      for (let time = next(first); time !== undefined && time <= to && count < countedMax; time = next(time)) count += 1;
      const [last] = cron.previousRuns(1, formatTime(to + 1));
      return { first, last: last?.getTime() ?? first, count };
    },
  };
}

export interface CronProblem {
  readonly field: 'cron' | 'time_zone';
  readonly message: string;
}

/** Why the expression names no time; undefined if it does. */
export function cronProblem(cron: string, timeZone?: string): CronProblem | undefined {
  try {
    return cronSchedule(cron, timeZone).next(0) === undefined ? { field: 'cron', message: 'this date does not exist' } : undefined;
  } catch (error) {
    const { message } = error as Error;
    if (/timezone/i.test(message)) return { field: 'time_zone', message: `there is no time zone ${timeZone}` };
    return { field: 'cron', message: `invalid cron expression: ${message.replace(/^Cron\w*: /, '')}` };
  }
}

/** Whether maintenance applies, and until when this answer is valid; null: forever. */
export interface Maintenance {
  readonly isActive: boolean;
  readonly until: number | null;
}

/**
 * Whether a maintenance window contains `time`. Never stored: it follows from the settings.
 *
 *     window              the answer is valid until
 *     contains the time   its end
 *     none does           the next beginning of any
 */
export function maintenanceAt({ maintenance }: Pick<MonitorSettings, 'maintenance'>, time: number): Maintenance {
  let endsAt = 0;
  let beginsAt = Number.POSITIVE_INFINITY;
  for (const { cron, time_zone: zone, duration } of maintenance) {
    const schedule = cronSchedule(cron, zone);
    // The first window that has not ended: it began after `time - duration`.
    const begins = schedule.next(time - durationMs(duration)) ?? Number.POSITIVE_INFINITY;
    if (begins <= time) endsAt = Math.max(endsAt, begins + durationMs(duration));
    else beginsAt = Math.min(beginsAt, begins);
  }
  if (endsAt > time) return { isActive: true, until: endsAt };
  return { isActive: false, until: Number.isFinite(beginsAt) ? beginsAt : null };
}
