/**
 * Reads periods of the history: the summaries of days, then those of the hours since, then the open hours. Each query is a generator that
 * yields after each summary, and takes what it needs of the open hours before that. Nothing after `now` is counted.
 *
 * While another node held the lease, its history replaces that of this node, except for maintenance.
 */

import { dayMs, floorTo, hourMs } from '../../base/values/duration.ts';
import { hoursKeptMs, type UptimeHistory } from './history.ts';
import type { Holders } from './holders.ts';
import { timelinesBefore } from './open-hours.ts';
import { copyPeriod, type Period, type Timeline, withMaintenance } from './timeline.ts';
import { addTimings, noTimings, type Timings } from './timings.ts';

type OneHistory = Pick<UptimeHistory, 'open' | 'files'>;

export interface HistoryView extends OneHistory {
  readonly holders?: Pick<Holders, 'others'>;
  /** Undefined: the time of other nodes has no data. */
  readonly others?: OneHistory | undefined;
}

/** The stored periods that overlap one, in order. `needsHours`: whether a day is read as hours. */
function summariesIn({ open }: OneHistory, [from, to]: Period, needsHours = (_day: number) => false): Period[] {
  const periods: Period[] = [];
  const end = Math.min(to, open.from);
  for (let day = floorTo(from, dayMs); day < end; day += dayMs) {
    if (day + dayMs <= open.from && !needsHours(day)) periods.push([day, day + dayMs]);
    else {
      for (let hour = Math.max(day, floorTo(from, hourMs)); hour < Math.min(end, day + dayMs); hour += hourMs)
        periods.push([hour, hour + hourMs]);
    }
  }
  return periods;
}

/** The timelines of some monitors. They are complete in the period, and may reach beyond it. */
export function* readTimelines(
  history: HistoryView,
  ids: readonly string[],
  [from, to]: Period,
  now: number,
): Generator<undefined, Map<string, Timeline>> {
  const tenures = history.holders?.others().filter((tenure) => tenure.from < to && tenure.to > from) ?? [];
  const timelines = yield* timelinesOf(history, ids, [from, to], now);
  if (tenures.length === 0) return timelines;
  const ofTenures: Period = [Math.max(from, tenures[0]!.from), Math.min(to, tenures.at(-1)!.to)];
  const others = history.others && (yield* timelinesOf(history.others, ids, ofTenures, now));
  let count = 0;
  for (const [id, own] of timelines) {
    const maintenance = own.flatMap(([at, state], index): Period[] => (state === 'm' ? [[at, own[index + 1]?.[0] ?? now]] : []));
    const timeline: Timeline = [];
    let done = 0;
    for (const tenure of tenures) {
      const period: Period = [tenure.from, tenure.to];
      copyPeriod(timeline, own, [done, tenure.from]);
      copyPeriod(timeline, withMaintenance(others?.get(id) ?? [], maintenance, period), period);
      done = tenure.to;
    }
    copyPeriod(timeline, own, [done, Infinity]);
    timelines.set(id, timeline);
    if (++count % 100 === 0) yield;
  }
  return timelines;
}

function* timelinesOf(
  history: OneHistory,
  ids: readonly string[],
  [from, to]: Period,
  now: number,
): Generator<undefined, Map<string, Timeline>> {
  const { open, files } = history;
  const openPeriod: Period = [open.from, Math.min(to, now)];
  const timelineOf = timelinesBefore(open, openPeriod[1]);
  const newest = ids.map((id) => (open.tracks.has(id) && open.from < to ? timelineOf(open.tracks.get(id)!) : []));
  const timelines = new Map(ids.map((id): [string, Timeline] => [id, []]));
  for (const period of summariesIn(history, [from, to])) {
    for (const [id, part] of files.read(period, 'timelines', ids.length === 1 ? ids[0] : undefined)) {
      const timeline = timelines.get(id);
      if (timeline !== undefined) copyPeriod(timeline, part, period);
    }
    yield;
  }
  for (const [index, id] of ids.entries()) copyPeriod(timelines.get(id)!, newest[index]!, openPeriod);
  return timelines;
}

/** The times that divide a period into equal steps, with its beginning and its end. */
export function edgesOf([from, to]: Period, steps: number): number[] {
  return Array.from({ length: steps + 1 }, (_, index) => from + Math.round(((to - from) * index) / steps));
}

/** Milliseconds in each state but "no data". */
export type Durations = Record<'u' | 's' | 'd' | 'm', number>;

/** For each step between the edges. */
export function durationsOf(timeline: Timeline, edges: readonly number[]): Durations[] {
  const steps = edges.slice(1).map((): Durations => ({ u: 0, s: 0, d: 0, m: 0 }));
  let step = 0;
  for (let index = 0; index + 1 < timeline.length; index++) {
    const [from, state] = timeline[index]!;
    if (state === '-') continue;
    const to = timeline[index + 1]![0];
    for (; step < steps.length; step++) {
      steps[step]![state] += Math.max(0, Math.min(to, edges[step + 1]!) - Math.max(from, edges[step]!));
      if (edges[step + 1]! >= to) break;
    }
  }
  return steps;
}

/** The timings of the whole period and of each step: of all hours that it touches, or of all days where the hours are deleted. */
export function* readTimings(
  history: HistoryView,
  id: string,
  edges: readonly number[],
): Generator<undefined, { readonly total: Timings; readonly steps: readonly Timings[] }> {
  const whole: Period = [edges[0]!, edges.at(-1)!];
  const [total, steps] = [noTimings(), edges.slice(1).map(noTimings)];
  function add([from, to]: Period, timings: Timings): void {
    if (from < whole[1] && to > whole[0]) addTimings(total, timings);
    for (let step = 0; step < steps.length; step++) if (from < edges[step + 1]! && to > edges[step]!) addTimings(steps[step]!, timings);
  }
  for (const { open, files } of history.others === undefined ? [history] : [history, history.others]) {
    for (const [hour, timings] of open.tracks.get(id)?.timings ?? []) add([hour, hour + hourMs], timings);
    const needsHours = (day: number) => day >= open.from - hoursKeptMs && edges.some((edge) => edge > day && edge < day + dayMs);
    for (const period of summariesIn({ open, files }, whole, needsHours)) {
      for (const [, timings] of files.read(period, 'timings', id)) add(period, timings);
      yield;
    }
  }
  return { total, steps };
}
