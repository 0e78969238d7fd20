/** What a log needs of its storage. */
import type { ChainStart, StoredRecord } from './hash-chain.ts';
import type { LogEnd } from './log.ts';

/** Storage for batches. One writer, one call at a time; any number of concurrent readers. */
export interface BatchStore {
  /**
   * Adds a batch; the log then ends at `end`. With `sync`, the batch and all before it are on stable storage when the
   * promise resolves. A store may also sync for its own reasons: the result is whether it did.
   */
  write(record: StoredRecord, end: LogEnd, sync: boolean): Promise<boolean>;
  /** Brings everything up to `end` to stable storage. */
  sync(end: LogEnd): Promise<void>;
  /**
   * Reopens the store, replaces everything after `synced` by `records`, and syncs: all or nothing. Rejects with
   * `log-tail-lost` or `log-broken` if `synced` is missing, or if a batch after it was synced that `isOurs` does not
   * recognize. `isReopened`: the previous call was a successful `recover`, so the store need not be opened again.
   */
  recover(
    synced: LogEnd,
    records: readonly StoredRecord[],
    end: LogEnd,
    isOurs: (hash: Uint8Array) => boolean,
    isReopened?: boolean,
  ): Promise<void>;
  /** Returns batches and blocks in order, in chunks, from the one that contains position `from` to the end. */
  read(from: number): AsyncIterable<readonly StoredRecord[]>;
  /** Records the new beginning of the log; synced when the promise resolves. */
  recordStart(start: ChainStart): Promise<void>;
  /**
   * Removes batches from the one at `from` up to `before`, in steps of limited duration. Returns the position at
   * which to continue, undefined if none is left. The removal is synced.
   */
  remove(from: number, before: number): Promise<number | undefined>;
  /**
   * Releases the disk space of removed batches between two positions. Concurrent writes are allowed, and each of them
   * is synced.
   */
  reclaim(from: number, before: number): Promise<void>;
  /** Approximate size in bytes from position `from` on. */
  size(from: number): Promise<number>;
  close(): Promise<void>;
}
