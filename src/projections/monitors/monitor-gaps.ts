/**
 * Whether the results of a monitor still describe the present. In a gap, its status is unknown:
 *
 *     since the newest result or attempt                                  gap
 *     a scheduled time has passed by more than 5 min and the timeout      overdue
 *     `failure_threshold` checks could not run because of this machine    blocked
 *     one could not, and there is no result, or it is overdue             blocked
 *     otherwise                                                           none
 *
 * A push monitor is never overdue: a missing call is a failed result.
 */

import { formatTime } from '../../base/format-time.ts';
import { createMemo } from '../../base/memoize.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { DataOf } from '../../events/event.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { isPush } from '../../events/settings/push-monitor.ts';
import { intervalMsOf, scheduleOf } from './schedule.ts';

/** After a longer interruption, the results of this node say nothing about the present. */
export const interruptionMsMax = 300_000;

/** The checks since the newest result that could not run because of this machine. */
export interface NotRun {
  readonly checks: number;
  /** Scheduled time and reason of the newest one. */
  readonly at: number;
  readonly reason: string;
}

export interface Gap {
  readonly kind: 'overdue' | 'blocked';
  readonly since: number;
  readonly reason: string;
}

/** The reasons of missed checks that are local faults begin with these words; the others are delays. */
const local = 'this machine ';

export function countNotRun(before: NotRun | null, { to, checks, reason }: DataOf<'monitor.missed'>): NotRun | null {
  return reason.startsWith(local) ? { checks: (before?.checks ?? 0) + checks, at: to, reason } : before;
}

/** Implements the truth table above. `checkedAt`: the scheduled time of the newest result; undefined: there is none. */
export function gapAt(settings: MonitorSettings, checkedAt: number | undefined, notRun: NotRun | null, now: number): Gap | undefined {
  const since = overdueSince(settings, notRun?.at ?? checkedAt, now);
  if (since !== undefined && checkedAt !== undefined) return overdue(since, checkedAt);
  if (since !== undefined || notRun === null) return undefined;
  const isBlocked =
    checkedAt === undefined || notRun.checks >= settings.failure_threshold || overdueSince(settings, checkedAt, now) !== undefined;
  return isBlocked ? { kind: 'blocked', since: notRun.at, reason: `checks cannot run: ${notRun.reason}` } : undefined;
}

/** The gap without a result since `checkedAt`, if it is too long also without the time before `countedFrom`. */
export function overdueGap(settings: MonitorSettings, checkedAt: number, countedFrom: number, now: number): Gap | undefined {
  const since = overdueSince(settings, Math.max(checkedAt, countedFrom), now);
  return since === undefined ? undefined : overdue(since, checkedAt);
}

function overdue(since: number, checkedAt: number): Gap {
  return { kind: 'overdue', since, reason: `checks are overdue: this node has no result since ${formatTime(checkedAt)}` };
}

/** The scheduled time after `time`, for the newest `time` of each monitor: a cron expression takes long to compute. */
const expected = createMemo<MonitorSettings, { readonly time: number; readonly next: number }>();

function overdueSince(settings: MonitorSettings, time: number | undefined, now: number): number | undefined {
  if (time === undefined || now - time <= interruptionMsMax || isPush(settings)) return undefined;
  let known = expected.get(settings);
  if (known?.time !== time) known = expected.keep(settings, { time, next: scheduleOf(settings).next(time) ?? Infinity });
  const since = known.next + interruptionMsMax + Math.min(durationMs(settings.timeout), intervalMsOf(settings));
  return now > since ? since : undefined;
}
