/** Times and durations as the dashboard shows them: in the zone of the browser, or in UTC if the user chooses it. */
import { dayMs, hourMs, minuteMs } from '../../base/values/duration.ts';

let isUtc = false;

/** Applies to all texts that are made afterwards. */
export function setUtc(isChosen: boolean): void {
  isUtc = isChosen;
}

const browserOffsetMs = (at: number) => -new Date(at).getTimezoneOffset() * minuteMs;
const offsetMs = (at: number) => (isUtc ? 0 : browserOffsetMs(at));
const wallTime = (at: number) => new Date(at + offsetMs(at));

/** `UTC`, `UTC-8`, `UTC+5:30`. An abbreviation such as IST would name several zones. */
export function zoneText(at: number): string {
  const offset = offsetMs(at);
  const time = new Date(Math.abs(offset)).toISOString().slice(11, 16);
  return offset === 0 ? 'UTC' : `UTC${offset < 0 ? '-' : '+'}${time.replace(/^0|:00$/g, '')}`;
}

/** `03:12:07`. */
export function clockText(at: number): string {
  return wallTime(at).toISOString().slice(11, 19);
}

/** `23 Dec`. */
export function dayText(at: number): string {
  return wallTime(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' });
}

/** `2026-12-23`. */
export const calendarDayText = (at: number): string => wallTime(at).toISOString().slice(0, 10);

/** `23 Dec 03:12:07 UTC+1`. */
export const fullTimeText = (at: number): string => `${dayText(at)} ${clockText(at)} ${zoneText(at)}`;

export const withoutSeconds = (text: string): string => text.replace(/(\d\d:\d\d):\d\d/, '$1');

function shortTimeText(at: number, now: number): string {
  return calendarDayText(at) === calendarDayText(now) ? clockText(at) : `${dayText(at)} ${clockText(at)}`;
}

/** With the day, unless it is the day of `now`, and with the zone, unless local time is UTC. */
export function momentText(at: number, now: number): string {
  return `${shortTimeText(at, now)}${browserOffsetMs(at) === 0 && browserOffsetMs(now) === 0 ? '' : ` ${zoneText(at)}`}`;
}

/** A node writes the times in its sentences as in ISO 8601. */
export function withLocalTimes(text: string, now: number): string {
  return text.replace(/\d{4}-\d\d-\d\dT[\d:]{8}(?:\.\d+)?Z/g, (time) =>
    Number.isNaN(Date.parse(time)) ? time : momentText(Date.parse(time), now),
  );
}

/** `03:12:07 to 03:15:00 UTC+1`. Both have their day if the days differ, and their zone if the clocks were changed. */
export function spanText(from: number, to: number): string {
  return `${(offsetMs(from) === offsetMs(to) ? shortTimeText : momentText)(from, to)} to ${momentText(to, from)}`;
}

/** The round times of an axis. They stay round when the clocks are changed, and a repeated hour does not crowd them. */
export function timeTicks(from: number, to: number, apartMs: number): number[] {
  const grid = Array.from({ length: Math.ceil((to - from) / apartMs) + 1 }, (_, index) => from + index * apartMs);
  return [...new Set(grid.map(offsetMs))]
    .flatMap((offset) => grid.map((at) => Math.ceil((at + offset) / apartMs) * apartMs - offset).filter((at) => offsetMs(at) === offset))
    .sort((a, b) => a - b)
    .filter((at, index, all) => at <= to && at - (all[index - 1] ?? Number.NEGATIVE_INFINITY) > apartMs / 2);
}

export function timeTickText(at: number, apartMs: number): string {
  return wallTime(at).getTime() % dayMs === 0 ? dayText(at) : clockText(at).slice(0, apartMs < minuteMs ? 8 : 5);
}

/** The two largest units: `4 min 12 s`. */
export function roundedDurationText(ms: number): string {
  if (ms < 1_000) return `${Math.max(0, Math.round(ms))} ms`;
  const units: readonly (readonly [string, number])[] = [
    ['d', dayMs],
    ['h', hourMs],
    ['min', minuteMs],
    ['s', 1_000],
  ];
  let rest = Math.round(ms / 1_000) * 1_000;
  const first = units.findIndex(([, size]) => rest >= size);
  const parts = units.slice(first, first + 2).map(([unit, size]) => {
    const count = Math.floor(rest / size);
    rest -= count * size;
    return count === 0 ? '' : `${count} ${unit}`;
  });
  return parts.filter((part) => part !== '').join(' ');
}

export function countText(count: number, one: string, many = `${one}s`): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : many}`;
}

/** `33 %`; shares below one percent stay visible. */
export function shareText(share: number): string {
  const percent = share * 100;
  return percent > 0 && percent < 1 ? '<1 %' : `${Math.round(percent)} %`;
}
