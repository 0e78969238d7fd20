/**
 * The log on top of any batch store. It guarantees positions without a gap (I1), timestamps that never decrease (I2),
 * sequential writes, a hash chain that is checked on every read, and readers that see only synced batches. The disk
 * log and the memory log differ only in their store.
 *
 *     synced <- written, not synced <- buffered while the disk fails <- end        (one hash chain)
 *
 * Batches after `synced` stay in memory until a sync. After a disk failure it is unknown which of them were stored, so
 * `reopen` writes all of them again after `synced`, and replaces the stored ones.
 */
import assert from 'node:assert/strict';
import type { Event, NewEvent } from '../../../events/event.ts';
import type { Codec } from '../batch-codec.ts';
import type { BatchStore } from '../batch-store.ts';
import { type ChainStart, hashOf, type Link, type StoredRecord, sameHash, verifiedLinks, wholeChain } from '../hash-chain.ts';
import {
  type Batch,
  closedLog,
  deletedEvents,
  type EventLog,
  type LogEnd,
  LogError,
  type LogErrorCode,
  type LogStart,
  notInLog,
  timeGoesBack,
  unavailable,
} from '../log.ts';
import { groupEvents } from '../packed-records.ts';
import { createAppendSignal } from './append-signal.ts';

export interface ChainedLogOptions {
  readonly store: BatchStore;
  readonly node: string;
  readonly codec: Codec;
  /** End of the batches in the store; all of them are synced. */
  readonly end: LogEnd;
  /** Beginning of the batches. Default: position 1. */
  readonly start?: Beginning;
  /**
   * Why the store cannot be written yet: the log rejects writes with it until `reopen` succeeds. Default: it can be
   * written.
   */
  readonly failure?: LogError;
  /** Maximum size of the buffer while the disk fails. Default 64 MiB: some hundred thousand check results. */
  readonly bufferBytesMax?: number;
}

/** Where a log begins, and the hash before its first batch. */
export type Beginning = LogStart & ChainStart;

const bufferBytesMaxDefault = 64 * 1024 * 1024;

/** Reclaiming disk space is slow; closing the log waits for one piece of about this size. */
const reclaimBytes = 64 * 1024 * 1024;

/** Error codes that `reopen` passes on unchanged. Any other error may be temporary, so the log waits and retries. */
const passedThroughErrors: readonly LogErrorCode[] = ['log-unavailable', 'log-tail-lost', 'log-broken', 'log-too-new'];

type Place = Pick<Batch, 'first' | 'at'>;
type Decode<B> = (bytes: Uint8Array, first: number, node: string, hash: Uint8Array) => B;

export function openChainedLog(options: ChainedLogOptions): EventLog {
  const { store, node, codec, bufferBytesMax = bufferBytesMaxDefault } = options;
  const appendSignal = createAppendSignal();
  let start: Beginning = options.start ?? { ...wholeChain, at: 0 };
  let end = options.end;
  let synced = end;
  let appending = false;
  let deletion: Promise<void> | undefined;
  let reclaiming = false;
  let closed = false;
  let closing: Promise<void> | undefined;
  let failure = options.failure;
  /** Number of reopenings: a read that was interrupted by one does not mean a broken log. */
  let reopenings = 0;
  let unsynced: StoredRecord[] = [];
  let bufferedBytes = 0;
  /** The batch whose write was rejected: not appended, but it may be on the disk. */
  let rejected: Uint8Array | undefined;
  let lastWrite: Promise<unknown> = Promise.resolve();

  /** Writes are sequential. After a failed write there is no other, because its effect on the disk is unknown. */
  function write<T>(work: () => Promise<T>): Promise<T> {
    const turn = lastWrite.then(async () => {
      if (failure !== undefined) throw failure;
      try {
        return await work();
      } catch (cause) {
        failure = cause instanceof LogError ? cause : unavailable(cause);
        throw failure;
      }
    });
    lastWrite = turn.catch(() => undefined);
    return turn;
  }

  function endWith(next: LogEnd): void {
    if (end.position === 0) start = { ...start, at: next.at };
    end = next;
  }

  function markSynced(upTo: LogEnd): void {
    synced = upTo;
    unsynced = [];
    bufferedBytes = 0;
    appendSignal.notify();
  }

  /** Creates the batch and its record from these events, without writing them. */
  function nextBatch(
    events: readonly NewEvent[],
    at: number,
  ): { readonly batch: Batch; readonly record: StoredRecord; readonly next: LogEnd } {
    assert(events.length > 0, 'a batch without events');
    assert(at >= end.at, `at ${at} is before ${end.at}, the time of the last event (I2)`);
    const first = end.position + 1;
    // The state now and after a replay are identical by construction: both are decoded from these bytes.
    const { bytes, batch } = codec.encodeNew({ previousHash: end.hash, at, events }, first, node);
    return { batch, record: { first, bytes }, next: { position: batch.last, at, hash: batch.hash } };
  }

  const append: EventLog['append'] = async (events, at, { sync }) => {
    assertUsable();
    assert(!appending, 'the log has one writer: wait for the previous append (I1)');
    appending = true;
    try {
      const { batch, record, next } = nextBatch(events, at);
      await write(async () => {
        rejected = next.hash;
        const isSynced = await store.write(record, next, sync || reclaiming);
        rejected = undefined;
        endWith(next);
        unsynced.push(record);
        if (isSynced) markSynced(next);
      });
      return batch;
    } finally {
      appending = false;
    }
  };

  function buffer(events: readonly NewEvent[], at: number): Batch | undefined {
    assertUsable();
    assert(failure !== undefined && !appending, 'events are buffered only while the disk fails');
    const { batch, record, next } = nextBatch(events, at);
    if (bufferedBytes + record.bytes.length > bufferBytesMax) return undefined;
    bufferedBytes += record.bytes.length;
    unsynced.push(record);
    endWith(next);
    return batch;
  }

  async function reopen(): Promise<void> {
    assertUsable();
    assert(failure !== undefined, 'a log is reopened only after a disk failure');
    await lastWrite;
    reopenings += 1;
    const isOurs = (hash: Uint8Array) =>
      (rejected !== undefined && sameHash(hash, rejected)) || unsynced.some(({ bytes }) => sameHash(hash, hashOf(bytes)));
    try {
      await store.recover(synced, unsynced, end, isOurs);
    } catch (cause) {
      failure = cause instanceof LogError && passedThroughErrors.includes(cause.code) ? cause : unavailable(cause);
      throw failure;
    }
    failure = undefined;
    rejected = undefined;
    markSynced(end);
  }

  const syncAll = () =>
    write(async () => {
      if (synced.position === end.position) return;
      await store.sync(end);
      markSynced(end);
    });

  async function deleteBefore(position: number): Promise<void> {
    assertUsable();
    assert(deletion === undefined, 'the previous deletion is still running');
    deletion = deleteInSteps(position);
    try {
      await deletion;
    } finally {
      deletion = undefined;
    }
  }

  /** One step at a time, so that appending or closing waits for at most one step. */
  async function deleteInSteps(position: number): Promise<void> {
    try {
      const begin = start.position;
      if (position !== begin) {
        const next = await beginningAt(position);
        await write(() => store.recordStart(next));
        start = next;
      }
      // Batches that a killed process did not remove are before the beginning.
      const oldest = position === begin ? 1 : begin;
      const pieces = Math.max(1, Math.ceil(((await store.size(oldest)) - (await store.size(position))) / reclaimBytes));
      for (let from: number | undefined = oldest; from !== undefined && closing === undefined; ) {
        const next: number = from;
        from = await write(() => store.remove(next, position));
      }
      reclaiming = true;
      await syncAll();
      const piece = Math.ceil((position - oldest) / pieces);
      for (let from = oldest; from < position && closing === undefined; from += piece) {
        await store.reclaim(from, Math.min(from + piece, position));
      }
    } finally {
      reclaiming = false;
    }
  }

  async function beginningAt(position: number): Promise<Beginning> {
    for await (const { first, at, previousHash, events } of readAs(codec.decodeStored, position)) {
      const isCheckpoint = first === position && events[0]?.type === 'log.checkpoint';
      assert(isCheckpoint, `a log begins with a checkpoint, and position ${position} is not one`);
      return { position, at, previousHash };
    }
    return assert.fail(`a log begins with a checkpoint, and position ${position} is not synced`);
  }

  /**
   * Everything from the batch that contains `from` up to the current synced end, in groups. Each batch is decoded when it is
   * requested.
   */
  async function* groupsOf<B extends Place>(decode: Decode<B>, requested: number | undefined): AsyncGenerator<Iterable<B>> {
    assertOpen();
    const beginning = start;
    const from = requested ?? beginning.position;
    if (!Number.isSafeInteger(from) || from < 1) throw notInLog(from);
    if (from < beginning.position) throw deletedEvents(`position ${from}`, beginning);
    const upTo = synced;
    if (from > upTo.position) return;
    let at = 0;
    function* decoded(records: readonly Link[]): Generator<B> {
      for (const { first, bytes, hash } of records) {
        const batch = decode(bytes, first, node, hash);
        if (batch.at < at) throw timeGoesBack(batch, at);
        at = batch.at;
        yield batch;
      }
    }
    try {
      for await (const records of verifiedLinks(store.read(from), from, upTo, beginning)) {
        yield decoded(records);
        assertOpen();
      }
    } catch (error) {
      if (closed) throw closedLog();
      // The batch was deleted before the store read it.
      throw at === 0 && from < start.position ? deletedEvents(`position ${from}`, start) : error;
    }
  }

  async function* readAs<B extends Place>(decode: Decode<B>, from: number | undefined): AsyncGenerator<B> {
    // A copy of the hash, because a view would keep the whole record in memory.
    for await (const batches of groupsOf((bytes, first, _, hash) => decode(bytes, first, node, Buffer.from(hash)), from)) {
      for (const batch of batches) {
        yield batch;
        assertOpen();
      }
    }
  }

  async function* readEvents(from: number | undefined): AsyncGenerator<readonly Event[]> {
    for await (const batches of groupsOf(codec.decodeBatch, from)) {
      let events: Event[] = [];
      for (const batch of batches) {
        for (const event of batch.events) events.push(event);
        if (events.length < groupEvents) continue;
        yield events;
        assertOpen();
        events = [];
      }
      if (events.length > 0) yield events;
    }
  }

  /** Readers pull: a slow one reads from the disk, a current one waits for the signal. Nothing is queued. */
  async function* followFrom(from: number, signal: AbortSignal): AsyncGenerator<Event> {
    const ended = () => closed || signal.aborted;
    let next = from;
    while (!ended()) {
      if (next > synced.position) {
        await appendSignal.wait(signal);
        continue;
      }
      const opening = reopenings;
      try {
        for await (const batch of readAs(codec.decodeBatch, next)) {
          for (const event of batch.events) {
            if (event.position < next) continue;
            next = event.position + 1;
            yield event;
            if (ended()) return;
          }
        }
      } catch (error) {
        if (ended()) return;
        // The disk is not available; after `reopen`, the signal resumes reading at the same position.
        if (failure !== undefined) await appendSignal.wait(signal);
        else if (opening === reopenings) throw error;
      }
    }
  }

  async function close(): Promise<void> {
    try {
      // An orderly stop syncs all observations, so that they survive a power loss.
      if (failure === undefined) await syncAll();
    } finally {
      await deletion?.catch(() => undefined);
      closed = true;
      appendSignal.notify();
      await store.close();
    }
  }

  /** After the call to `close`, only writes that were requested before are completed. */
  function assertUsable(): void {
    if (closing !== undefined) throw closedLog();
  }

  function assertOpen(): void {
    if (closed) throw closedLog();
  }

  return {
    node,
    get oldest() {
      return { position: start.position, at: start.at };
    },
    get end() {
      return end;
    },
    get synced() {
      return synced;
    },
    append,
    buffer,
    get bufferedBytes() {
      return bufferedBytes;
    },
    bufferedBytesMax: bufferBytesMax,
    reopen,
    async sync() {
      assertUsable();
      await syncAll();
    },
    readEvents: ({ from } = {}) => readEvents(from),
    read: ({ from } = {}) => readAs(codec.decodeBatch, from),
    readStored: ({ from } = {}) => readAs(codec.decodeStored, from),
    stored: () => ({ node, start, end: synced, read: store.read }),
    deleteBefore,
    async size(from = start.position) {
      assertOpen();
      return store.size(from);
    },
    follow: ({ from = synced.position + 1, signal }) => followFrom(from, signal),
    close() {
      closing ??= close();
      return closing;
    },
  };
}
