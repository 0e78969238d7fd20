/**
 * Takes the counts of a node every ten seconds, and stores each minute when it has ended. The open minute is stored at a stop and continued
 * at a start. No failure of the disk reaches the caller: it is logged, and the minute has no data.
 */

import type { Steps } from '../../base/steps.ts';
import { floorTo, minuteMs } from '../../base/values/duration.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Warn } from '../../platform/logger.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { isDiskHung } from '../../platform/synced-files.ts';
import { compact } from './compaction.ts';
import { addCount, type ByService, columns, finestStepMs, seriesOf } from './series.ts';
import { type Chunk, type Contents, minutes, openTrafficFiles, stepsOf } from './traffic-files.ts';

/** `service`: undefined: the count is only part of the totals. */
export type AddCount = (service: string | undefined, column: string, count: number) => void;

export interface RecorderOptions {
  /** The data directory. */
  readonly folder: string;
  readonly clock: Pick<Clock, 'now' | 'schedule'>;
  readonly warn: Warn;
  /** Reports the counts since its last call. */
  readonly take: (add: AddCount) => Steps<void>;
}

export interface Recorder {
  start(): void;
  /** Takes the counts so far, unless those before `until` are taken already. Then runs the steps over all chunks. */
  read<T>(until: number, steps: (chunks: readonly Chunk[]) => Steps<T>): Promise<T>;
  /** Resolves when everything that has begun is taken, stored and compacted. */
  settled(): Promise<void>;
  stop(): Promise<void>;
}

interface Minute extends Contents {
  readonly from: number;
}

/** Ended minutes that wait in memory for the disk. */
const unstoredMax = 3;

export function createRecorder(host: Host, { folder, clock, warn, take }: RecorderOptions): Recorder {
  const files = openTrafficFiles(host, folder, warn);
  let open: Minute | undefined;
  const unstored: Minute[] = [];
  /** The counts before this time are taken. */
  let takenUntil = Number.POSITIVE_INFINITY;
  let [taking, storing] = [Promise.resolve(), Promise.resolve()];
  /** The minutes that an earlier run has stored. */
  let begun = new Set<number>();
  let isQueued = false;
  let isFailing = false;
  let isStopping = false;
  let cancelTimer = () => {};

  function report({ message: reason }: Error): void {
    if (!isFailing) warn({ reason, remedy: `check the free space and the owner of ${folder}` }, 'cannot store recorded traffic');
    isFailing = true;
  }

  function store(): void {
    if (isQueued) return;
    isQueued = true;
    storing = storing.then(async () => {
      isQueued = false;
      try {
        for (let minute = unstored[0]; minute !== undefined; minute = unstored[0]) {
          await files.write(minutes, minute.from, minute);
          if (unstored[0] === minute) unstored.shift();
        }
      } catch (error) {
        report(error as Error);
      }
      const end = unstored[0]?.from ?? open?.from ?? takenUntil;
      const succeed = () => void (isFailing &&= unstored.length > 0);
      if (!isStopping) await compact(files, end, () => isStopping).then(succeed, report);
    });
  }

  function closeMinute(): void {
    if (open === undefined) return;
    if (unstored.push(open) > unstoredMax) unstored.shift();
    open = undefined;
    store();
  }

  function* storedMinute(from: number): Steps<Minute> {
    const stored = begun.has(from) ? files.list().find((chunk) => chunk.level === minutes && chunk.from === from) : undefined;
    const services: ByService = new Map();
    for (const [service, series] of stored?.read('services') ?? []) yield void services.set(service, series);
    return { from, totals: stored?.totals() ?? { series: {} }, services, busiest: new Map() };
  }

  async function takeCounts(): Promise<void> {
    const [from, now] = [takenUntil, clock.now()];
    const stepEnd = floorTo(from, finestStepMs) + finestStepMs;
    if (now >= stepEnd + finestStepMs) {
      // The process has stalled. In one step, the counts of this time would be a false peak.
      await runInSlices(
        host.time,
        take(() => {}),
      );
      takenUntil = now;
    } else {
      const { totals, services } = (open ??= await files.reading(() => storedMinute(floorTo(from, minuteMs))));
      const step = Math.floor((from % minuteMs) / finestStepMs);
      const add: AddCount = (service, column, count) => {
        addCount(totals.series, column, stepsOf(minutes), step, count);
        if (service !== undefined) addCount(seriesOf(services, service), column, stepsOf(minutes), step, count);
      };
      await runInSlices(host.time, take(add));
      takenUntil = Math.min(now, stepEnd);
      add(undefined, columns.recordedMs, takenUntil - from);
    }
    if (open !== undefined && takenUntil >= open.from + minuteMs) closeMinute();
  }

  function takeUntil(until: number): Promise<void> {
    const end = Math.min(until, clock.now());
    taking = taking.then(async () => {
      try {
        while (takenUntil < end) await takeCounts();
      } catch (error) {
        if (isDiskHung(error)) report(error as Error);
        else warn({ err: error }, 'cannot count traffic, please report this error');
        takenUntil = clock.now();
        closeMinute();
      }
    });
    return taking;
  }

  function schedule(): void {
    const at = floorTo(clock.now(), finestStepMs) + finestStepMs;
    cancelTimer = clock.schedule(at, () => {
      void takeUntil(at);
      schedule();
    });
  }

  function chunks(): Chunk[] {
    const inMemory = [...unstored, ...(open === undefined ? [] : [open])].map(chunkOf);
    const isReplaced = ({ level, from }: Chunk) => level === minutes && inMemory.some((minute) => minute.from === from);
    return [...files.list().filter((chunk) => !isReplaced(chunk)), ...inMemory];
  }

  return {
    start() {
      begun = new Set(files.list().flatMap(({ level, from }) => (level === minutes ? from : [])));
      takenUntil = clock.now();
      schedule();
    },
    async read(until, steps) {
      await takeUntil(until);
      return files.reading(() => steps(chunks()));
    },
    settled: () => taking.then(() => storing),
    async stop() {
      isStopping = true;
      cancelTimer();
      await takeUntil(clock.now());
      takenUntil = Number.POSITIVE_INFINITY;
      closeMinute();
      await storing;
    },
  };
}

function chunkOf({ from, totals, services }: Minute): Chunk {
  return {
    level: minutes,
    from,
    totals: () => totals,
    read(_part, service) {
      if (service === undefined) return services;
      const series = services.get(service);
      return series === undefined ? [] : [[service, series]];
    },
  };
}
