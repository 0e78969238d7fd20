/**
 * Where a log begins and ends, and up to where it is synced.
 *
 *     start <- synced <- written, not synced <- buffered while the disk fails <- end        (one hash chain)
 *
 * Batches after `synced` stay in memory until a sync, because after a disk failure it is unknown which of them were stored.
 */
import type { ChainStart, StoredRecord } from '../hash-chain.ts';
import type { LogEnd, LogStart } from '../log.ts';

/** Where a log begins, and the hash before its first batch. */
export type Beginning = LogStart & ChainStart;

export interface LogBounds {
  start(): Beginning;
  synced(): LogEnd;
  end(): LogEnd;
  /** The batches after `synced`. */
  unsynced(): readonly StoredRecord[];
  /** The size of those that the store has not received. */
  bufferedBytes(): number;
  /** Adds a batch that the store has written; the log then ends at `next`. */
  addWritten(record: StoredRecord, next: LogEnd): void;
  /** The same for a batch that exists in memory only. */
  addBuffered(record: StoredRecord, next: LogEnd): void;
  /** Everything up to this end is on stable storage, and later batches are buffered. Default: the end of the log. */
  markSynced(upTo?: LogEnd): void;
  moveStart(next: Beginning): void;
}

/** Everything up to `initialEnd` is synced. */
export function createLogBounds(initialStart: Beginning, initialEnd: LogEnd, onSynced: () => void): LogBounds {
  let start = initialStart;
  let synced = initialEnd;
  let end = initialEnd;
  let unsynced: StoredRecord[] = [];
  let bufferedBytes = 0;

  function add(record: StoredRecord, next: LogEnd): void {
    if (end.position === 0) start = { ...start, at: next.at };
    end = next;
    unsynced.push(record);
  }

  return {
    start: () => start,
    synced: () => synced,
    end: () => end,
    unsynced: () => unsynced,
    bufferedBytes: () => bufferedBytes,
    addWritten: add,
    addBuffered(record, next) {
      bufferedBytes += record.bytes.length;
      add(record, next);
    },
    markSynced(upTo = end) {
      synced = upTo;
      unsynced = unsynced.filter(({ first }) => first > upTo.position);
      bufferedBytes = unsynced.reduce((sum, { bytes }) => sum + bytes.length, 0);
      onSynced();
    },
    moveStart(next) {
      start = next;
    },
  };
}
