/**
 * Packs batches that follow each other into one record: LevelDB, and the way to another thread, take about as long for a record of one small
 * event as for one of a thousand. The bytes of the batches do not change, so neither do their hashes.
 *
 *     0xc1, length of the first batch (4 bytes, big-endian), first batch, length of the second batch, ...
 *
 * A batch never begins with 0xc1, which MessagePack does not use.
 */
import { logCheckpoint } from '../../events/checkpoint.ts';
import { countOf, firstCodeOf, type StoredRecord, wholeAt } from './hash-chain.ts';
import { broken } from './log.ts';

const packedMark = 0xc1;
const lengthBytes = 4;

/** Has a buffer of its own, which can be transferred to another thread. */
export type PackedRecord = StoredRecord & { readonly bytes: Uint8Array<ArrayBuffer> };

export function pack(records: readonly StoredRecord[]): PackedRecord {
  const bytes = new Uint8Array(records.reduce((sum, record) => sum + lengthBytes + record.bytes.length, 1));
  bytes[0] = packedMark;
  let at = 1;
  for (const record of records) {
    for (let index = 1; index <= lengthBytes; index += 1) bytes[at++] = record.bytes.length >>> (8 * (lengthBytes - index));
    bytes.set(record.bytes, at);
    at += record.bytes.length;
  }
  return { first: records[0]?.first ?? 0, bytes };
}

/** The batches in a record, which may be a single one; a block is not opened. Throws `log-broken` after those before the first damage. */
export function* unpack(record: StoredRecord): Generator<StoredRecord> {
  if (record.bytes[0] !== packedMark) return yield record;
  // Views of a `Buffer` take several times longer to create.
  const bytes = new Uint8Array(record.bytes.buffer, record.bytes.byteOffset, record.bytes.length);
  let { first } = record;
  for (let at = 1; at < bytes.length;) {
    const begin = at + lengthBytes;
    at = begin + wholeAt(bytes, at, lengthBytes);
    const batch = bytes.subarray(begin, at);
    const count = countOf(batch);
    if (count === undefined || at > bytes.length) throw broken(`position ${first}`, 'the record is not a batch');
    yield { first, bytes: batch };
    first += count;
  }
}

/** Larger records hardly reduce the time to read a log, and a reader of one batch reads its complete record. */
const packedBytesMax = 32 * 1024;

/** Collects batches, or packed records, that follow each other. */
export interface Packer {
  /** Returns the batches before this one if they are complete: the next record begins with this one. */
  add(record: StoredRecord): readonly StoredRecord[] | undefined;
  /** Returns the collected batches and removes them. */
  take(): readonly StoredRecord[];
}

function beginsWithCheckpoint(bytes: Uint8Array): boolean {
  return firstCodeOf(bytes[0] === packedMark ? bytes.subarray(1 + lengthBytes) : bytes) === logCheckpoint.code;
}

export function createPacker(bytesMax = packedBytesMax): Packer {
  let records: StoredRecord[] = [];
  let bytes = 0;

  function take(): readonly StoredRecord[] {
    const taken = records;
    records = [];
    bytes = 0;
    return taken;
  }

  return {
    add(record) {
      // The beginning of a log is a record, and older events can only be deleted before a checkpoint.
      const isBeginning = bytes + record.bytes.length > bytesMax || beginsWithCheckpoint(record.bytes);
      const complete = isBeginning && records.length > 0 ? take() : undefined;
      records.push(record);
      bytes += record.bytes.length;
      return complete;
    },
    take,
  };
}
