/**
 * The records in LevelDB. A batch has the position of its first event as its key (8 bytes, big-endian), and so have the batches of a packed
 * record or a block. The keys of metadata begin with 0xff, so they sort after all batches.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ClassicLevel } from 'classic-level';
import { runSteps } from '../../base/steps.ts';
import { isBlock } from './blocks/block-layout.ts';
import { batchesInBlock } from './blocks/read-block.ts';
import { type StoredRecord, wholeAt } from './hash-chain.ts';
import { broken, type LogEnd, noHash } from './log.ts';
import { createPacker, pack, unpack } from './packed-records.ts';

export type Database = ClassicLevel<Buffer, Uint8Array>;

const textKey = (name: string) => Buffer.concat([Buffer.of(0xff), Buffer.from(name)]);
export const formatKey = textKey('format');
/** A directory gets a newer format with the first record that needs it. Format 1 had single batches only. */
export const formats = { packed: 2, blocks: 3 } as const;
export const directoryFormat = formats.blocks;
export const formatValue = (format: number): Buffer => Buffer.from(String(format));
export const nodeKey = textKey('node');
export const beginsKey = textKey('begins');
export const syncedKey = textKey('synced');
/** Upper bound of the batch keys. */
export const batchesEnd = Buffer.of(0xff);

export function keyOfPosition(position: number): Buffer {
  const key = Buffer.alloc(8);
  key.writeBigUInt64BE(BigInt(position));
  return key;
}

export function recordOf([key, bytes]: readonly [Buffer, Uint8Array]): StoredRecord {
  const first = key.length === 8 ? wholeAt(key, 0, 8) : 0;
  if (first < 1 || !Number.isSafeInteger(first)) throw broken(`key ${key.toString('hex')}`, 'no batch has such a key');
  return { first, bytes };
}

export function recordFor(batches: readonly StoredRecord[]): StoredRecord {
  return batches.length === 1 ? (batches[0] as StoredRecord) : pack(batches);
}

/** As few records as possible. */
export function recordsFor(batches: readonly StoredRecord[]): readonly StoredRecord[] {
  const packer = createPacker();
  const groups = [...batches.map(packer.add), packer.take()];
  return groups.flatMap((group) => (group === undefined || group.length === 0 ? [] : [recordFor(group)]));
}

/** The batches of a record, in order. */
export function batchesOf(entry: readonly [Buffer, Uint8Array]): readonly StoredRecord[] {
  return [...batchesIn(recordOf(entry))];
}

/** Throws `log-broken` after the batches before the first damage. A damaged block has none. */
export function batchesIn(record: StoredRecord): Iterable<StoredRecord> {
  return isBlock(record.bytes) ? runSteps(batchesInBlock(record)) : unpack(record);
}

/** The batch that contains the position, or the last one before it. Default: the last one. */
export async function batchAt(database: Database, position = Number.POSITIVE_INFINITY): Promise<StoredRecord | undefined> {
  const range = Number.isFinite(position) ? { lte: keyOfPosition(position) } : { lt: batchesEnd };
  const [entry] = await database.iterator({ ...range, reverse: true, limit: 1 }).all();
  return entry && batchesOf(entry).findLast(({ first }) => first <= position);
}

/**
 * Reads a metadata record. `synced`: a position (8 bytes, big-endian), and the hash of the batch that ends there. `begins`:
 * the position of the first batch, and the hash of its predecessor.
 */
export async function readChainPosition(database: Database, key: Buffer, none: ChainPosition): Promise<ChainPosition> {
  const value = await database.get(key);
  if (value === undefined) return none;
  if (value.length !== 8 + noHash.length) throw broken(`metadata record "${key.subarray(1)}"`, 'it is not a position with a hash');
  return { position: Number(Buffer.from(value).readBigUInt64BE()), hash: value.subarray(8) };
}

export function encodeChainPosition({ position, hash }: ChainPosition): Buffer {
  return Buffer.concat([keyOfPosition(position), hash]);
}

export type ChainPosition = Pick<LogEnd, 'position' | 'hash'>;

/**
 * Maximum number of records and bytes in one read from LevelDB (a single record may be larger). Larger groups outlive more garbage
 * collections, which takes longer than reading more often.
 */
const chunkRecordsMax = 1024;
/** Many readers need a single batch. */
const firstRecords = 4;
export const chunkBytesMax = 1024 * 1024;

/** Minimum number of batches in a chunk, if there are more. */
const chunkBatchesMin = 256;

export async function* chunks(
  database: Database,
  from: Buffer,
  snapshot: ReturnType<Database['snapshot']>,
  beforeClosing: () => Promise<unknown>,
): AsyncGenerator<readonly StoredRecord[]> {
  const iterator = database.iterator({ gte: from, lt: batchesEnd, highWaterMarkBytes: chunkBytesMax, snapshot });
  try {
    for (let records = firstRecords; ; records = chunkRecordsMax) {
      const entries = await iterator.nextv(records);
      if (entries.length === 0) return;
      let group: StoredRecord[] = [];
      let damage: unknown;
      for (const entry of entries) {
        try {
          for (const batch of unpack(recordOf(entry))) group.push(batch);
        } catch (error) {
          damage = error;
        }
        const hasBlock = isBlock(entry[1]);
        if (group.length < chunkBatchesMin && damage === undefined && !hasBlock) continue;
        yield group;
        // After the batches before it, which are valid.
        if (damage !== undefined) throw damage;
        group = [];
        // One read returns several blocks, and the events of each take some ten milliseconds.
        if (hasBlock) await nextTurn();
      }
      if (group.length > 0) yield group;
    }
  } finally {
    await beforeClosing();
    await iterator.close();
  }
}

/** Size of a deletion in LevelDB's buffer. */
const deletionBytes = 64;

/** Replaces records by one with the same batches. Returns the approximate size of these changes. */
export function replaceRecords(
  batch: ReturnType<Database['batch']>,
  records: readonly StoredRecord[],
  { first, bytes }: StoredRecord,
): number {
  for (const record of records.slice(1)) batch.del(keyOfPosition(record.first));
  batch.put(keyOfPosition(first), bytes);
  return bytes.length + records.length * deletionBytes;
}

export function readSynced(database: Database): Promise<ChainPosition> {
  return readChainPosition(database, syncedKey, { position: 0, hash: noHash });
}
