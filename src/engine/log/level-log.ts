/**
 * The log on disk: one LevelDB record for each new batch. Older batches are packed into larger records (`packed-records.ts`), which are read
 * several times faster. Up to four metadata records: `format`, `node`, `begins` (the first position, if older events were deleted) and
 * `synced` (the last synced end). A directory that does not match its metadata is rejected when it is opened; nothing is repaired. A separate
 * file also records the synced position (`level-integrity.ts`).
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { type Codec, codec as ownCodec } from './batch-codec.ts';
import type { BatchStore } from './batch-store.ts';
import { type ChainedLogOptions, openChainedLog } from './chained/chained-log.ts';
import type { Beginning } from './chained/log-bounds.ts';
import { type ChainStart, type Link, linkOf, type StoredRecord, sameHash, verifiedLinks, wholeChain } from './hash-chain.ts';
import { anotherNodes, errorFor, noLog, tailLost } from './level-errors.ts';
import { inspectFiles } from './level-files.ts';
import { createSyncedPositionFile, readSyncedPosition } from './level-integrity.ts';
import {
  batchAt,
  batchesEnd,
  batchesOf,
  beginsKey,
  type ChainPosition,
  chunkBytesMax,
  chunks,
  type Database,
  directoryFormat,
  encodeChainPosition,
  formatKey,
  formatValue,
  keyOfPosition,
  nodeKey,
  readChainPosition,
  recordFor,
  recordsFor,
  replaceByPacked,
  syncedKey,
} from './level-records.ts';
import { broken, type EventLog, type LogEnd, LogError, noHash, tooNew } from './log.ts';
import { createPacker } from './packed-records.ts';

export interface LevelLogOptions {
  readonly directory: string;
  /**
   * Name of the node; required to create a log. An existing log keeps its name, unless a name was configured
   * explicitly.
   */
  readonly node?: string;
  /** Whether the name was configured explicitly, so that a different name in the log is an error. Default false. */
  readonly nodeIsExplicit?: boolean;
  /** Default true. */
  readonly createIfMissing?: boolean;
  /** Default: the program's own. */
  readonly codec?: Codec;
  /** Size of LevelDB's write buffer, and of one file of its own log, before it writes a table. Default 4 MiB. */
  readonly writeBufferBytes?: number;
  /** Whether other threads may open the log too. Only for a copy that `inspectFiles` accepted, and none may append. Default false. */
  readonly multithreading?: boolean;
}

/** The batches of a log directory, and the valid range found when it was opened. */
export type LevelStore = Pick<ChainedLogOptions, 'store' | 'node' | 'codec' | 'end'> & { readonly start: Beginning };

/** Opens or creates the log. Errors have a `LogErrorCode`. */
export async function openLevelLog(options: LevelLogOptions): Promise<EventLog> {
  return openChainedLog(await openLevelStore(options));
}

/** Opens only the store. */
export async function openLevelStore(options: LevelLogOptions): Promise<LevelStore> {
  const { directory, codec = ownCodec, writeBufferBytes = 4 * 1024 * 1024 } = options;
  const database = await openDatabase(directory, options.createIfMissing ?? true, writeBufferBytes, options.multithreading);
  try {
    const node = await readIdentity(database, options);
    const store = levelStore(database, () => openDatabase(directory, false, writeBufferBytes), writeBufferBytes);
    const end = await findEnd(database, store, codec, node);
    const start = await findStart(database, store, end, codec, node);
    return { store, node, codec, end, start };
  } catch (error) {
    await database.close();
    throw errorFor(directory, error);
  }
}

/** Writes the batches of an existing log unchanged. */
export interface LevelLogWriter {
  /** Writes one batch; `end` is the end of the log after it. The caller guarantees the hash chain. */
  write(record: StoredRecord, end: LogEnd): Promise<void>;
  /** Syncs what was written. */
  close(): Promise<void>;
}

/** Creates a log in an empty directory; it begins with the batch at `start`. */
export async function writeLevelLog(directory: string, node: string, start: ChainStart = wholeChain): Promise<LevelLogWriter> {
  if (existsSync(join(directory, 'CURRENT'))) {
    const remedy = 'Pass a new or empty directory.';
    throw new LogError('log-in-use', `${directory} already contains a log.`, remedy);
  }
  const writeBufferBytes = 4 * 1024 * 1024;
  const database = await openDatabase(directory, true, writeBufferBytes);
  await readIdentity(database, { directory, node });
  const store = levelStore(database, () => Promise.resolve(database), writeBufferBytes);
  if (start.position > 1) await database.put(beginsKey, encodeChainPosition({ ...start, hash: start.previousHash }));
  const packer = createPacker();
  let last: LogEnd | undefined;
  let waiting = database.batch();
  let waitingBytes = 0;

  /** All of them end at `end`. */
  async function writeRecords(records: readonly StoredRecord[], end: LogEnd, isLast: boolean): Promise<void> {
    const { first, bytes } = recordFor(records);
    waiting.put(keyOfPosition(first), bytes);
    waitingBytes += bytes.length;
    if (waitingBytes < chunkBytesMax && !isLast) return;
    await waiting.put(syncedKey, encodeChainPosition(end)).write({ sync: true });
    waiting = database.batch();
    waitingBytes = 0;
  }

  return {
    async write(record, end) {
      const complete = packer.add(record);
      if (complete !== undefined) await writeRecords(complete, last as LogEnd, false);
      last = end;
    },
    async close() {
      if (last !== undefined) {
        await writeRecords(packer.take(), last, true);
        await store.sync(last);
      }
      await store.close();
    },
  };
}

async function openDatabase(
  directory: string,
  createIfMissing: boolean,
  writeBufferSize: number,
  multithreading = false,
): Promise<Database> {
  try {
    // Another thread may have opened it, and LevelDB then changes its files at any time.
    const hasLog = multithreading ? existsSync(join(directory, 'CURRENT')) : (await inspectFiles(directory)) !== undefined;
    // LevelDB would create files in a directory that is only read.
    if (!hasLog && !createIfMissing) throw noLog(directory);
    const database: Database = new ClassicLevel(directory, {
      keyEncoding: 'buffer',
      valueEncoding: 'view',
      createIfMissing: !hasLog,
      writeBufferSize,
      multithreading,
    });
    await database.open();
    return database;
  } catch (error) {
    throw errorFor(directory, error);
  }
}

/** Reads the node name of the log. A new directory becomes the log of `node`. */
async function readIdentity(database: Database, { directory, node, nodeIsExplicit = false }: LevelLogOptions): Promise<string> {
  const [format, owner] = (await database.getMany([formatKey, nodeKey])).map((value) => value && Buffer.from(value).toString());
  if (format === undefined || owner === undefined) {
    const isEmpty = (await database.keys({ limit: 1 }).all()).length === 0;
    if (!isEmpty) throw broken(`directory ${directory}`, 'it contains records, but no node name');
    if (node === undefined) throw noLog(directory);
    await database.batch().put(formatKey, formatValue).put(nodeKey, Buffer.from(node)).write({ sync: true });
    return node;
  }
  if (Number(format) > directoryFormat) throw tooNew(`directory ${directory}`, `format ${format}`);
  if (!(Number(format) >= 1)) throw broken(`directory ${directory}`, `unknown format ${format}`);
  if (nodeIsExplicit && node !== undefined && owner !== node) throw anotherNodes(directory, owner, node);
  return owner;
}

/**
 * Finds the end of the log, after checking that the last synced batch exists and that everything after it is valid.
 */
async function findEnd(database: Database, store: BatchStore, codec: Codec, node: string): Promise<LogEnd> {
  const syncedEnd = await readSynced(database);
  const syncedUpTo = Math.max(syncedEnd.position, await readSyncedPosition(database.location));
  const final = await batchAt(database);
  if (final === undefined) {
    if (syncedUpTo > 0) throw tailLost(syncedUpTo, 0);
    return { position: 0, at: 0, hash: noHash };
  }
  const last = linkOf(final);
  if (syncedUpTo > last.last) throw tailLost(syncedUpTo, last.last);
  await checkTail(store, syncedEnd, last);
  const { at } = codec.decodeBatch(last.bytes, last.first, node, last.hash);
  const end = { position: last.last, at, hash: last.hash };
  // Batches that a killed process did not sync may exist only in the kernel's cache.
  if (syncedEnd.position < end.position) await store.sync(end);
  return end;
}

/** Checks that the last batch recorded as synced exists unchanged, and that the hash chain after it is valid. */
async function checkTail(store: BatchStore, syncedEnd: ChainPosition, last: Link): Promise<void> {
  const from = Math.max(syncedEnd.position, 1);
  let isFirst = syncedEnd.position > 0;
  for await (const links of verifiedLinks(store.read(from), from, { position: last.last, hash: last.hash })) {
    const link = links[0];
    if (!isFirst || link === undefined) continue;
    isFirst = false;
    if (link.last !== syncedEnd.position || !sameHash(link.hash, syncedEnd.hash)) {
      throw broken(`position ${syncedEnd.position}`, 'the batch differs from the one that was synced');
    }
  }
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

/** Finds the beginning of the log, after checking that the recorded first batch exists and may begin a log. */
async function findStart(database: Database, store: BatchStore, end: LogEnd, codec: Codec, node: string): Promise<Beginning> {
  const { position, hash: previousHash } = await readChainPosition(database, beginsKey, { position: 1, hash: noHash });
  const [entry] = await database.iterator({ gte: keyOfPosition(position), lt: batchesEnd, limit: 1 }).all();
  if (entry === undefined && position === 1) return { position, at: 0, previousHash };
  const [first] = entry === undefined ? [] : batchesOf(entry);
  const link = first && linkOf(first);
  if (link?.first !== position || !sameHash(link.previousHash, previousHash)) {
    const found = link === undefined ? 'there are no later batches' : `the next one begins at position ${link.first}`;
    throw broken(`position ${position}`, `the first batch of the log is missing: ${found}`);
  }
  // A damaged batch must not be mistaken for one of a newer version.
  for await (const links of verifiedLinks(store.read(position), position, end)) if (links.length > 0) break;
  const { at, events } = codec.decodeBatch(link.bytes, link.first, node, link.hash);
  if (position > 1 && events[0]?.type !== 'log.checkpoint') {
    throw broken(`position ${position}`, 'the log begins with neither position 1 nor a checkpoint');
  }
  return { position, at, previousHash };
}

function readSynced(database: Database): Promise<ChainPosition> {
  return readChainPosition(database, syncedKey, { position: 0, hash: noHash });
}

/** Upper bound for the size of keys, metadata and LevelDB's overhead in one write. */
const bufferMargin = 32 * 1024;
/** Batches that are removed in one step: some milliseconds of work, during which appending waits. */
const removedAtOnce = 4096;

function levelStore(opened: Database, openAgain: () => Promise<Database>, writeBufferBytes: number): BatchStore {
  let database = opened;
  const syncedPositionFile = createSyncedPositionFile(opened.location);
  /** The newest batches, each of which has a record of its own. */
  let packer = createPacker();

  /**
   * LevelDB syncs only the current file of its own log. When its buffer is full it continues in a new file, and a
   * later sync does not include the old one: a power loss could then leave a gap *before* acknowledged batches. So
   * the batch that may fill the buffer is synced, and a file is always complete before the next one begins.
   */
  function mayFillBuffer(bytes: number): boolean {
    return Number(database.getProperty('leveldb.approximate-memory-usage')) + bytes + bufferMargin > writeBufferBytes;
  }

  return {
    async write(record, end, sync) {
      // The chained form of a batch is several times faster than the array form.
      const batch = database.batch().put(keyOfPosition(record.first), record.bytes);
      const single = packer.add(record);
      const packedBytes = single === undefined || single.length === 1 ? 0 : replaceByPacked(batch, single);
      const isSynced = sync || mayFillBuffer(record.bytes.length + packedBytes);
      if (isSynced) batch.put(syncedKey, encodeChainPosition(end));
      await batch.write({ sync: isSynced });
      if (isSynced) syncedPositionFile.write(end.position);
      return isSynced;
    },
    async sync(end) {
      // LevelDB does not sync an empty batch, so the sync record is written.
      await database.batch().put(syncedKey, encodeChainPosition(end)).write({ sync: true });
      syncedPositionFile.write(end.position);
    },
    async recover(synced, records, end, isOurs) {
      // After a failed write LevelDB rejects all others, even when there is space again; it must be reopened.
      await syncedPositionFile.close();
      await database.close();
      database = await openAgain();
      await checkSynced(database, synced, isOurs);
      packer = createPacker();
      const batch = database.batch();
      for await (const key of database.keys({ gt: keyOfPosition(synced.position), lt: batchesEnd })) batch.del(key);
      // The record of the last synced batch may also contain later ones.
      const [entry] = await database.iterator({ lte: keyOfPosition(synced.position), reverse: true, limit: 1 }).all();
      if (entry !== undefined) batch.put(entry[0], recordFor(batchesOf(entry).filter(({ first }) => first <= synced.position)).bytes);
      for (const { first, bytes } of recordsFor(records)) batch.put(keyOfPosition(first), bytes);
      await batch.put(formatKey, formatValue).put(syncedKey, encodeChainPosition(end)).write({ sync: true });
      syncedPositionFile.write(end.position);
    },
    async *read(from) {
      let snapshot: ReturnType<Database['snapshot']> | undefined;
      try {
        // Batches may be packed between two reads.
        snapshot = database.snapshot();
        const [start] = await database.keys({ lte: keyOfPosition(from), reverse: true, limit: 1, snapshot }).all();
        let isFirst = true;
        for await (const chunk of chunks(database, start ?? keyOfPosition(0), snapshot)) {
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
      const [entry] = await database.keys({ gte: keyOfPosition(position), limit: 1 }).all();
      assert(entry?.equals(keyOfPosition(position)), `no record begins at position ${position}`);
      await database
        .batch()
        .put(beginsKey, encodeChainPosition({ position, hash: previousHash }))
        .write({ sync: true });
    },
    async remove(from, before) {
      const keys = await database.keys({ gte: keyOfPosition(from), lt: keyOfPosition(before), limit: removedAtOnce }).all();
      if (keys.length === 0) return undefined;
      // `clear` would write without a sync, and could leave an incomplete file of LevelDB's log.
      const batch = database.batch();
      for (const key of keys) batch.del(key);
      await batch.write({ sync: true });
      return keys.length < removedAtOnce ? undefined : Number((keys.at(-1) as Buffer).readBigUInt64BE()) + 1;
    },
    async reclaim(from, before) {
      try {
        // Compaction begins with a new file of LevelDB's log, so concurrent writes must sync.
        await database.compactRange(keyOfPosition(from), keyOfPosition(before));
      } catch (error) {
        throw errorFor(database.location, error);
      }
    },
    async size(from) {
      const inTables = await database.approximateSize(keyOfPosition(from), batchesEnd);
      return inTables + Number(database.getProperty('leveldb.approximate-memory-usage'));
    },
    async close() {
      await syncedPositionFile.close();
      await database.close();
    },
  };
}
