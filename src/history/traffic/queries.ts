/** Reads the recorded traffic of one node, from the finest chunks that are needed. */
import type { Steps } from '../../base/steps.ts';
import { dayMs, floorTo, minuteMs } from '../../base/values/duration.ts';
import { minutesOf } from './compaction.ts';
import { addSeries, ceilTo, columns, demandIn, finestStepMs, type Period, type Series } from './series.ts';
import { type Chunk, type Level, minutes, stepsOf } from './traffic-files.ts';

/** Each divides the next, so that every step consists of whole stored steps. */
const stepLengthsMs = [10, 30, 60, 300, 900, 1_800, 3_600, 10_800, 21_600, 43_200].map((seconds) => 1_000 * seconds);

/** The shortest step with which the period needs at most this many. */
export function stepFor([from, to]: Period, steps: number): number {
  const leastMs = (to - from) / steps;
  return stepLengthsMs.find((stepMs) => stepMs >= leastMs) ?? ceilTo(leastMs, dayMs);
}

const endOf = ({ from, level }: Chunk): number => from + level.lengthMs;
const keyOf = (level: Level, time: number): string => `${level.name} ${floorTo(time, level.lengthMs)}`;
const ancestorsOf = ({ next }: Level): Level[] => (next === undefined ? [] : [next, ...ancestorsOf(next)]);
const within = (chunks: readonly Chunk[], [from, to]: Period) => chunks.filter((chunk) => chunk.from < to && endOf(chunk) > from);

/** Chunks whose finer ones are deleted. */
function finestOf(chunks: readonly Chunk[]): Chunk[] {
  const divided = new Set(chunks.flatMap(({ level: { next }, from }) => (next === undefined ? [] : keyOf(next, from))));
  return chunks.filter(({ level, from }) => !divided.has(keyOf(level, from)));
}

/** Those that no other of them contains. */
function coarsestOf(chunks: readonly Chunk[]): Chunk[] {
  const keys = new Set(chunks.map(({ level, from }) => keyOf(level, from)));
  return chunks.filter(({ level, from }) => !ancestorsOf(level).some((ancestor) => keys.has(keyOf(ancestor, from))));
}

export interface HistoryRequest {
  readonly from: number;
  readonly to: number;
  /** The result has longer steps if the period is not stored in these. */
  readonly stepMs: number;
  /** Later counts are omitted, so that the last step covers the same time on all nodes. */
  readonly until: number;
  readonly service?: string | undefined;
}

export interface NodeHistory {
  readonly stepMs: number;
  /** From the step that contains `from` on. */
  readonly series: Series;
  /** The end of the first stored step with a record. Before it, the node may not have existed. */
  readonly since: number;
}

export const stepsBetween = (from: number, to: number, stepMs: number): number => (ceilTo(to, stepMs) - floorTo(from, stepMs)) / stepMs;

export function* historyOf(chunks: readonly Chunk[], request: HistoryRequest): Steps<NodeHistory> {
  const { from, to, until, service } = request;
  const stepMs = Math.max(request.stepMs, ...within(finestOf(chunks), [from, to]).map(({ level }) => level.stepMs));
  const [start, steps] = [floorTo(from, stepMs), stepsBetween(from, to, stepMs)];
  const usable = within(chunks, [start, start + steps * stepMs]).filter(({ level }) => level.stepMs <= stepMs);
  const series: Series = {};
  for (const chunk of coarsestOf(usable)) {
    const stepOf = (step: number) => {
      const at = chunk.from + step * chunk.level.stepMs;
      return at < until ? Math.floor((at - start) / stepMs) : -1;
    };
    const totals = chunk.totals().series;
    addSeries(series, steps, service === undefined ? totals : { [columns.recordedMs]: totals[columns.recordedMs] ?? [] }, stepOf);
    if (service !== undefined) for (const [, ofService] of chunk.read('services', service)) addSeries(series, steps, ofService, stepOf);
    yield;
  }
  return { stepMs, series, since: firstRecordOf(chunks) ?? until };
}

function firstRecordOf(chunks: readonly Chunk[]): number | undefined {
  for (const chunk of finestOf(chunks).sort((a, b) => a.from - b.from)) {
    const step = chunk.totals().series[columns.recordedMs]?.findIndex((ms) => ms > 0) ?? -1;
    if (step >= 0) return chunk.from + (step + 1) * chunk.level.stepMs;
  }
  return undefined;
}

/** The recorded part of a minute, and its answered and failed queries. */
export type MinuteLoad = [from: number, to: number, queries: number];

/** The steps of a minute that overlap the period. */
function stepsWithin(minute: number, [from, to]: Period): (step: number) => boolean {
  return (step) => minute + (step + 1) * finestStepMs > from && minute + step * finestStepMs < to;
}

/** The minutes of the period that have queries. */
export function* loadsOf(chunks: readonly Chunk[], period: Period): Steps<MinuteLoad[]> {
  const loads: MinuteLoad[] = [];
  for (const chunk of within(finestOf(chunks), period)) {
    const totals = chunk.totals();
    if (chunk.level === minutes) loads.push(loadWithin(chunk.from, totals.series, period));
    else {
      const { queries, recordedMs } = minutesOf(totals);
      for (const [index, count] of queries.entries()) {
        const from = chunk.from + index * minuteMs;
        if (from + minuteMs > period[0] && from < period[1]) loads.push([from, from + recordedMs[index]!, count]);
      }
    }
    yield;
  }
  return loads.filter(([, , queries]) => queries > 0);
}

/** It is as long as the recorded time, so that rates are right after a start and in the open minute. */
function loadWithin(minute: number, series: Series, period: Period): MinuteLoad {
  const recordedMs = series[columns.recordedMs] ?? [];
  const steps = [...recordedMs.keys()].filter((step) => recordedMs[step]! > 0 && stepsWithin(minute, period)(step));
  const [first = 0] = steps;
  const from = minute + first * finestStepMs + (steps.length > 1 ? Math.max(0, finestStepMs - recordedMs[first]!) : 0);
  const total = (countOf: (step: number) => number) => steps.reduce((sum, step) => sum + countOf(step), 0);
  return [from, from + total((step) => recordedMs[step]!), total((step) => demandIn(series, step))];
}

/**
 * The counts of each service in a part of one minute, as series of one step. If the minute was deleted, they are those of the busiest minute
 * of its hour or day, scaled to its total.
 */
export function* countsIn(chunks: readonly Chunk[], period: Period, report: (service: string, counts: Series) => void): Steps<void> {
  const minute = floorTo(period[0], minuteMs);
  const [chunk] = within(finestOf(chunks), period).sort((a, b) => a.level.lengthMs - b.level.lengthMs);
  if (chunk === undefined) return;
  const isExact = chunk.level === minutes;
  const { queries } = minutesOf(chunk.totals());
  const scale = isExact ? 1 : queries[(minute - chunk.from) / minuteMs]! / Math.max(1, ...queries);
  const isIncluded = isExact ? stepsWithin(minute, period) : () => true;
  for (const [service, series] of chunk.read(isExact ? 'services' : 'busiest')) {
    const counts: Series = {};
    addSeries(counts, 1, series, (step) => (isIncluded(step) && scale > 0 ? 0 : -1));
    for (const column of Object.values(counts)) column[0]! *= scale;
    if (Object.keys(counts).length > 0) report(service, counts);
    yield;
  }
}

/** The queries of each service in the minutes that end after `from`. */
export function* queriesSince(chunks: readonly Chunk[], from: number): Steps<ReadonlyMap<string, number>> {
  const totals = new Map<string, number>();
  for (const chunk of chunks) {
    if (chunk.level !== minutes || chunk.from + minutes.lengthMs <= from) continue;
    for (const [service, series] of chunk.read('services')) {
      let total = totals.get(service) ?? 0;
      for (let step = 0; step < stepsOf(minutes); step += 1) total += demandIn(series, step);
      yield void totals.set(service, total);
    }
  }
  return totals;
}
