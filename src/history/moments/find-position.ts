/** Finds the position of a moment in a log. Timestamps never decrease (I2), so bisection finds it with a few reads. */
import { formatTime } from '../../base/format-time.ts';
import { deletedEvents, type EventLog, type TimeSpan } from '../../engine/log/log.ts';
import type { Moment } from './moment.ts';

type Log = Pick<EventLog, 'readTimes' | 'synced' | 'oldest'>;

/** The position of the first event at `time` or later; behind the end of the log if there is none. */
export async function firstPositionSince(log: Log, time: number): Promise<number> {
  let [low, high] = [log.oldest.position, log.synced.position + 1];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const group = await groupAt(log, middle);
    const index = group.findIndex(({ at }) => at >= time);
    const last = group.at(-1);
    if (last !== undefined && index === -1) low = last.last + 1;
    else if (index > 0) return Math.min(high, (group[index] as TimeSpan).position);
    else high = Math.max(low, group[0]?.position ?? middle);
  }
  return Math.min(low, high);
}

/** From the batch that contains the position on. */
async function groupAt(log: Pick<EventLog, 'readTimes'>, position: number): Promise<readonly TimeSpan[]> {
  for await (const group of log.readTimes(position)) return group;
  return [];
}

/** Rejects with `log-dropped` if the event at this position was deleted. */
export async function timeOf(log: Pick<EventLog, 'readTimes'>, moment: Moment): Promise<number> {
  return 'at' in moment ? moment.at : ((await groupAt(log, moment.position))[0]?.at ?? Number.POSITIVE_INFINITY);
}

/** The position of the first event at the moment or later. Rejects with `log-dropped` if earlier ones were deleted. */
export async function firstPositionAt(log: Log, moment: Moment): Promise<number> {
  if ('position' in moment) return moment.position;
  const { oldest } = log;
  if (oldest.position > 1 && moment.at < oldest.at) throw deletedEvents(formatTime(moment.at), oldest);
  return firstPositionSince(log, moment.at);
}

/** The position of the last event at the moment or earlier. */
export async function lastPositionAt(log: Log, moment: Moment): Promise<number> {
  const { position } = log.synced;
  return Math.min(position, 'position' in moment ? moment.position : (await firstPositionSince(log, moment.at + 1)) - 1);
}
