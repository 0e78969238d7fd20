/**
 * A moment in a log: a time, or the position of an event.
 *
 *     1200                       after the event at position 1200
 *     now                        the newest state; of a recording: its end
 *     10m ago, -10m, 10m         before now
 *     2026-12-23T03:12:07.5Z     a time; without a zone, in UTC
 *     2026-12-23                 the beginning of that day, in UTC
 *     @1797995527                seconds since 1970
 *     03:12, 03:12:07.5Z         that time in UTC, within the 23 hours before now or the hour after it
 */
import { durationMs, durationPattern } from '../events/duration.ts';
import { formatTime } from '../events/format-time.ts';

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

const dayMs = 86_400_000;
/** A time of day shortly after now was rounded up. It does not mean yesterday. */
const roundedUpMsMax = 3_600_000;

/** Whether the moment is counted from the current time, such as `now`, `10m ago` and `03:12`. */
export function dependsOnNow(text: string): boolean {
  return !/^\s*(?:\d+|@.*|\d{4}-\d\d-.*)\s*$/.test(text);
}

/** `now`: milliseconds since 1970. Undefined: the text is no moment. */
export function parseMoment(text: string, now: number): Moment | undefined {
  const trimmed = text.trim();
  if (/^[1-9]\d{0,14}$/.test(trimmed)) return { position: Number(trimmed) };
  if (/^@\d{1,11}(\.\d{1,9})?$/.test(trimmed)) return { at: Math.round(Number(trimmed.slice(1)) * 1_000) };
  if (trimmed === 'now') return { at: now };
  const [, duration] = /^-?(\S+?)(?: ago)?$/.exec(trimmed) ?? [];
  if (duration !== undefined && durationPattern.test(duration)) return { at: now - durationMs(duration) };
  const ofDay = /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d{1,3})?))?Z?$/.exec(trimmed);
  if (ofDay !== null) {
    const [, hours, minutes, seconds = '0'] = ofDay;
    const since = Math.round(((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000);
    const latest = now + roundedUpMsMax;
    const today = latest - (latest % dayMs) + since;
    return { at: today > latest ? today - dayMs : today };
  }
  if (!/^\d{4}-\d\d-\d\d([T ]\d\d:\d\d(:\d\d(\.\d{1,9})?)?(Z|[+-]\d\d:?\d\d)?)?$/.test(trimmed)) return undefined;
  const hasZone = /(Z|[+-]\d\d:?\d\d)$/.test(trimmed.slice(10));
  const at = Date.parse(`${trimmed.replace(' ', 'T')}${trimmed.length > 10 && !hasZone ? 'Z' : ''}`);
  // `Date.parse` reads February 30 as March 2.
  const day = trimmed.slice(0, 10);
  const exists = !Number.isNaN(Date.parse(day)) && new Date(day).toISOString().startsWith(day);
  return !exists || Number.isNaN(at) || at < 0 ? undefined : { at };
}
