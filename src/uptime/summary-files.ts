/**
 * The stored history of monitors, in `uptime/v1` of the data directory. Another layout gets another folder.
 *
 *     2026-12-26T14.hour, 2026-12-26.day   a summary: timelines and timings of all monitors in that hour or day in UTC
 *     open                                 the open hours and the position in the log that they include; JSON lines in gzip
 *     others/                              the same for the time of other nodes (`others-history.ts`)
 *     holders                              see `holders.ts`
 *
 * A summary is a hash table, so that one monitor is read without the others: the number of buckets, the offsets of their parts and of the
 * end (32 bits each, big-endian), and the parts. First come the timelines of all buckets, then their timings. A part is gzip, which has a
 * checksum, of one line for each monitor: its id, a space and JSON.
 */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readFileSync, readSync, rmSync } from 'node:fs';
import { open as openFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync, gzip, gzipSync } from 'node:zlib';
import { formatTime } from '../events/format-time.ts';
import type { Warn } from '../platform/logger.ts';
import { runInSlices } from '../platform/run-in-slices.ts';
import { keepDamaged, makeSyncedFolder, syncFolder } from '../platform/synced-files.ts';
import type { OpenHours, Track } from './open-hours.ts';
import { dayMs, hourMs, type Period, type Timeline } from './timeline.ts';
import type { Timings } from './timings.ts';

interface Parts {
  readonly timelines: Timeline;
  readonly timings: Timings;
}

/** By the id of the monitor. */
export type Summary = { readonly [Part in keyof Parts]: Map<string, Parts[Part]> };

/** The last event that was folded. */
export interface Progress {
  readonly position: number;
  readonly at: number;
}

export interface SummaryFiles {
  /** The hours and days that have a summary. */
  periods(): Period[];
  /** Of the monitor `id`, or of all. A missing or damaged summary has none. */
  read<Part extends keyof Parts>(period: Period, part: Part, id?: string): Iterable<readonly [id: string, Parts[Part]]>;
  /** `period`: an hour or a day. */
  write(period: Period, summary: Summary): Promise<void>;
  remove(period: Period): void;
  /** Undefined: missing or damaged. */
  readOpen(): { readonly open: OpenHours; readonly progress: Progress } | undefined;
  /** `open` must not change meanwhile. */
  writeOpen(open: OpenHours, progress: Progress): Promise<void>;
}

const monitorsPerBucket = 64;

/** `dataFolder`: the data directory. Creates nothing before the first write. */
export function openSummaryFiles(dataFolder: string, warn: Warn, subfolder = ''): SummaryFiles {
  const folder = join(dataFolder, 'uptime', 'v1', subfolder);
  const openPath = join(folder, 'open');
  const pathOf = ([from, to]: Period) =>
    join(folder, to - from === dayMs ? `${formatTime(from).slice(0, 10)}.day` : `${formatTime(from).slice(0, 13)}.hour`);
  const reported = new Set<string>();

  /** Does not block checks while the disk syncs. */
  async function replace(path: string, bytes: Uint8Array): Promise<void> {
    makeSyncedFolder(folder);
    const file = await openFile(`${path}.new`, 'w', 0o600);
    try {
      await file.writeFile(bytes);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(`${path}.new`, path);
    syncFolder(folder);
  }

  return {
    periods: () => (existsSync(folder) ? readdirSync(folder) : []).flatMap(periodOfName),
    *read(period, part, id) {
      const path = pathOf(period);
      let lines: readonly string[] = [];
      try {
        if (existsSync(path)) lines = readLines(path, part, id);
      } catch (error) {
        const remedy = 'restore the file from a backup, or delete it; until then its period has no data';
        if (!reported.has(path)) warn({ file: path, reason: (error as Error).message, remedy }, 'cannot read a summary of uptime');
        reported.add(path);
      }
      for (const line of lines) {
        const space = line.indexOf(' ');
        yield [line.slice(0, space), JSON.parse(line.slice(space + 1))];
      }
    },
    async write(period, summary) {
      if (summary.timelines.size + summary.timings.size > 0) await replace(pathOf(period), await runInSlices(encode(summary)));
    },
    remove: (period) => rmSync(pathOf(period), { force: true }),
    readOpen() {
      if (!existsSync(openPath)) return undefined;
      try {
        const [head = '', ...lines] = gunzipSync(readFileSync(openPath)).toString().split('\n');
        const { from, position, at } = JSON.parse(head) as Progress & { readonly from: number };
        return { open: { from, tracks: new Map(lines.map((line) => JSON.parse(line) as [string, Track])) }, progress: { position, at } };
      } catch (error) {
        warn({ reason: (error as Error).message, copy: keepDamaged(openPath) }, 'open hours of uptime are damaged, reading the log again');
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
      await replace(openPath, await promisify(gzip)(await runInSlices(text()), { level: 1 }));
    },
  };
}

function periodOfName(name: string): Period[] {
  const [, day, hour] = /^(\d{4}-\d\d-\d\d)(?:\.day|T(\d\d)\.hour)$/.exec(name) ?? [];
  const from = Date.parse(`${day}T${hour ?? '00'}:00:00Z`);
  return day === undefined ? [] : [[from, from + (hour === undefined ? dayMs : hourMs)]];
}

/** FNV-1a. */
function bucketOf(id: string, buckets: number): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < id.length; index++) hash = Math.imul(hash ^ id.charCodeAt(index), 0x01000193);
  return (hash >>> 0) % buckets;
}

function* encode({ timelines, timings }: Summary): Generator<undefined, Buffer> {
  const buckets = Math.ceil(Math.max(timelines.size, timings.size) / monitorsPerBucket);
  const table = Buffer.alloc(4 * (2 * buckets + 2));
  const parts: Buffer[] = [];
  let offset = table.length;
  table.writeUInt32BE(buckets);
  for (const values of [timelines, timings]) {
    const texts = new Array<string>(buckets).fill('');
    for (const [id, value] of values) {
      texts[bucketOf(id, buckets)] += `${id} ${JSON.stringify(value)}\n`;
      yield;
    }
    for (const text of texts) {
      const part = gzipSync(text);
      table.writeUInt32BE(offset, 4 * parts.push(part));
      offset += part.length;
      yield;
    }
  }
  table.writeUInt32BE(offset, table.length - 4);
  return Buffer.concat([table, ...parts]);
}

function readLines(path: string, part: keyof Parts, id: string | undefined): string[] {
  const file = openSync(path, 'r');
  try {
    const { size } = fstatSync(file);
    const bytesAt = (offset: number, length: number): Buffer => {
      if (length <= 0 || offset + length > size) throw new Error('the file is incomplete');
      const bytes = Buffer.allocUnsafe(length);
      readSync(file, bytes, 0, length, offset);
      return bytes;
    };
    const buckets = bytesAt(0, 4).readUInt32BE();
    const first = (part === 'timings' ? buckets : 0) + (id === undefined ? 0 : bucketOf(id, buckets));
    const offsets = bytesAt(4 + 4 * first, 4 + 4 * (id === undefined ? buckets : 1));
    const [from, to] = [offsets.readUInt32BE(), offsets.readUInt32BE(offsets.length - 4)];
    // Consecutive parts are one valid gzip stream.
    const text = gunzipSync(bytesAt(from, to - from));
    if (id === undefined) return text.toString().split('\n').slice(0, -1);
    let start = text.indexOf(`${id} `);
    while (start > 0 && text[start - 1] !== 0x0a) start = text.indexOf(`${id} `, start + 1);
    return start < 0 ? [] : [text.toString('utf8', start, text.indexOf('\n', start))];
  } finally {
    closeSync(file);
  }
}
