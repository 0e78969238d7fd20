/** A log in memory, for tests and the demo. Uses the same bytes, codec and hash chain as the log on disk. */

import { partitionPoint } from '../../base/lists.ts';
import { type Codec, codec as ownCodec } from './batch-codec.ts';
import type { BatchStore } from './batch-store.ts';
import { openChainedLog } from './chained/chained-log.ts';
import type { StoredRecord } from './hash-chain.ts';
import { type EventLog, type LogError, noHash } from './log.ts';

export interface MemoryLogOptions {
  readonly node: string;
  readonly codec?: Codec;
  /** Called before each write. If it returns an error, the write fails with it. Default: writes never fail. */
  readonly failure?: () => LogError | undefined;
  /** Maximum size of the buffer while writes fail. */
  readonly bufferBytesMax?: number;
}

export function openMemoryLog({ node, codec = ownCodec, failure = () => undefined, ...rest }: MemoryLogOptions): EventLog {
  return openChainedLog({ store: memoryStore(failure), node, codec, end: { position: 0, at: 0, hash: noHash }, ...rest });
}

/** Batches in a chunk: enough to keep the overhead low, few enough that a reader can stop early. */
const chunkLength = 256;

function memoryStore(failure: () => LogError | undefined): BatchStore {
  let records: StoredRecord[] = [];
  const failIfSet = () => {
    const error = failure();
    if (error !== undefined) throw error;
  };
  return {
    async write(record, _end, sync) {
      failIfSet();
      records.push(record);
      return sync;
    },
    async sync() {
      failIfSet();
    },
    async recover({ position }, unsynced) {
      failIfSet();
      while ((records.at(-1)?.first ?? 0) > position) records.pop();
      records.push(...unsynced);
    },
    async *read(from) {
      // Removing creates a new list, so that active readers continue in the old one.
      const current = records;
      for (let index = indexContaining(current, from); index < current.length; index += chunkLength) {
        yield current.slice(index, index + chunkLength);
      }
    },
    async recordStart() {
      failIfSet();
    },
    async remove(_from, before) {
      failIfSet();
      records = records.filter(({ first }) => first >= before);
      return undefined;
    },
    async reclaim() {},
    async size(from) {
      return records.reduce((sum, { first, bytes }) => sum + (first >= from ? bytes.length : 0), 0);
    },
    async close() {},
  };
}

/** The index of the last record that begins at or before `position`. */
function indexContaining(records: readonly StoredRecord[], position: number): number {
  return Math.max(0, partitionPoint(records.length, (index) => (records[index] as StoredRecord).first <= position) - 1);
}
