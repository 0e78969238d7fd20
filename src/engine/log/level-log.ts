/**
 * The log on disk: one LevelDB record for each new batch. Older batches are packed into larger records (`level-store.ts`), which are smaller
 * and faster to read. Up to four metadata records: `format`, `node`, `begins` (the first position, if older events were deleted) and
 * `synced` (the last synced end). A directory that does not match its metadata is rejected when it is opened; nothing is repaired. A separate
 * file also records the synced position (`level-integrity.ts`).
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ClassicLevel } from 'classic-level';
import { runSteps } from '../../base/steps.ts';
import { tryOr } from '../../base/try-or.ts';
import { type Codec, codec as ownCodec } from './batch-codec.ts';
import type { BatchStore } from './batch-store.ts';
import { blockBytesDefault, blockInstead } from './blocks/block-maker.ts';
import { verifiedLinks } from './blocks/verified-links.ts';
import { type ChainedLogOptions, openChainedLog } from './chained/chained-log.ts';
import type { Beginning } from './chained/log-bounds.ts';
import { anotherNodes, errorFor, existingLog, noLog, tailLost } from './directory-errors.ts';
import { type ChainStart, type Link, linkOf, type StoredRecord, sameHash, wholeChain } from './hash-chain.ts';
import { inspectFiles } from './level-files.ts';
import { createSyncedPositionFile, readSyncedPosition } from './level-integrity.ts';
import {
  batchAt,
  batchesEnd,
  batchesOf,
  beginsKey,
  type ChainPosition,
  chunkBytesMax,
  type Database,
  directoryFormat,
  encodeChainPosition,
  formatKey,
  formats,
  formatValue,
  keyOfPosition,
  nodeKey,
  readChainPosition,
  readSynced,
  recordFor,
  syncedKey,
} from './level-records.ts';
import { levelStore } from './level-store.ts';
import { broken, type EventLog, type LogEnd, noHash, tooNew } from './log.ts';
import type { LogWriter } from './log-storage.ts';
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
  /** Size of the batches in one block. Default 2 MiB. */
  readonly blockBytes?: number;
  /** Receives the position of batches that stay as they are, because their block failed its verification. Default: nothing is done. */
  readonly onBlockFailure?: (position: number, error: Error) => void;
}

/** The batches of a log directory, and the valid range found when it was opened. */
export type LevelStore = Pick<ChainedLogOptions, 'store' | 'node' | 'codec' | 'end'> & { readonly start: Beginning };

/** Opens or creates the log. Errors have a `LogErrorCode`. */
export async function openLevelLog(options: LevelLogOptions): Promise<EventLog> {
  return openChainedLog({ ...(await openLevelStore(options)), pause: nextTurn });
}

/** Opens only the store. */
export async function openLevelStore(options: LevelLogOptions): Promise<LevelStore> {
  const {
    directory,
    codec = ownCodec,
    writeBufferBytes = 4 * 1024 * 1024,
    blockBytes = blockBytesDefault,
    onBlockFailure = () => {},
  } = options;
  const database = await openDatabase(directory, options.createIfMissing ?? true, writeBufferBytes);
  try {
    const { node, format } = await readIdentity(database, options);
    const openAgain = () => openDatabase(directory, false, writeBufferBytes);
    const store = levelStore(database, { openAgain, format, writeBufferBytes, blockBytes, onBlockFailure });
    const end = await findEnd(database, store, codec, node);
    const start = await findStart(database, store, end, codec, node);
    return { store, node, codec, end, start };
  } catch (error) {
    await database.close();
    throw errorFor(directory, error);
  }
}

/** Creates a log in an empty directory; it begins with the batch at `start`. */
export async function writeLevelLog(directory: string, node: string, start: ChainStart = wholeChain): Promise<LogWriter> {
  if (existsSync(join(directory, 'CURRENT'))) throw existingLog(directory);
  const writeBufferBytes = 4 * 1024 * 1024;
  const database = await openDatabase(directory, true, writeBufferBytes);
  await readIdentity(database, { directory, node });
  const syncedPositionFile = createSyncedPositionFile(directory);
  if (start.position > 1) await database.put(beginsKey, encodeChainPosition({ ...start, hash: start.previousHash }));
  const [packer, blockPacker] = [createPacker(), createPacker(blockBytesDefault)];
  /** After the last batch, and after the last packed record. */
  let last: LogEnd | undefined;
  let packedEnd: LogEnd | undefined;
  let waiting = database.batch();
  let waitingBytes = 0;

  /** All of them end at `end`. */
  async function writeRecords(records: readonly StoredRecord[], end: LogEnd, isLast: boolean): Promise<void> {
    // As in the log of a running node, the newest batches are in no block.
    const block = isLast ? undefined : blockOrNone(records);
    if (block !== undefined) waiting.put(formatKey, formatValue(formats.blocks));
    for (const { first, bytes } of block === undefined ? records : [block]) {
      waiting.put(keyOfPosition(first), bytes);
      waitingBytes += bytes.length;
    }
    if (waitingBytes < chunkBytesMax && !isLast) return;
    await waiting.put(syncedKey, encodeChainPosition(end)).write({ sync: true });
    waiting = database.batch();
    waitingBytes = 0;
  }

  async function addPacked(batches: readonly StoredRecord[]): Promise<void> {
    const complete = blockPacker.add(recordFor(batches));
    if (complete !== undefined) await writeRecords(complete, packedEnd as LogEnd, false);
    packedEnd = last;
  }

  return {
    async write(record, end) {
      const complete = packer.add(record);
      if (complete !== undefined) await addPacked(complete);
      last = end;
    },
    async close() {
      if (last !== undefined) {
        await addPacked(packer.take());
        await writeRecords(blockPacker.take(), last, true);
        syncedPositionFile.write(last.position);
      }
      await syncedPositionFile.close();
      await database.close();
    },
  };
}

/** Batches that give no valid block are written as they are; a reader of the new log reports what is wrong with them. */
function blockOrNone(records: readonly StoredRecord[]): StoredRecord | undefined {
  return tryOr(() => runSteps(blockInstead(records, blockBytesDefault)), undefined);
}

async function openDatabase(directory: string, createIfMissing: boolean, writeBufferSize: number): Promise<Database> {
  try {
    const hasLog = (await inspectFiles(directory)) !== undefined;
    // LevelDB would create files in a directory that is only read.
    if (!hasLog && !createIfMissing) throw noLog(directory);
    const database: Database = new ClassicLevel(directory, {
      keyEncoding: 'buffer',
      valueEncoding: 'view',
      createIfMissing: !hasLog,
      writeBufferSize,
    });
    await database.open();
    return database;
  } catch (error) {
    throw errorFor(directory, error);
  }
}

/** Reads the node name and the format of the log. A new directory becomes the log of `node`. */
async function readIdentity(
  database: Database,
  { directory, node, nodeIsExplicit = false }: LevelLogOptions,
): Promise<{ readonly node: string; readonly format: number }> {
  const [format, owner] = (await database.getMany([formatKey, nodeKey])).map((value) => value && Buffer.from(value).toString());
  if (format === undefined || owner === undefined) {
    const isEmpty = (await database.keys({ limit: 1 }).all()).length === 0;
    if (!isEmpty) throw broken(`directory ${directory}`, 'it contains records, but no node name');
    if (node === undefined) throw noLog(directory);
    await database.batch().put(formatKey, formatValue(formats.packed)).put(nodeKey, Buffer.from(node)).write({ sync: true });
    return { node, format: formats.packed };
  }
  if (Number(format) > directoryFormat) throw tooNew(`directory ${directory}`, `format ${format}`);
  if (!(Number(format) >= 1)) throw broken(`directory ${directory}`, `unknown format ${format}`);
  if (nodeIsExplicit && node !== undefined && owner !== node) throw anotherNodes(directory, owner, node);
  return { node: owner, format: Number(format) };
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
