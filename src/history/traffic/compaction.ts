/**
 * Merges minutes into hours and hours into days, and deletes old files. A merge reads only files and replaces one, so it can be repeated
 * after a crash. The files of an hour or day are deleted together, and only when it has a file of its own.
 */
import type { Steps } from '../../base/steps.ts';
import { floorTo, minuteMs } from '../../base/values/duration.ts';
import { addSeries, type ByService, columns, demandIn, type Series, seriesOf } from './series.ts';
import { type Chunk, type Contents, days, type Level, levels, stepsOf, type Totals, type TrafficFiles } from './traffic-files.ts';

/** Merged minutes, and merged hours, are deleted early if they take more than this. */
const levelBytesMax = 128 * 1024 * 1024;

/** Everything before `end` is stored. Deletes first, for a full disk. */
export async function compact(files: TrafficFiles, end: number, isStopping: () => boolean): Promise<void> {
  for (const level of levels) await removeExpired(files, level, end);
  for (const level of levels) {
    const { next } = level;
    if (next === undefined) return;
    const chunks = await files.listInBackground();
    const starts = new Set(chunks.flatMap((chunk) => (chunk.level === level ? floorTo(chunk.from, next.lengthMs) : [])));
    for (const chunk of chunks) if (chunk.level === next) starts.delete(chunk.from);
    for (const from of starts) {
      if (from + next.lengthMs > end) continue;
      const parts = () => files.list().filter((chunk) => chunk.level === level && floorTo(chunk.from, next.lengthMs) === from);
      const contents = await files.reading(() => merge(next, from, parts(), isStopping));
      if (isStopping()) return;
      await files.write(next, from, contents);
    }
  }
}

async function removeExpired(files: TrafficFiles, level: Level, end: number): Promise<void> {
  const { next, keptMs, lengthMs } = level;
  if (next === undefined) return files.remove(level, (from) => from + lengthMs <= end - keptMs);
  const merged = new Set((await files.listInBackground()).flatMap((chunk) => (chunk.level === next ? chunk.from : [])));
  let [keptFrom, bytesKept] = [floorTo(end - keptMs, next.lengthMs), 0];
  await files.remove(level, (from, bytes) => {
    bytesKept += bytes;
    if (bytesKept > levelBytesMax) keptFrom = Math.max(keptFrom, floorTo(from, next.lengthMs) + next.lengthMs);
    return false;
  });
  // Files that could never be merged expire too.
  await files.remove(level, (from) => from < keptFrom && (merged.has(floorTo(from, next.lengthMs)) || from < end - days.keptMs));
}

/** The totals of each minute of a chunk. */
export function minutesOf({ series, byMinute }: Totals): NonNullable<Totals['byMinute']> {
  if (byMinute !== undefined) return byMinute;
  const sum: Series = {};
  addSeries(sum, 1, series, () => 0);
  return { queries: [demandIn(sum, 0)], recordedMs: sum[columns.recordedMs] ?? [0] };
}

function* merge(level: Level, from: number, parts: readonly Chunk[], isStopping: () => boolean): Steps<Contents> {
  const zeros = () => new Array<number>(level.lengthMs / minuteMs).fill(0);
  const totals = { series: {}, byMinute: { queries: zeros(), recordedMs: zeros() } };
  const [services, busiest]: [ByService, ByService] = [new Map(), new Map()];
  let [busiestPart, most]: [Chunk | undefined, number] = [undefined, 0];
  for (const part of parts) {
    if (isStopping()) break;
    const stepOf = (step: number) => Math.floor((part.from + step * part.level.stepMs - from) / level.stepMs);
    const ofPart = part.totals();
    const { queries, recordedMs } = minutesOf(ofPart);
    addSeries(totals.series, stepsOf(level), ofPart.series, stepOf);
    totals.byMinute.queries.splice((part.from - from) / minuteMs, queries.length, ...queries);
    totals.byMinute.recordedMs.splice((part.from - from) / minuteMs, recordedMs.length, ...recordedMs);
    if (Math.max(...queries) >= most) [busiestPart, most] = [part, Math.max(...queries)];
    for (const [service, series] of part.read('services')) {
      addSeries(seriesOf(services, service), stepsOf(level), series, stepOf);
      yield;
    }
  }
  for (const [service, series] of busiestPart?.read(busiestPart.level.lengthMs === minuteMs ? 'services' : 'busiest') ?? []) {
    addSeries(seriesOf(busiest, service), 1, series, () => 0);
    yield;
  }
  return { totals, services, busiest };
}
