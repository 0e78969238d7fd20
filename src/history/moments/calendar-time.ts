/**
 * Reads a date, a time of day or both, as logs, `date` and people write them. Without a zone they are in UTC, on every machine. A text
 * with two readings is rejected with the spelling of each. `Date.parse` is not used: it guesses, and differs between browsers.
 */

import { formatTime } from '../../base/format-time.ts';
import { dayMs, hourMs, minuteMs } from '../../base/values/duration.ts';

/** Why a text is no moment, and what to write instead. */
export interface MomentProblem {
  readonly problem: string;
}

const months = 'January February March April May June July August September October November December'.split(' ');
const weekdays = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const dayWords = ['yesterday', 'today', 'tomorrow'];

/** Hours east of UTC, from the time zone database. PST and CDT are those of RFC 5322, although Manila and Havana use them too. */
const abbreviations: readonly (readonly [names: string, hours: number])[] = [
  ['HST', -10],
  ['AKST HDT', -9],
  ['PST AKDT', -8],
  ['MST PDT', -7],
  ['CST MDT', -6],
  ['EST CDT', -5],
  ['AST EDT', -4],
  ['NST', -3.5],
  ['ADT', -3],
  ['NDT', -2.5],
  ['Z UT UTC GMT WET', 0],
  ['CET MET WEST BST WAT IST', 1],
  ['CEST MEST EET SAST CAT IST', 2],
  ['EEST MSK EAT IDT', 3],
  ['PKT', 5],
  ['IST', 5.5],
  ['WIB', 7],
  ['CST HKT AWST WITA', 8],
  ['JST KST WIT', 9],
  ['ACST', 9.5],
  ['AEST CHST', 10],
  ['ACDT', 10.5],
  ['AEDT', 11],
  ['NZST', 12],
  ['NZDT', 13],
];

const namesPattern = (names: readonly string[]) => names.map((name) => `${name.slice(0, 3)}(?:${name.slice(3)})?`).join('|');
const indexOfName = (names: readonly string[], text: string) =>
  names.findIndex((name) => name.toLowerCase().startsWith(text.toLowerCase()));

const year = '(?<year>19[7-9]\\d|2\\d{3})';
const month = '(?<month>\\d\\d?)';
const monthName = `(?<monthName>${namesPattern(months)}|Sept)\\.?`;
const day = '(?<day>\\d\\d?)(?:st|nd|rd|th)?';
const weekday = `(?:(?<weekday>${namesPattern(weekdays)})\\.?,? )?`;
const fraction = '(?:[.,](?<fraction>\\d+))?';
/** An hour alone requires am or pm, or the T of ISO 8601. */
const time = `(?:(?=\\d\\d?(?::| ?[ap]\\.?m))|(?<=\\dT))(?<hour>\\d\\d?)(?::(?<minute>\\d\\d)(?::(?<second>\\d\\d)${fraction})?)?(?: ?(?<half>[ap])\\.?m\\b\\.?)?`;
const zoneName = '(?: ?\\[?(?!Sat)(?<zone>Z|UT|UTC|[a-z]{1,3}T|MSK|WIB|WITA|[a-z]+(?:/[\\w+-]+)+)\\]?)?';
/** Go repeats the offset of a zone without a name, and adds its monotonic clock. JavaScript adds the name of the zone in words. */
const zone = `(?: ?(?:UTC|GMT)?(?<offset>[+-]\\d\\d?(?::?\\d\\d)?)(?: \\k<offset>| [+-]\\d\\d| \\([^()]+\\))?)?${zoneName}(?: m=[+ -][\\d.]+)?`;

const dates = [
  `(?<year>\\d{4})[-/.]${month}[-/.]${day}`, // 2026-12-25, 2026/12/25
  `${day}(?:\\.? |[-/])${monthName}(?:(?:,? |[-/])${year})?`, // 25 Dec 2026, 25/Dec/2026, 25 Dec
  `${monthName} ${day}(?:,? ${year})?`, // December 25, 2026; Dec 25
  `${day}\\. ?${month}\\. ?${year}`, // 25.12.2026
  `(?<left>\\d\\d?)[-/](?<right>\\d\\d?)[-/]${year}`, // 12/25/2026, 25/12/2026
  `(?<dayWord>${dayWords.join('|')})`,
];
const layouts = [
  ...dates.map((date) => `${weekday}${date}(?:[T:_]|,? (?:at |@ )?)${time}${zone}`),
  ...dates.map((date) => `${weekday}${date}${zoneName}`),
  ...dates.map((date) => `${time}${zone},? (?:on )?${weekday}${date}`),
  `${weekday}${monthName} ${day} ${time}${zone} ${year}`, // date
  `${weekday}${day} ${monthName} ${time}${zone} ${year}`, // date in Britain
  `${weekday}${monthName} ${day} ${time} ${year}${zone}`, // git log
  `(?=\\w+day,)${weekday}${day}-${monthName}-(?<shortYear>\\d\\d) ${time}${zone}`, // the older date of HTTP, RFC 850
  `${year}(?<month>\\d\\d)(?<day>\\d\\d)[T_-]?(?<hour>\\d\\d)(?<minute>\\d\\d)(?:(?<second>\\d\\d)${fraction})?${zone}`, // ISO 8601, basic
  `[IWEF](?<month>\\d\\d)(?<day>\\d\\d) ${time}`, // Kubernetes components
  `(?!\\d+:\\d\\d ?-\\d+:\\d\\d$)${time}${zone}`, // 03:00-04:00 is a period, not a time with an offset
].map((layout) => new RegExp(`^${layout}$`, 'i'));

type Fields = Readonly<Record<string, string | undefined>>;

/** The offset from UTC at a time, both in milliseconds. */
type Zone = (at: number) => number;

/**
 * Undefined: the text has no known layout. `text` has single spaces.
 *
 *     missing    is
 *     time       the beginning of the day
 *     year       that of now; the one before, if the date is more than a week ahead
 *     date       such that the time is within the 23 hours before now or the hour after it: a time shortly after now was rounded up
 */
export function parseCalendarTime(
  text: string,
  now: number,
): { readonly at: number; readonly hasDate: boolean } | MomentProblem | undefined {
  const fields = layouts.find((layout) => layout.test(text))?.exec(text)?.groups;
  if (fields === undefined) return undefined;
  const offsetAt = zoneOf(fields);
  if (typeof offsetAt !== 'function') return offsetAt;
  const sinceMidnight = timeOfDay(fields);
  if (typeof sinceMidnight !== 'number') return sinceMidnight;
  const localNow = now + offsetAt(now);
  const hasDate = (fields.day ?? fields.left ?? fields.dayWord) !== undefined;
  const midnight = hasDate ? dateOf(fields, localNow) : startOfDay(localNow + hourMs - sinceMidnight);
  if (typeof midnight !== 'number') return midnight;
  const actual = weekdays[new Date(midnight).getUTCDay()] as string;
  if (fields.weekday !== undefined && indexOfName([actual], fields.weekday) < 0)
    return { problem: `${dateText(midnight)} is a ${actual}, not ${fields.weekday}: correct the date, or omit the weekday` };
  const at = toUtc(midnight + sinceMidnight, offsetAt, fields.zone);
  return typeof at === 'number' ? { at, hasDate } : at;
}

const startOfDay = (at: number) => Math.floor(at / dayMs) * dayMs;
const dateText = (at: number) => formatTime(at).slice(0, 10);
const offsetText = (ms: number) => `${ms < 0 ? '-' : '+'}${formatTime(Math.abs(ms)).slice(11, 16)}`;

function timeOfDay({ hour = '0', minute = '00', second = '00', fraction = '', half }: Fields): number | MomentProblem {
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  const ms = hours * hourMs + Number(minute) * minuteMs + Number(second) * 1_000 + Number(fraction.padEnd(3, '0').slice(0, 3));
  if (half !== undefined && (Number(hour) < 1 || Number(hour) > 12))
    return { problem: `there is no hour ${hour} with am or pm: write a time such as 3:12 pm or 15:12` };
  if (ms <= dayMs && Number(minute) < 60 && Number(second) < 60) return ms;
  return { problem: `there is no time ${hour}:${minute}:${second}: write one from 00:00:00 to 23:59:59` };
}

/** The beginning of the day, as if the zone were UTC. */
function dateOf(fields: Fields, localNow: number): number | MomentProblem {
  if (fields.dayWord !== undefined) return startOfDay(localNow) + (indexOfName(dayWords, fields.dayWord) - 1) * dayMs;
  const [left, right] = [Number(fields.left), Number(fields.right)];
  const [lower, higher] = [Math.min(left, right), Math.max(left, right)];
  if (lower > 0 && lower < higher && higher <= 12) {
    const reading = (month: number, day: number) => dateText(Date.UTC(Number(fields.year), month - 1, day));
    return { problem: `the day or the month can be first: write ${reading(left, right)} or ${reading(right, left)}` };
  }
  const month = fields.monthName === undefined ? Number(fields.month ?? lower) - 1 : indexOfName(months, fields.monthName);
  const day = Number(fields.day ?? higher);
  const thisYear = new Date(localNow).getUTCFullYear();
  const recentYear = Date.UTC(thisYear, month, day) > localNow + 7 * dayMs ? thisYear - 1 : thisYear;
  const year = fields.shortYear === undefined ? Number(fields.year ?? recentYear) : 2_000 + Number(fields.shortYear);
  // `Date.UTC` reads the year 1 as 1901.
  const midnight = new Date(0).setUTCFullYear(year, month, day);
  if (months[month] === undefined) return { problem: `there is no month ${month + 1}: write year, month and day, such as 2026-12-23` };
  return new Date(midnight).getUTCMonth() === month
    ? midnight
    : { problem: `${months[month]} ${year} has no day ${day}: correct the date` };
}

/** An offset decides. An abbreviation beside it must not contradict it. */
function zoneOf({ offset, zone }: Fields): Zone | MomentProblem {
  const known = abbreviations
    .filter(([names]) => names.split(' ').includes(zone?.toUpperCase() ?? 'UTC'))
    .map(([, hours]) => hours * hourMs);
  if (offset !== undefined) {
    const [, hours = '', minutes = '0'] = /^.(\d\d??):?(\d\d)?$/.exec(offset) ?? [];
    if (Number(hours) > 23 || Number(minutes) > 59) return { problem: `there is no offset ${offset}: write one such as +01:00` };
    const ms = (offset.startsWith('-') ? -1 : 1) * (Number(hours) * hourMs + Number(minutes) * minuteMs);
    const isOtherUse = /^(?:PST|CDT|CST)$/i.test(zone ?? '');
    if (zone === undefined || known.length === 0 || known.includes(ms) || isOtherUse) return () => ms;
    return { problem: `${zone} is not at ${offset}: omit one of the two` };
  }
  const [only, ...others] = known;
  if (others.length > 0) return { problem: `several time zones are called ${zone}: replace it with ${known.map(offsetText).join(' or ')}` };
  if (only !== undefined) return () => only;
  return namedZone(zone ?? '') ?? { problem: `unknown time zone ${zone}: write an offset such as +01:00, or a name such as Europe/Berlin` };
}

/** Only names with a slash: `Intl` has its own meanings for some abbreviations. */
function namedZone(timeZone: string): Zone | undefined {
  if (!timeZone.includes('/')) return undefined;
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
    return (at) => {
      const [, sign, hours = 0, minutes = 0] = /GMT([+−-])(\d\d):(\d\d)/.exec(format.format(at)) ?? [];
      return (sign === '+' ? 1 : -1) * (Number(hours) * hourMs + Number(minutes) * minuteMs);
    };
  } catch {
    return undefined;
  }
}

/** A change of daylight saving time repeats or skips local times. */
function toUtc(local: number, offsetAt: Zone, zone: string | undefined): number | MomentProblem {
  const offsets = [...new Set([offsetAt(local - dayMs), offsetAt(local + dayMs)])];
  const [fitting, ...others] = offsets.filter((offset) => offsetAt(local - offset) === offset);
  if (fitting !== undefined && others.length === 0) return local - fitting;
  const shown = formatTime(local).slice(0, 19);
  const spellings = offsets.map((offset) => `${shown}${offsetText(offset)}`).join(' or ');
  return { problem: `a clock change in ${zone} ${fitting === undefined ? 'skips' : 'repeats'} this time: write ${spellings}` };
}
