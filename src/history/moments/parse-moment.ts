/**
 * Reads a moment wherever a user types one: command line, API, dashboard and database URLs.
 *
 *     1200, #1200                              after the event at position 1200
 *     @1797995527, 1797995527500               Unix time in s, ms, µs or ns
 *     now                                      the newest state; of a recording: its end
 *     -10m, 10m, 1h 30m ago, 5 minutes ago     before now
 *     now-5m, now-1d/d                         as in Grafana, with the days of UTC
 *     03:12, 2026-12-23T03:12:07.5Z, …         see `calendar-time.ts`
 */

import { formatTime } from '../../base/format-time.ts';
import { dayMs, durationText } from '../../base/values/duration.ts';
import type { LogPlace } from '../../events/event.ts';
import { type MomentProblem, parseCalendarTime } from './calendar-time.ts';
import type { Moment } from './moment.ts';

/** The newest moment of the log that a text is about: the current time of a node, or the end of a recording. */
export type Newest = LogPlace;

/** Which end of a period a moment is. As its end, `now-1d/d` is the end of yesterday. */
export type Edge = 'start' | 'end';

/** A response cannot state an earlier time, because a year has four digits in RFC 3339. */
const earliest = Date.parse('0001-01-01T00:00:00Z');

export function parseMoment(text: string, newest: Newest, edge: Edge = 'start'): Moment | MomentProblem {
  const read = readText(text, newest, edge);
  return 'at' in read ? { at: Math.max(earliest, read.at) } : read;
}

/** For places without positions. */
export function parseTime(text: string, now: number, edge: Edge = 'start'): { readonly at: number } | MomentProblem {
  const moment = parseMoment(text, { at: now, position: 0 }, edge);
  return 'position' in moment ? { problem: 'expected a time such as 2026-12-23T03:12Z or -10m, not a position' } : moment;
}

/**
 * The same moment in a spelling that does not depend on the time zone of a node. A duration and a time of day stay relative, so that the node reads
 * them by its own clock. `now` decides only the day of texts such as `yesterday`.
 */
export function canonicalMoment(text: string, now: number, edge: Edge): string | MomentProblem {
  const read = readText(text, { at: now, position: Number.POSITIVE_INFINITY }, edge);
  if ('problem' in read) return read;
  return 'position' in read ? String(read.position) : (read.relative ?? formatTime(read.at));
}

/** The result, if it is the same for every log and at every time. */
export function fixedMoment(text: string): Moment | MomentProblem | undefined {
  // The first has a February 29 before it.
  const one = parseMoment(text, { at: Date.UTC(2028, 11, 1), position: 0 });
  const other = parseMoment(text, { at: Date.UTC(2101, 5, 1), position: Number.POSITIVE_INFINITY });
  return JSON.stringify(one) === JSON.stringify(other) ? one : undefined;
}

/** A query string turns the `+` of an offset into a space, unless it is escaped. */
export function restorePlus(text: string): string {
  const hasProblem = (candidate: string) => 'problem' in (fixedMoment(candidate) ?? {});
  if (text.length > lengthMax || !hasProblem(text)) return text;
  const restored = text
    .replace(/(?<=(?::\d\d|T\d\d).*) (?=(?:0\d|1[0-4])(?::?(?:00|30|45))?(?:[ \][]|$))/g, '+')
    .replace(/(\+\d+)\+/, '$1 +');
  return hasProblem(restored) ? text : restored;
}

const lengthMax = 200;
const unknownForm = { problem: 'expected a time such as 2026-12-23T03:12Z or 03:12, a duration such as -10m, or a position' };

interface Time {
  readonly at: number;
  /** A spelling that leaves "now" to the reader. */
  readonly relative?: string;
}

function readText(written: string, newest: Newest, edge: Edge): Time | { readonly position: number } | MomentProblem {
  // Logs put brackets or quotes around a time, and pad a day with a space.
  const spaced = written.trim().replace(/\s+/g, ' ');
  if (spaced.length > lengthMax) return unknownForm;
  const text = spaced.replace(/^\[(.*)\]$|^"(.*)"$|^'(.*)'$/, '$1$2$3');
  const found = readNumber(text, newest) ?? readAge(text, newest.at) ?? readGrafana(text, newest.at, edge);
  if (found !== undefined) return 'at' in found && !Number.isFinite(found.at) ? unknownForm : found;
  const time = parseCalendarTime(text, newest.at) ?? unknownForm;
  return 'problem' in time || time.hasDate ? time : { at: time.at, relative: formatTime(time.at).slice(11) };
}

/**
 *     number                                              is
 *     after @                                             Unix time
 *     of 10 digits, from 2020 to 2099 as Unix time        a position if the log has it, else Unix time
 *     the same with a fraction, or 3, 6 or 9 more digits  Unix time
 *     of 14 digits that begin with 20                     a date and time: no log is that long
 *     any other, or after #                               a position
 */
function readNumber(text: string, newest: Newest): Time | { readonly position: number } | undefined {
  if (/^@\d{1,11}(\.\d{1,9})?$/.test(text)) return { at: Math.round(Number(text.slice(1)) * 1_000) };
  const [, sign, seconds, fraction = ''] = /^(@?)(\d{10})(\.\d{1,9}|(?:\d{3}){1,3}(?:\.\d{1,6})?)?$/.exec(text) ?? [];
  const at = Number(seconds) * 1_000 + Number(fraction.replace('.', '').padEnd(3, '0').slice(0, 3));
  const isRecent = at >= Date.UTC(2020, 0) && at < Date.UTC(2100, 0);
  if (sign === '@' || (isRecent && (fraction !== '' || Number(seconds) > newest.position))) return { at };
  const [, position] = /^(?!20\d{12}$)(?:#|position )?([1-9]\d{0,14})$/.exec(text) ?? [];
  return position === undefined ? undefined : { position: Number(position) };
}

type Span = { readonly ms: number; readonly months: number };

const units: readonly (readonly [RegExp, Span])[] = [
  [/^(?:M|[Mm]onths?)$/, { ms: 0, months: 1 }],
  [/^Q$/, { ms: 0, months: 3 }],
  [/^(?:y|years?)$/i, { ms: 0, months: 12 }],
  [/^(?:w|weeks?)$/i, { ms: 7 * dayMs, months: 0 }],
  [/^(?:d|days?)$/i, { ms: dayMs, months: 0 }],
  [/^(?:h|hrs?|hours?)$/i, { ms: 3_600_000, months: 0 }],
  [/^(?:m|mins?|minutes?)$/i, { ms: 60_000, months: 0 }],
  [/^(?:s|secs?|seconds?)$/i, { ms: 1_000, months: 0 }],
  [/^(?:ms|msec|milliseconds?)$/i, { ms: 1, months: 0 }],
  [/^[uµμ]s$/, { ms: 1e-3, months: 0 }],
  [/^ns$/, { ms: 1e-6, months: 0 }],
];
const unitOf = (name: string) => units.find(([pattern]) => pattern.test(name))?.[1];

/** `1h30m`, `2 hours, 5 minutes`. */
function spanOf(text: string): Span | undefined {
  let [ms, months, length] = [0, 0, 0];
  for (const [part, amount, name = ''] of text.matchAll(/(\d+(?:\.\d+)?) ?([a-zµμ]+)(?:,? (?:and )?(?=\d))?/giy)) {
    const unit = unitOf(name);
    if (unit === undefined) return undefined;
    ms += Number(amount) * unit.ms;
    months += Number(amount) * unit.months;
    length += part.length;
  }
  return length > 0 && length === text.length && Number.isInteger(months) ? { ms: Math.round(ms), months } : undefined;
}

/** A month before March 31 is the last day of February. */
function add(at: number, { ms, months }: Span, sign: number): number {
  if (months === 0) return at + sign * ms;
  const date = new Date(at);
  const lastDay = new Date(Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + sign * months + 1, 0)).getUTCDate();
  return date.setUTCMonth(date.getUTCMonth() + sign * months, Math.min(date.getUTCDate(), lastDay)) + sign * ms;
}

const before = (now: number, at: number): Time => ({ at, relative: at === now ? 'now' : `-${durationText(now - at)}` });

function readAge(text: string, now: number): Time | MomentProblem | undefined {
  const span = spanOf(text.replace(/^(?:-|last )| ago$/gi, '').replace(/^an? /i, '1 '));
  if (span === undefined) return undefined;
  if (/\d ?M(?![a-zA-Z])/.test(text)) return { problem: 'M can be minutes or months: write 5m or 5 months' };
  const at = add(now, span, -1);
  return span.months === 0 && Number.isFinite(at) ? before(now, at) : { at };
}

/** `now`, then steps from left to right: `-1d` and `+3h` move, `/d` rounds. An end that is rounded up stops at now. */
function readGrafana(text: string, now: number, edge: Edge): Time | MomentProblem | undefined {
  if (!/^now(?: ?[-+/] ?[\w.]+(?: [a-z]+)?)*$/i.test(text)) return undefined;
  let at = now;
  let usesCalendar = false;
  for (const [, operator, operand = ''] of text.matchAll(/([-+/]) ?([\w.]+(?: [a-z]+)?)/gi)) {
    const span = spanOf(operator === '/' ? `1${operand}` : operand);
    if (span === undefined || (operator === '/' && operand.length > 1)) return undefined;
    if (operator === '/' && span.ms > dayMs)
      return { problem: 'a week begins on Sunday or Monday: write a date, or days such as now-7d/d' };
    usesCalendar ||= operator === '/' || span.months > 0;
    if (operator !== '/') at = add(at, span, operator === '-' ? -1 : 1);
    else at = edge === 'start' ? roundDown(at, span) : Math.min(add(roundDown(at, span), span, 1) - 1, Math.max(at, now));
  }
  return at === now || (at < now && !usesCalendar) ? before(now, at) : { at };
}

function roundDown(at: number, { ms, months }: Span): number {
  const date = new Date(at);
  return months === 0 ? Math.floor(at / ms) * ms : Date.UTC(date.getUTCFullYear(), date.getUTCMonth() - (date.getUTCMonth() % months));
}
