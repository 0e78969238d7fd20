/**
 * The stored traffic of an overwatch, in `traffic/v1` of the data directory. Another layout gets another folder.
 *
 *     2026-12-26T14-05.minute, 2026-12-26T14-00.hour, 2026-12-26T00-00.day   the period that begins at this time in UTC
 *
 * Each is a keyed file (`platform/keyed-file.ts`) with three parts: `Totals` under the key `.`; a `Series` for each service; and, for hours
 * and days, a `Series` of one step for each service with its counts in the busiest minute.
 */
import { join } from 'node:path';
import { formatTime } from '../../base/format-time.ts';
import { ProgramError } from '../../base/program-error.ts';
import type { Steps } from '../../base/steps.ts';
import { dayMs, hourMs, minuteMs } from '../../base/values/duration.ts';
import type { Host } from '../../platform/host/host.ts';
import { encodeKeyedFile, readKeyedFile } from '../../platform/keyed-file.ts';
import type { Warn } from '../../platform/logger.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { isDiskHung, replaceInBackground } from '../../platform/synced-files.ts';
import { type ByService, finestStepMs, type Series } from './series.ts';

export interface Level {
  readonly name: string;
  readonly lengthMs: number;
  readonly stepMs: number;
  readonly keptMs: number;
  /** Files of the next level replace them. */
  readonly next?: Level;
}

export const days: Level = { name: 'day', lengthMs: dayMs, stepMs: hourMs, keptMs: 35 * dayMs };
const hours: Level = { name: 'hour', lengthMs: hourMs, stepMs: 5 * minuteMs, keptMs: 2 * dayMs, next: days };
export const minutes: Level = { name: 'minute', lengthMs: minuteMs, stepMs: finestStepMs, keptMs: 2 * hourMs, next: hours };
export const levels = [minutes, hours, days] as const;

export const stepsOf = ({ lengthMs, stepMs }: Level): number => lengthMs / stepMs;

export interface Totals {
  /** The sum of all services, with the recorded time and the other queries. */
  readonly series: Series;
  /** Only hours and days: answered and failed queries, and the recorded time, in each minute. */
  readonly byMinute?: { readonly queries: number[]; readonly recordedMs: number[] };
}

export interface Contents {
  readonly totals: Totals;
  readonly services: ByService;
  readonly busiest: ByService;
}

/** A minute, hour or day, on the disk or in memory. Its functions must run within `TrafficFiles.reading`. */
export interface Chunk {
  readonly level: Level;
  readonly from: number;
  totals(): Totals;
  /** Of one service, or of all. */
  read(part: 'services' | 'busiest', service?: string): Iterable<readonly [service: string, Series]>;
}

export interface TrafficFiles {
  /** In order of time, without unreadable ones. Only the first call reads the folder. */
  list(): Chunk[];
  /** The same after reading the folder again. */
  listInBackground(): Promise<Chunk[]>;
  /** Runs the steps in slices. If a file turns out to be unreadable, it is reported, and the steps begin again without it. */
  reading<T>(steps: () => Steps<T>): Promise<T>;
  write(level: Level, from: number, contents: Contents): Promise<void>;
  /** Deletes those files of a level for which `isExpired` holds. It receives their sizes too, the newest first. */
  remove(level: Level, isExpired: (from: number, bytes: number) => boolean): Promise<void>;
}

const partNumbers = { totals: 0, services: 1, busiest: 2 } as const;
const totalsKey = '.';

class UnreadableFile extends ProgramError<undefined> {}

/** `dataFolder`: the data directory. Creates nothing before the first write. */
export function openTrafficFiles(host: Host, dataFolder: string, warn: Warn): TrafficFiles {
  const folder = join(dataFolder, 'traffic', 'v1');
  const nameOf = (level: Level, from: number) => `${formatTime(from).slice(0, 16).replace(':', '-')}.${level.name}`;
  const unreadable = new Set<string>();
  // The node compares its load with the recorded one every few seconds, which must not wait for the disk.
  let listed: readonly string[] | undefined;
  const knownTotals = new Map<string, Totals>();
  const sizes = new Map<string, number>();

  function report(name: string, error: NodeJS.ErrnoException): void {
    if (isDiskHung(error)) throw error;
    const { code, message: reason } = error;
    // A missing file has expired meanwhile.
    if (code === 'ENOENT' || unreadable.has(name)) return;
    const remedy = 'restore it from a backup and restart, or delete it; until then its period may have no data';
    warn({ file: join(folder, name), reason, remedy }, 'cannot read recorded traffic');
    unreadable.add(name);
  }

  function names(): string[] {
    try {
      return host.files.readdirSync(folder).sort();
    } catch (error) {
      report('', error as Error);
      return [];
    }
  }

  async function namesInBackground(): Promise<string[]> {
    listed = (await host.files.promises.readdir(folder).catch((error) => void report('', error)))?.sort() ?? [];
    return [...listed];
  }

  function* read<T>(name: string, part: keyof typeof partNumbers, key?: string): Generator<readonly [string, T]> {
    try {
      yield* readKeyedFile<T>(host.files, join(folder, name), partNumbers[part], key);
    } catch (error) {
      report(name, error as Error);
      unreadable.add(name);
      throw new UnreadableFile(`cannot read ${name}`, undefined, error);
    }
  }

  function chunkOf(name: string): Chunk | undefined {
    const [, hour, minute, ending] = /^(\d{4}-\d\d-\d\dT\d\d)-(\d\d)\.([a-z]+)$/.exec(name) ?? [];
    const [level, from] = [levels.find((each) => each.name === ending), Date.parse(`${hour}:${minute}:00Z`)];
    if (level === undefined || from % level.lengthMs !== 0) return undefined;
    return {
      level,
      from,
      totals: () => knownTotals.getOrInsertComputed(name, () => [...read<Totals>(name, 'totals', totalsKey)][0]?.[1] ?? { series: {} }),
      read: (part, service) => read<Series>(name, part, service),
    };
  }

  const chunksOf = (all: readonly string[]) => all.flatMap((name) => (unreadable.has(name) ? [] : (chunkOf(name) ?? [])));

  return {
    list: () => chunksOf((listed ??= names())),
    listInBackground: async () => chunksOf(await namesInBackground()),
    async reading(steps) {
      for (;;) {
        try {
          return await runInSlices(host.time, steps());
        } catch (error) {
          if (!(error instanceof UnreadableFile)) throw error;
        }
      }
    },
    async write(level, from, { totals, services, busiest }) {
      const name = nameOf(level, from);
      await replaceInBackground(
        host.files,
        join(folder, name),
        await runInSlices(host.time, encodeKeyedFile([new Map([[totalsKey, totals]]), services, busiest])),
      );
      unreadable.delete(name);
      sizes.delete(name);
      knownTotals.set(name, totals);
      listed &&= [...new Set([...listed, name])].sort();
    },
    async remove(level, isExpired) {
      for (const name of (await namesInBackground()).reverse()) {
        // After a crash, a file that was being written remains.
        const [chunk, path] = [chunkOf(name.replace(/\.new$/, '')), join(folder, name)];
        if (chunk?.level !== level) continue;
        const bytes = sizes.get(name) ?? (await host.files.promises.stat(path)).size;
        sizes.set(name, bytes);
        if (!name.endsWith('.new') && !isExpired(chunk.from, bytes)) continue;
        await host.files.promises.rm(path, { force: true });
        listed = listed?.filter((other) => other !== name);
        for (const known of [sizes, knownTotals, unreadable]) known.delete(name);
      }
    },
  };
}
