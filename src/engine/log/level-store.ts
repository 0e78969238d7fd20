/**
 * Writes and reads the batches of an open LevelDB directory. Each write adds one batch, and replaces older records by larger ones in the
 * same atomic write:
 *
 *     a record for each batch  ->  a packed record of 32 KiB (`packed-records.ts`)  ->  a block of 2 MiB, by columns (`blocks`)
 *
 * LevelDB holds its mutex while it creates and deletes files, and properties, snapshots and iterators take that mutex in the calling
 * thread. They are used only directly after a background call has had the mutex, so that a disk that hangs does not block the event loop.
 */
import assert from 'node:assert/strict';
import { machine } from '../../platform/host/machine.ts';
import type { BatchStore } from './batch-store.ts';
import { createBlockMaker } from './blocks/block-maker.ts';
import { errorFor, tailLost } from './directory-errors.ts';
import { linkOf, type StoredRecord, sameHash } from './hash-chain.ts';
import { limitMessages } from './level-files.ts';
import { createSyncedPositionFile } from './level-integrity.ts';
import {
  batchAt,
  batchesEnd,
  batchesOf,
  beginsKey,
  chunks,
  type Database,
  encodeChainPosition,
  formatKey,
  formats,
  formatValue,
  keyOfPosition,
  readSynced,
  recordFor,
  recordsFor,
  replaceRecords,
  syncedKey,
} from './level-records.ts';
import { broken, type LogEnd } from './log.ts';
import { createPacker } from './packed-records.ts';

export interface StoreOptions {
  readonly openAgain: () => Promise<Database>;
  /** Of the directory. */
  readonly format: number;
  readonly writeBufferBytes: number;
  readonly blockBytes: number;
  readonly onBlockFailure: (position: number, error: Error) => void;
}

/** Upper bound for the size of keys, metadata and LevelDB's overhead in one write. */
const bufferMargin = 32 * 1024;
/** Batches that are removed in one step: some milliseconds of work, during which appending waits. */
const removedAtOnce = 4096;

const memoryBytesOf = (database: Database): number => Number(database.getProperty('leveldb.approximate-memory-usage'));

export function levelStore(opened: Database, options: StoreOptions): BatchStore {
  const { openAgain, writeBufferBytes, blockBytes, onBlockFailure } = options;
  let database = opened;
  let { format } = options;
  const syncedPositionFile = createSyncedPositionFile(opened.location);
  /** The newest batches, each of which has a record of its own. */
  let packer = createPacker();
  let blocks = createBlockMaker(machine.time, blockBytes, onBlockFailure);
  /** Records before it are being deleted. */
  let beginning = 1;
  /** The size of LevelDB's buffers after the last write. Only a write increases it. */
  let memoryBytes = memoryBytesOf(opened);
  let unlocking: Promise<unknown> | undefined;

  /** Returns the approximate size of the changes. */
  function replaceOlder(batch: ReturnType<Database['batch']>, singles: readonly StoredRecord[], packed: StoredRecord | undefined): number {
    const ready = blocks.take().filter(({ block }) => block.first >= beginning);
    let bytes = packed !== undefined && singles.length > 1 ? replaceRecords(batch, singles, packed) : 0;
    for (const { block, replaced } of ready) bytes += replaceRecords(batch, replaced, block);
    if (bytes === 0) return 0;
    format = Math.max(format, ready.length > 0 ? formats.blocks : formats.packed);
    batch.put(formatKey, formatValue(format));
    return bytes;
  }

  /**
   * LevelDB syncs only the current file of its own log. When its buffer is full it continues in a new file, and a
   * later sync does not include the old one: a power loss could then leave a gap *before* acknowledged batches. So
   * the batch that may fill the buffer is synced, and a file is always complete before the next one begins.
   */
  function mayFillBuffer(bytes: number): boolean {
    return memoryBytes + bytes + bufferMargin > writeBufferBytes;
  }

  async function commit(batch: ReturnType<Database['batch']>, sync: boolean): Promise<void> {
    await batch.write({ sync });
    memoryBytes = memoryBytesOf(database);
  }

  /** Waits for LevelDB's mutex in another thread. Concurrent callers share that thread. */
  function unlocked(): Promise<unknown> {
    unlocking ??= database
      .approximateSize(batchesEnd, batchesEnd)
      .catch(() => undefined)
      .finally(() => {
        unlocking = undefined;
      });
    return unlocking;
  }

  /** After a failed write LevelDB rejects all others, even when there is space again. */
  async function reopen(synced: LogEnd): Promise<void> {
    // A write that completed after its deadline has recorded a position that the log may not reach again before a crash.
    syncedPositionFile.write(synced.position);
    await syncedPositionFile.close();
    await unlocked();
    await database.close();
    database = await openAgain();
  }

  return {
    async write(record, end, sync) {
      // The chained form of a batch is several times faster than the array form.
      const batch = database.batch().put(keyOfPosition(record.first), record.bytes);
      const singles = packer.add(record);
      const packed = singles && recordFor(singles);
      const replacedBytes = replaceOlder(batch, singles ?? [], packed);
      const isSynced = sync || mayFillBuffer(record.bytes.length + replacedBytes);
      if (isSynced) batch.put(syncedKey, encodeChainPosition(end));
      await commit(batch, isSynced);
      if (isSynced) syncedPositionFile.write(end.position);
      if (packed !== undefined) await blocks.add(packed);
      return isSynced;
    },
    async sync(end) {
      // LevelDB does not sync an empty batch, so the sync record is written.
      await commit(database.batch().put(syncedKey, encodeChainPosition(end)), true);
      syncedPositionFile.write(end.position);
    },
    async recover(synced, records, end, isOurs, isReopened) {
      if (!isReopened) await reopen(synced);
      await unlocked();
      await checkSynced(database, synced, isOurs);
      packer = createPacker();
      blocks = createBlockMaker(machine.time, blockBytes, onBlockFailure);
      format = Math.max(format, formats.packed);
      const batch = database.batch();
      for await (const key of database.keys({ gt: keyOfPosition(synced.position), lt: batchesEnd })) batch.del(key);
      // The record of the last synced batch may also contain later ones.
      const [entry] = await database.iterator({ lte: keyOfPosition(synced.position), reverse: true, limit: 1 }).all();
      if (entry !== undefined) batch.put(entry[0], recordFor(batchesOf(entry).filter(({ first }) => first <= synced.position)).bytes);
      for (const { first, bytes } of recordsFor(records)) batch.put(keyOfPosition(first), bytes);
      await commit(batch.put(formatKey, formatValue(format)).put(syncedKey, encodeChainPosition(end)), true);
      syncedPositionFile.write(end.position);
    },
    async *read(from) {
      let snapshot: ReturnType<Database['snapshot']> | undefined;
      try {
        await unlocked();
        // Batches may be packed between two reads.
        snapshot = database.snapshot();
        const [start] = await database.keys({ lte: keyOfPosition(from), reverse: true, limit: 1, snapshot }).all();
        let isFirst = true;
        for await (const chunk of chunks(database, start ?? keyOfPosition(0), snapshot, unlocked)) {
          const before = isFirst ? chunk.findLastIndex(({ first }) => first <= from) : 0;
          yield before > 0 ? chunk.slice(before) : chunk;
          isFirst = false;
        }
      } catch (error) {
        throw errorFor(database.location, error);
      } finally {
        await snapshot?.close();
      }
    },
    async recordStart({ position, previousHash }) {
      await unlocked();
      const [entry] = await database.keys({ gte: keyOfPosition(position), limit: 1 }).all();
      assert(entry?.equals(keyOfPosition(position)), `no record begins at position ${position}`);
      await commit(database.batch().put(beginsKey, encodeChainPosition({ position, hash: previousHash })), true);
      beginning = position;
    },
    async remove(from, before) {
      await unlocked();
      const keys = await database.keys({ gte: keyOfPosition(from), lt: keyOfPosition(before), limit: removedAtOnce }).all();
      if (keys.length === 0) return undefined;
      // `clear` would write without a sync, and could leave an incomplete file of LevelDB's log.
      const batch = database.batch();
      for (const key of keys) batch.del(key);
      await commit(batch, true);
      return keys.length < removedAtOnce ? undefined : Number((keys.at(-1) as Buffer).readBigUInt64BE()) + 1;
    },
    async reclaim(from, before) {
      try {
        // Compaction begins with a new file of LevelDB's log, so concurrent writes must sync.
        await database.compactRange(keyOfPosition(from), keyOfPosition(before));
        await limitMessages(database.location);
      } catch (error) {
        throw errorFor(database.location, error);
      }
    },
    async size(from) {
      const inTables = await database.approximateSize(keyOfPosition(from), batchesEnd);
      return inTables + memoryBytesOf(database);
    },
    async close() {
      await syncedPositionFile.close();
      await database.close();
    },
  };
}

/** Checks that the batch that ends at `synced` exists, and that no other process synced anything after it. */
async function checkSynced(database: Database, synced: LogEnd, isOurs: (hash: Uint8Array) => boolean): Promise<void> {
  const syncedEnd = await readSynced(database);
  if (syncedEnd.position < synced.position) throw tailLost(synced.position, syncedEnd.position);
  if (!sameHash(syncedEnd.hash, synced.hash) && !isOurs(syncedEnd.hash)) {
    throw broken(`position ${syncedEnd.position}`, 'another process appended to it meanwhile');
  }
  if (synced.position === 0) return;
  const batch = await batchAt(database, synced.position);
  const link = batch && linkOf(batch);
  if (link === undefined || link.last < synced.position) throw tailLost(synced.position, link?.last ?? 0);
  if (!sameHash(link.hash, synced.hash)) {
    throw broken(`position ${synced.position}`, 'the batch differs from the one that was synced');
  }
}
