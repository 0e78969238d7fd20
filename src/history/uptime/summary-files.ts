/**
 * The stored history of monitors, in `uptime/v1` of the data directory. Another layout gets another folder.
 *
 *     2026-12-26T14.hour, 2026-12-26.day   a summary: timelines and timings of all monitors in that hour or day in UTC
 *     open                                 the open hours and the position in the log that they include; JSON lines in gzip
 *     others/                              the same for the time of other nodes (`others-history.ts`)
 *     holders                              see `holders.ts`
 *
 * A summary is a keyed file (`platform/keyed-file.ts`) with two parts, by the id of the monitor: timelines, then timings.
 */
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync, gzip } from 'node:zlib';
import { formatTime } from '../../base/format-time.ts';
import { dayMs, hourMs } from '../../base/values/duration.ts';
import type { Event } from '../../events/event.ts';
import type { Host } from '../../platform/host/host.ts';
import { encodeKeyedFile, readKeyedFile } from '../../platform/keyed-file.ts';
import type { Warn } from '../../platform/logger.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { isDiskHung, keepDamaged, replaceInBackground } from '../../platform/synced-files.ts';
import { unlessMissing } from '../../platform/unless-missing.ts';
import type { OpenHours, Track } from './open-hours.ts';
import type { Period, Timeline } from './timeline.ts';
import type { Timings } from './timings.ts';

interface Parts {
  readonly timelines: Timeline;
  readonly timings: Timings;
}

/** By the id of the monitor. */
export type Summary = { readonly [Part in keyof Parts]: Map<string, Parts[Part]> };

/** The last event that was folded. */
export type Progress = Pick<Event, 'position' | 'at'>;

export interface SummaryFiles {
  /** The hours and days that have a summary. */
  periods(): Period[];
  /** Of the monitor `id`, or of all. A missing or damaged summary has none. Throws if the disk hangs. */
  read<Part extends keyof Parts>(period: Period, part: Part, id?: string): Iterable<readonly [id: string, Parts[Part]]>;
  /** `period`: an hour or a day. */
  write(period: Period, summary: Summary): Promise<void>;
  remove(isExpired: (period: Period) => boolean): Promise<void>;
  /** Undefined: missing or damaged. */
  readOpen(): { readonly open: OpenHours; readonly progress: Progress } | undefined;
  /** `open` must not change meanwhile. */
  writeOpen(open: OpenHours, progress: Progress): Promise<void>;
}

/** `dataFolder`: the data directory. Creates nothing before the first write. */
export function openSummaryFiles(host: Host, dataFolder: string, warn: Warn, subfolder = ''): SummaryFiles {
  const folder = join(dataFolder, 'uptime', 'v1', subfolder);
  const openPath = join(folder, 'open');
  const pathOf = ([from, to]: Period) =>
    join(folder, to - from === dayMs ? `${formatTime(from).slice(0, 10)}.day` : `${formatTime(from).slice(0, 13)}.hour`);
  const reported = new Set<string>();

  return {
    periods: () => (host.files.existsSync(folder) ? host.files.readdirSync(folder) : []).flatMap(periodOfName),
    *read(period, part, id) {
      const path = pathOf(period);
      try {
        if (host.files.existsSync(path)) yield* readKeyedFile<Parts[typeof part]>(host.files, path, part === 'timings' ? 1 : 0, id);
      } catch (error) {
        if (isDiskHung(error)) throw error;
        const remedy = 'restore the file from a backup, or delete it; until then its period has no data';
        if (!reported.has(path)) warn({ file: path, reason: (error as Error).message, remedy }, 'cannot read a summary of uptime');
        reported.add(path);
      }
    },
    async write(period, { timelines, timings }) {
      if (timelines.size + timings.size === 0) return;
      await replaceInBackground(host.files, pathOf(period), await runInSlices(host.time, encodeKeyedFile([timelines, timings])));
    },
    async remove(isExpired) {
      const names = (await unlessMissing(host.files.promises.readdir(folder))) ?? [];
      for (const period of names.flatMap(periodOfName).filter(isExpired)) await host.files.promises.rm(pathOf(period), { force: true });
    },
    readOpen() {
      if (!host.files.existsSync(openPath)) return undefined;
      try {
        const [head = '', ...lines] = gunzipSync(host.files.readFileSync(openPath)).toString().split('\n');
        const { from, position, at } = JSON.parse(head) as Progress & { readonly from: number };
        return { open: { from, tracks: new Map(lines.map((line) => JSON.parse(line) as [string, Track])) }, progress: { position, at } };
      } catch (error) {
        warn(
          { reason: (error as Error).message, copy: keepDamaged(host.files, openPath) },
          'open hours of uptime are damaged, reading the log again',
        );
        return undefined;
      }
    },
    async writeOpen({ from, tracks }, progress) {
      function* text(): Generator<undefined, string> {
        const lines = [JSON.stringify({ from, ...progress })];
        for (const entry of tracks) {
          lines.push(JSON.stringify(entry));
          yield;
        }
        return lines.join('\n');
      }
      await replaceInBackground(
        host.files,
        openPath,
        await host.time.waitFor(promisify(gzip)(await runInSlices(host.time, text()), { level: 1 })),
      );
    },
  };
}

function periodOfName(name: string): Period[] {
  const [, day, hour] = /^(\d{4}-\d\d-\d\d)(?:\.day|T(\d\d)\.hour)$/.exec(name) ?? [];
  const from = Date.parse(`${day}T${hour ?? '00'}:00:00Z`);
  return day === undefined ? [] : [[from, from + (hour === undefined ? dayMs : hourMs)]];
}
