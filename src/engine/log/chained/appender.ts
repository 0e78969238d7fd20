/**
 * Adds batches to the end of a log: positions without a gap (I1), timestamps that never decrease (I2). While the disk fails, batches are
 * buffered; `reopen` then writes all batches after the synced end again, and replaces the stored ones.
 */
import assert from 'node:assert/strict';
import { TooLargeError } from '../../../events/encoded-value.ts';
import type { NewEvent } from '../../../events/event.ts';
import type { Codec, EncodedBatch } from '../batch-codec.ts';
import { hashOf, type StoredRecord, sameHash } from '../hash-chain.ts';
import type { Batch, EventLog, LogEnd } from '../log.ts';
import type { LogBounds } from './log-bounds.ts';
import type { StoreWithDeadlines } from './store-deadlines.ts';
import type { WriteQueue } from './write-queue.ts';

export interface Appender extends Pick<EventLog, 'append' | 'buffer' | 'reopen' | 'prepareReopen'> {
  /** Like `sync` of the log, but also while the log closes. */
  syncAll(): Promise<void>;
  /** Whether each batch is synced, whatever its caller asks for. */
  syncEachBatch(isRequired: boolean): void;
}

export interface AppenderOptions {
  readonly store: Pick<StoreWithDeadlines, 'write' | 'sync' | 'recover' | 'writesEnded' | 'hangs'>;
  readonly node: string;
  readonly codec: Codec;
  readonly bufferBytesMax: number;
}

export function createAppender(bounds: LogBounds, writes: WriteQueue, options: AppenderOptions): Appender {
  const { store, codec, node, bufferBytesMax } = options;
  let appending = false;
  let syncsEachBatch = false;
  let isReopened = false;
  /** The hash of the batch whose write was rejected: not appended, but it may be on the disk. */
  let rejected: Uint8Array | undefined;

  const isOurs = (hash: Uint8Array): boolean =>
    (rejected !== undefined && sameHash(hash, rejected)) || bounds.unsynced().some(({ bytes }) => sameHash(hash, hashOf(bytes)));

  async function writeUnsynced(): Promise<void> {
    writes.assertUsable();
    assert(writes.failure() !== undefined, 'a log is reopened only after a disk failure');
    const [records, end, wasReopened] = [[...bounds.unsynced()], bounds.end(), isReopened];
    isReopened = false;
    await writes.recover(() => store.recover(bounds.synced(), records, end, isOurs, wasReopened));
    rejected = undefined;
    bounds.markSynced(end);
  }

  return {
    async append(events, at, { sync, inSlices }) {
      writes.assertUsable();
      assert(!appending, 'the log has one writer: wait for the previous append (I1)');
      appending = true;
      try {
        const input = inputAfter(bounds.end(), events, at, node);
        const { batch, record, next } = withRecord(inSlices ? await inSlices(codec.encodeLarge(...input)) : codec.encodeNew(...input), at);
        // The log may have been closed between two slices.
        writes.assertUsable();
        await writes.write(async () => {
          rejected = next.hash;
          const isSynced = await store.write(record, next, sync || syncsEachBatch);
          rejected = undefined;
          bounds.addWritten(record, next);
          if (isSynced) bounds.markSynced();
        });
        return batch;
      } finally {
        appending = false;
      }
    },
    buffer(events, at) {
      writes.assertUsable();
      assert(writes.failure() !== undefined && !appending, 'events are buffered only while the disk fails');
      try {
        const { batch, record, next } = withRecord(codec.encodeNew(...inputAfter(bounds.end(), events, at, node)), at);
        if (bounds.bufferedBytes() + record.bytes.length > bufferBytesMax) return undefined;
        bounds.addBuffered(record, next);
        return batch;
      } catch (error) {
        if (error instanceof TooLargeError) return undefined;
        throw error;
      }
    },
    async prepareReopen() {
      await store.writesEnded();
      await writeUnsynced();
      isReopened = true;
    },
    async reopen() {
      await writeUnsynced();
      assert(bounds.unsynced().length === 0, 'no event is buffered while the log is reopened');
      writes.endFailure();
    },
    syncAll: () =>
      writes.write(async () => {
        if (bounds.synced().position === bounds.end().position && !store.hangs('read')) return;
        await store.sync(bounds.end());
        bounds.markSynced();
      }),
    syncEachBatch(isRequired) {
      syncsEachBatch = isRequired;
    },
  };
}

/** The arguments with which the codec encodes these events as the next batch. */
function inputAfter(end: LogEnd, events: readonly NewEvent[], at: number, node: string): Parameters<Codec['encodeNew']> {
  assert(events.length > 0, 'a batch without events');
  assert(at >= end.at, `at ${at} is before ${end.at}, the time of the last event (I2)`);
  return [{ previousHash: end.hash, at, events }, end.position + 1, node];
}

/** The state now and after a replay are identical by construction: both are decoded from these bytes. */
function withRecord(
  { bytes, batch }: EncodedBatch,
  at: number,
): { readonly batch: Batch; readonly record: StoredRecord; readonly next: LogEnd } {
  return { batch, record: { first: batch.first, bytes }, next: { position: batch.last, at, hash: batch.hash } };
}
