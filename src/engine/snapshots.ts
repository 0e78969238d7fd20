/**
 * Snapshots of the state on disk. They are caches: a start, or a question about the past, applies only some events of the log instead of
 * all of them. A file is one line of JSON metadata, followed by the bytes of the state. A snapshot that is damaged, was made by
 * other projections or does not match the log is skipped with a warning. The key of this node authenticates it, because the hash chain of
 * the log does not cover it.
 *
 *     snapshots/0000000000100000.snapshot    {"snapshot":1,"node":...,"position":100000,"at":...,"batchHash":...,...}\n bytes
 *     snapshots/writing                      written and synced before it is renamed
 */
import assert from 'node:assert/strict';
import { createHmac, type Hmac, timingSafeEqual } from 'node:crypto';
import { dirname, join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import { sha256, timestamp } from '../base/values/scalars.ts';
import type { LogPlace } from '../events/event.ts';
import type { Files } from '../platform/host/files.ts';
import type { Warn } from '../platform/logger.ts';
import { syncFolderInBackground } from '../platform/synced-files.ts';
import { foldVersion } from '../projections/fold-version.ts';
import { decodeState, encodeInPieces } from '../projections/snapshot.ts';
import type { MutableState, State } from '../projections/state.ts';
import { restoreCheckpoint } from './checkpoint-state.ts';
import type { EventLog, LogEnd } from './log/log.ts';
import { activeLogLimits, type LogLimits } from './log-limits.ts';

/** The newest ones are always kept: if one of them is damaged, the other can still be used. */
const snapshotsMin = 2;
/** Older ones may use this share of the size of the log, `log.max_bytes`. */
const shareOfLog = 1 / 8;
/** Unusable snapshots that a warning lists. */
const reasonsMax = 5;
/** The header has a few hundred bytes, padded with spaces. */
const headerBytes = 1024;
const headerBytesMax = 4096;
/** Size of the write buffer. */
const bytesAtOnce = 1024 * 1024;

export const snapshotHeader = z.object({
  /** Layout of the file. */
  snapshot: z.literal(1),
  node: z.string(),
  position: z.int().positive(),
  at: timestamp,
  /** Hash of the batch that ends at `position`. */
  batchHash: sha256,
  foldVersion: z.int(),
  /** HMAC of the bytes behind this line, and of the other fields. */
  mac: sha256,
});
type Header = z.output<typeof snapshotHeader>;

export interface SnapshotFolder {
  /**
   * The state of the newest snapshot that matches the log, or else of the newest checkpoint; undefined if there is none. `isIncluded`
   * receives the position and time of each one; default: all are.
   */
  restore(log: EventLog, isIncluded?: (place: LogPlace) => boolean): Promise<MutableState | undefined>;
  /** Removes snapshots before `position`, the new beginning of the log: the events after them were deleted. */
  removeBefore(position: number): Promise<void>;
  /** Writes the state, which ends with the batch at `end`, and removes older ones that exceed their share of the disk. */
  write(state: State, node: string, end: LogEnd): Promise<void>;
}

/** `folder`: in the data directory. `key`: a secret of this node. `warn` receives each skipped snapshot and the reason. */
export function openSnapshotFolder(
  files: Files,
  folder: string,
  key: Uint8Array,
  warn: Warn,
  limitsOf: (state: State) => LogLimits = activeLogLimits,
): SnapshotFolder {
  const names = async () =>
    (await files.promises.readdir(folder).catch(() => []))
      .filter((name) => /^\d{16}\.snapshot$/.test(name))
      .sort()
      .reverse();
  /** They can never be used again, and are removed when a new one exists. */
  const unusable = new Set<string>();

  return {
    async restore(log, isIncluded = () => true) {
      const reasons: string[] = [];
      let restored: MutableState | undefined;
      const all = await names();
      for (const name of all.slice(await countExcluded(files, folder, all, isIncluded))) {
        const outcome = await restoreFrom(files, join(folder, name), key, log, isIncluded);
        if (outcome === undefined) continue;
        if (typeof outcome !== 'string') {
          restored = outcome;
          break;
        }
        unusable.add(name);
        reasons.push(`${name}: ${outcome}`);
      }
      restored ??= await restoreCheckpoint(files, dirname(folder), log, isIncluded);
      if (reasons.length > reasonsMax) reasons.splice(reasonsMax, Infinity, `${reasons.length - reasonsMax} more`);
      if (reasons.length > 0) {
        warn({ reasons, replayFrom: restored?.position ?? 0 }, 'unusable snapshots skipped');
      }
      return restored;
    },

    async removeBefore(position) {
      for (const name of await names())
        if (Number.parseInt(name, 10) < position) await files.promises.rm(join(folder, name), { force: true });
    },

    async write(state, node, end) {
      const { position, at } = state;
      const pieces = encodeInPieces(state);
      const batchHash = Buffer.from(end.hash).toString('hex');
      await files.promises.mkdir(folder, { recursive: true, mode: 0o700 });
      const writing = join(folder, 'writing');
      await writeSynced(files, writing, pieces, key, { snapshot: 1, node, position, at, batchHash, foldVersion });
      await files.promises.rename(writing, join(folder, `${String(position).padStart(16, '0')}.snapshot`));
      await syncFolderInBackground(files, folder);
      const kept: SnapshotFile[] = [];
      for (const name of await names()) {
        const path = join(folder, name);
        if (!(await isOfKnownVersion(files, path))) continue;
        if (unusable.has(name)) await files.promises.rm(path, { force: true });
        else kept.push({ name, bytes: await sizeOf(files, path) });
      }
      unusable.clear();
      for (const name of surplusOf(kept, shareOfLog * limitsOf(state).max_bytes))
        await files.promises.rm(join(folder, name), { force: true });
    },
  };
}

/** How many of the newest snapshots are not included, at least. A month has thousands, so they are searched by bisection. */
async function countExcluded(
  files: Files,
  folder: string,
  names: readonly string[],
  isIncluded: (place: LogPlace) => boolean,
): Promise<number> {
  let [low, high] = [0, names.length];
  while (low < high) {
    // Most readers need the newest one.
    const middle = low === 0 ? 0 : Math.floor((low + high) / 2);
    const header = await headerIn(files, join(folder, names[middle] as string));
    if (header === undefined || isIncluded(header)) high = middle;
    else low = middle + 1;
  }
  return low;
}

async function headerIn(files: Files, path: string): Promise<Header | undefined> {
  try {
    return snapshotHeader.parse(JSON.parse((await readStart(files, path)).toString().split('\n', 1).join()));
  } catch {
    return undefined;
  }
}

/** Only these are removed to make room: a newer program may be able to use the others. */
async function isOfKnownVersion(files: Files, path: string): Promise<boolean> {
  const header = await headerIn(files, path);
  return header !== undefined && header.foldVersion <= foldVersion;
}

/** Retention may have removed it meanwhile. */
async function sizeOf(files: Files, path: string): Promise<number> {
  return (await files.promises.stat(path).catch(() => undefined))?.size ?? 0;
}

interface SnapshotFile {
  readonly name: string;
  readonly bytes: number;
}

/**
 * The snapshots to remove so that the others have at most `bytesMax`; newest first. Removes the one between the two nearest neighbours each
 * time, so that the rest is spread evenly over the log.
 */
export function surplusOf(files: readonly SnapshotFile[], bytesMax: number): readonly string[] {
  const kept = [...files];
  const surplus: string[] = [];
  let bytes = kept.reduce((sum, file) => sum + file.bytes, 0);
  const positionOf = (index: number) => Number.parseInt(kept[index]?.name ?? '0', 10);
  while (bytes > bytesMax && kept.length > snapshotsMin) {
    let found = snapshotsMin;
    const gapAt = (index: number) => positionOf(index - 1) - positionOf(index + 1);
    for (let index = snapshotsMin + 1; index < kept.length; index += 1) if (gapAt(index) <= gapAt(found)) found = index;
    const [removed] = kept.splice(found, 1) as [SnapshotFile];
    surplus.push(removed.name);
    bytes -= removed.bytes;
  }
  return surplus;
}

/** The state, or why it cannot be used; undefined if it is not included. */
async function restoreFrom(
  files: Files,
  path: string,
  key: Uint8Array,
  log: EventLog,
  isIncluded: (place: LogPlace) => boolean,
): Promise<MutableState | string | undefined> {
  try {
    const start = await readStart(files, path);
    const lineEnd = start.indexOf('\n');
    const header = snapshotHeader.safeParse(JSON.parse(start.toString('utf8', 0, Math.max(lineEnd, 0))));
    if (!header.success) return 'it is not a snapshot';
    if (!isIncluded({ position: header.data.position, at: header.data.at })) return undefined;
    if (header.data.foldVersion !== foldVersion) return `it has fold version ${header.data.foldVersion}, not ${foldVersion}`;
    const body = (await files.promises.readFile(path)).subarray(lineEnd + 1);
    const problem = await mismatchOf(header.data, body, key, log);
    return problem ?? decodeState(body);
  } catch (error) {
    return `it cannot be read: ${(error as Error).message}`;
  }
}

/** The header, without the rest of the file. */
async function readStart(files: Files, path: string): Promise<Buffer> {
  const file = await files.promises.open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(headerBytesMax), 0, headerBytesMax, 0);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/**
 * Returns why a snapshot cannot be used; undefined if it can.
 *
 *     made by another version of the projections                          skipped
 *     damaged, or written without the key of this node                    skipped
 *     from another node, or its batch is not in the log                   skipped
 *     before the log's beginning                                          skipped: the events after it were deleted
 *     later than the event after it                                       skipped: time would decrease
 */
async function mismatchOf(header: Header, body: Uint8Array, key: Uint8Array, log: EventLog): Promise<string | undefined> {
  const { mac, ...fields } = header;
  const expected = macOf(createHmac('sha256', key).update(body), fields);
  if (!timingSafeEqual(Buffer.from(mac, 'hex'), expected)) return 'it is damaged, or was written by another program';
  if (header.node !== log.node) return `it is of node ${header.node}`;
  if (header.position > log.end.position) return `the log ends at position ${log.end.position}`;
  if (header.position < log.oldest.position) return `the log begins at position ${log.oldest.position}`;
  let isFirst = true;
  for await (const { last, at, hash } of log.read({ from: header.position })) {
    if (isFirst && (last !== header.position || Buffer.from(hash).toString('hex') !== header.batchHash)) {
      return `the log has another batch at position ${header.position}`;
    }
    if (!isFirst) return at < header.at ? 'the next event in the log is earlier' : undefined;
    isFirst = false;
  }
  return isFirst ? 'the log does not reach it' : undefined;
}

type HeaderFields = Omit<Header, 'mac'>;

function macOf(ofBody: Hmac, fields: HeaderFields): Buffer {
  return ofBody.update(JSON.stringify(fields)).digest();
}

/** The header contains the MAC of the body and is written last, so only a few chunks are in memory at a time. */
async function writeSynced(files: Files, path: string, pieces: Iterable<Uint8Array>, key: Uint8Array, fields: HeaderFields): Promise<void> {
  const file = await files.promises.open(path, 'w', 0o600);
  try {
    const hash = createHmac('sha256', key);
    let at = headerBytes;
    let waiting: Uint8Array[] = [];
    let bytes = 0;
    const flush = async () => {
      const { bytesWritten } = await file.writev(waiting, at);
      if (bytesWritten !== bytes) throw new Error(`only ${bytesWritten} of ${bytes} bytes were written`);
      at += bytes;
      waiting = [];
      bytes = 0;
    };
    for (const piece of pieces) {
      hash.update(piece);
      waiting.push(piece);
      bytes += piece.length;
      if (bytes >= bytesAtOnce) await flush();
      else await nextTurn();
    }
    if (bytes > 0) await flush();
    const header = Buffer.from(`${JSON.stringify({ ...fields, mac: macOf(hash, fields).toString('hex') }).padEnd(headerBytes - 1)}\n`);
    assert.equal(header.length, headerBytes, 'the header of a snapshot has a fixed size');
    await file.write(header, 0, headerBytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
}
