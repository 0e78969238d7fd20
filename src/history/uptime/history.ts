/**
 * Follows the log, and stores a summary of each hour and day when it has ended. The open hours are stored with their position in the log:
 * after the summaries, at each checkpoint of the log, and at a stop. After a crash, the same events replace the same summaries, so nothing
 * counts twice.
 */

import { dayMs, floorTo, hourMs } from '../../base/values/duration.ts';
import { type EventLog, isOfLog } from '../../engine/log/log.ts';
import type { DataOf, Event } from '../../events/event.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Time } from '../../platform/host/time.ts';
import type { Warn } from '../../platform/logger.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import type { Holders } from './holders.ts';
import { closeBefore, endResults, evolveOpenHours, graceMs, type OpenHours, timelinesBefore } from './open-hours.ts';
import { openSummaryFiles, type Progress, type Summary, type SummaryFiles } from './summary-files.ts';
import { copyPeriod, type Period } from './timeline.ts';
import { addTimings, noTimings } from './timings.ts';

export interface UptimeHistory {
  /** Changes between two turns of the event loop. Everything before it is in `files`. */
  readonly open: OpenHours;
  readonly files: Pick<SummaryFiles, 'periods' | 'read'>;
  /** Synced events that were not read yet. */
  backlog(): number;
  /** Reads them. Never rejects: a failure is logged, and the next call continues. */
  catchUp(): Promise<void>;
  /** First position that the log must keep. */
  firstNeeded(): number;
  stop(): Promise<void>;
}

export interface HistoryOptions {
  readonly log: EventLog;
  /** The data directory. */
  readonly folder: string;
  readonly clock: Clock;
  readonly warn: Warn;
  /** Is told the terms of this node. Default: there is no other node. */
  readonly holders?: Pick<Holders, 'addOwn' | 'gained'>;
}

/** Summaries of hours are deleted after this time; those of days are kept. */
export const hoursKeptMs = 8 * dayMs;
/** Of a longer time without events, such as a step of the clock, only the end is summarized. */
const silenceMsMax = 366 * dayMs;
const intervalMs = 5_000;

export function followUptime(host: Host, { log, folder, clock, warn, holders }: HistoryOptions): UptimeHistory {
  const files = openSummaryFiles(host, folder, warn);
  const stored = files.readOpen();
  const open = stored?.open ?? { from: files.periods().reduce((end, [, to]) => Math.max(end, to), 0), tracks: new Map() };
  let progress: Progress = stored?.progress ?? { position: 0, at: 0 };
  let storedPosition = progress.position;
  let isVerified = stored === undefined;
  /** Events up to this time are in the history already, but had other positions. */
  let knownUntil = -1;
  let running: Promise<void> | undefined;
  let isStopping = false;
  let failure: string | undefined;

  async function store(): Promise<void> {
    await files.writeOpen(open, progress);
    storedPosition = progress.position;
  }

  async function closeHours({ at }: Event): Promise<void> {
    await storeHoursBefore(host.time, open, files, floorTo(at - graceMs, hourMs), () => isStopping);
    // Once a day is enough for the older part of a long log.
    if (storedPosition > 0 && log.synced.at - at > hourMs && open.from % dayMs !== 0) return;
    await store();
    await removeExpiredHours(open, files);
  }

  async function endOthersTime(term: DataOf<'lease.gained'>): Promise<void> {
    const takenAt = await holders?.gained(term);
    if (takenAt !== undefined) endResults(open, takenAt, term.beganAt);
  }

  async function readLog(): Promise<void> {
    // The log may have been repaired or replaced.
    if (!isVerified && !(await isOfLog(progress, log))) [knownUntil, progress, storedPosition] = [progress.at, { position: 0, at: 0 }, 0];
    isVerified = true;
    if (progress.position >= log.synced.position) return;
    for await (const events of log.readEvents({ from: Math.max(progress.position + 1, log.oldest.position) })) {
      for (const event of events) {
        if (event.position <= progress.position || event.at <= knownUntil) continue;
        if (event.at >= open.from + hourMs + graceMs) await closeHours(event);
        if (isStopping) return;
        if (event.type === 'lease.gained') await endOthersTime(event.data);
        if (event.type === 'log.checkpoint') for (const term of event.data.leases ?? []) holders?.addOwn(term);
        evolveOpenHours(open, event);
        progress = { position: event.position, at: event.at };
        // Retention by size does not wait for readers, but keeps everything from the newest checkpoint on.
        if (event.type === 'log.checkpoint') await store();
      }
    }
  }

  function report({ message: reason }: Error): void {
    if (reason !== failure) warn({ reason, remedy: `check the free space and the owner of ${folder}` }, 'cannot update the uptime');
    failure = reason;
  }

  function catchUp(): Promise<void> {
    if (isStopping) return Promise.resolve();
    running ??= readLog()
      .then(() => void (failure = undefined), report)
      .finally(() => void (running = undefined));
    return running;
  }

  let cancelTimer = clock.schedule(clock.now(), function repeat() {
    void catchUp();
    cancelTimer = clock.schedule(clock.now() + intervalMs, repeat);
  });

  return {
    open,
    files,
    backlog: () => log.synced.position - progress.position,
    catchUp,
    firstNeeded: () => (isVerified ? storedPosition + 1 : 0),
    async stop() {
      isStopping = true;
      cancelTimer();
      await running;
      if (progress.position > storedPosition) await store().catch(report);
    },
  };
}

/** Replaces the open hours before `end` by summaries. */
export async function storeHoursBefore(
  time: Time,
  open: OpenHours,
  files: SummaryFiles,
  end: number,
  isStopping: () => boolean,
): Promise<void> {
  if (open.tracks.size === 0) closeBefore(open, end);
  while (open.from < end && !isStopping()) {
    const to = open.from + hourMs;
    await files.write([open.from, to], await runInSlices(time, summaryOfHour(open)));
    if (to % dayMs === 0) await files.write([to - dayMs, to], await runInSlices(time, summaryOfDay(files, to - dayMs)));
    closeBefore(open, to % dayMs === 0 && end - to > silenceMsMax ? floorTo(end - silenceMsMax, dayMs) : to);
  }
}

export function removeExpiredHours(open: OpenHours, files: SummaryFiles): Promise<void> {
  return files.remove(([from, to]) => to - from === hourMs && to <= floorTo(open.from - hoursKeptMs, dayMs));
}

/** Of the first open hour. */
function* summaryOfHour(open: OpenHours): Generator<undefined, Summary> {
  const summary: Summary = { timelines: new Map(), timings: new Map() };
  const timelineOf = timelinesBefore(open, open.from + hourMs);
  for (const [id, track] of open.tracks) {
    const [timeline, timings] = [timelineOf(track), track.timings.find(([hour]) => hour === open.from)?.[1]];
    if (timeline.length > 0) summary.timelines.set(id, timeline);
    if (timings !== undefined) summary.timings.set(id, timings);
    yield;
  }
  return summary;
}

function* summaryOfDay(files: SummaryFiles, day: number): Generator<undefined, Summary> {
  const { timelines, timings }: Summary = { timelines: new Map(), timings: new Map() };
  for (let from = day; from < day + dayMs; from += hourMs) {
    const hour: Period = [from, from + hourMs];
    for (const [id, timeline] of files.read(hour, 'timelines')) {
      if (!timelines.has(id)) timelines.set(id, []);
      copyPeriod(timelines.get(id)!, timeline, hour);
      yield;
    }
    for (const [id, ofHour] of files.read(hour, 'timings')) {
      timings.set(id, addTimings(timings.get(id) ?? noTimings(), ofHour));
      yield;
    }
  }
  return { timelines, timings };
}
