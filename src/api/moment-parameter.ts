/** A moment as a query parameter: a time, a duration before now, or a position. */
import { formatTime } from '../base/format-time.ts';
import { timeOf } from '../history/moments/find-position.ts';
import { isReversed, type Moment, reversedPeriod } from '../history/moments/moment.ts';
import { type Edge, parseMoment, parseTime } from '../history/moments/parse-moment.ts';
import { ApiError } from './http/errors.ts';
import type { RouteContext } from './route-context.ts';

export interface PeriodOptions {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** The length of a period without `from`, which begins with the log at the earliest, unless it ends before the log. */
  readonly length: number;
}

/** Reads the first and last moment of a period; by default it ends now. Rejects a period that ends before it begins. */
export async function readPeriod(
  { from, to = 'now', length }: PeriodOptions,
  context: Pick<RouteContext, 'clock' | 'log'>,
): Promise<readonly [Moment, Moment]> {
  const last = readMoment(to, context, 'end');
  if (from !== undefined) return inOrder(readMoment(from, context), last);
  const end = await timeOf(context.log, last);
  const { oldest } = context.log;
  const earliest = end < oldest.at && oldest.position > 1 ? 0 : Math.min(end, oldest.at);
  return [{ at: Math.max(end - length, earliest) }, last];
}

/** Rejects a period that ends before it begins: an empty answer would look as if nothing had happened. */
export function inOrder(from: Moment, to: Moment): readonly [Moment, Moment] {
  if (isReversed(from, to)) throw new ApiError('request-invalid', reversedPeriod.message(from, to), reversedPeriod.remedy);
  return [from, to];
}

/** For a question to the log. While events wait for the disk, the stored ones would give a false result for a later time. */
export function readMoment(text: string, context: Pick<RouteContext, 'clock' | 'log'>, edge?: Edge): Moment {
  const moment = readMomentUpToNow(text, context, edge);
  const { bufferedBytes, synced } = context.log;
  if (bufferedBytes > 0 && 'at' in moment && moment.at > synced.at) {
    const message = `the history of this node ends at ${formatTime(synced.at)}, because later events wait for its disk`;
    throw new ApiError('log-unavailable', message, 'ask another overwatch, or request a moment or period up to that time');
  }
  return moment;
}

/** Rejects a moment after the newest one: nothing is known about it. */
export function readMomentUpToNow(text: string, { clock, log }: Pick<RouteContext, 'clock' | 'log'>, edge?: Edge): Moment {
  const now = clock.now();
  const last = log.synced.position;
  const moment = parseMoment(text, { at: now, position: last }, edge);
  if ('problem' in moment) throw invalidMoment(text, moment.problem);
  if ('at' in moment ? moment.at <= now : moment.position <= last) return moment;
  const newest = 'at' in moment ? `it is ${formatTime(now)}` : `the last position is ${last}`;
  throw new ApiError(
    'request-invalid',
    `${text} is in the future: ${newest}`,
    'request an earlier moment, or omit it for the current state',
  );
}

/** For routes that select by time only. It may be in the future. */
export function readTime(text: string, { clock }: Pick<RouteContext, 'clock'>, edge?: Edge): number {
  const time = parseTime(text, clock.now(), edge);
  if ('problem' in time) throw invalidMoment(text, time.problem);
  return time.at;
}

function invalidMoment(text: string, problem: string): ApiError {
  return new ApiError('request-invalid', `cannot read the moment ${text}: ${problem}`, 'correct the moment');
}
