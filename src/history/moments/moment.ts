/** A moment in a log: a time, or the position of an event. `parse-moment.ts` reads its spellings. */
import { formatTime } from '../../base/format-time.ts';

export type Moment = { readonly position: number } | { readonly at: number };

/** The newest moment of any log. */
export const newestMoment: Moment = { at: Number.MAX_SAFE_INTEGER };

/** Whether an event was recorded after the moment. */
export function isAfter(event: { readonly position: number; readonly at: number }, moment: Moment): boolean {
  return 'at' in moment ? event.at > moment.at : event.position > moment.position;
}

/** Whether a period ends before it begins. Only the log can compare a time with a position, so such a period may just be empty. */
export function isReversed(from: Moment, to: Moment): boolean {
  if ('at' in from) return 'at' in to && to.at < from.at;
  return 'position' in to && to.position < from.position;
}

/** For periods that end before they begin. */
export const reversedPeriod = {
  message: (from: Moment, to: Moment) => `the period ends before it begins: ${momentName(from)} to ${momentName(to)}`,
  remedy: 'exchange the two moments',
};

export function momentName(moment: Moment): string {
  return 'at' in moment ? formatTime(moment.at) : `position ${moment.position}`;
}
