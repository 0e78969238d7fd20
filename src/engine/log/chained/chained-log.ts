/**
 * The log on top of any batch store. It guarantees positions without a gap (I1), timestamps that never decrease (I2),
 * sequential writes, a hash chain that is checked on every read, and readers that see only synced batches. The disk
 * log and the memory log differ only in their store. This file connects the parts, and closes them in order.
 */
import type { Codec } from '../batch-codec.ts';
import type { BatchStore } from '../batch-store.ts';
import { wholeChain } from '../hash-chain.ts';
import type { EventLog, LogEnd, LogError } from '../log.ts';
import { createAppendSignal } from './append-signal.ts';
import { createAppender } from './appender.ts';
import { type BatchReaderOptions, createBatchReader } from './batch-reader.ts';
import { createDeleter } from './deleter.ts';
import { followLog } from './follow-log.ts';
import { type Beginning, createLogBounds } from './log-bounds.ts';
import { withDeadlines } from './store-deadlines.ts';
import { createWriteQueue } from './write-queue.ts';

export interface ChainedLogOptions extends Pick<BatchReaderOptions, 'pause' | 'isOfQuestion'> {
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

const bufferBytesMaxDefault = 64 * 1024 * 1024;

export function openChainedLog(options: ChainedLogOptions): EventLog {
  const { node, codec, bufferBytesMax = bufferBytesMaxDefault } = options;
  const store = withDeadlines(options.store);
  const appendSignal = createAppendSignal();
  const bounds = createLogBounds(options.start ?? { ...wholeChain, at: 0 }, options.end, appendSignal.notify);
  const writes = createWriteQueue(options.failure);
  const appender = createAppender(bounds, writes, { store, node, codec, bufferBytesMax });
  const reader = createBatchReader(bounds, { ...options, store });
  const deleter = createDeleter({ store, bounds, writes, appender, reader });
  let closing: Promise<void> | undefined;

  async function close(): Promise<void> {
    writes.beginClosing();
    try {
      // An orderly stop syncs all observations, so that they survive a power loss.
      if (writes.failure() === undefined) await appender.syncAll();
    } finally {
      await deleter.running()?.catch(() => undefined);
      reader.close();
      appendSignal.notify();
      await store.close();
    }
  }

  return {
    node,
    get oldest() {
      const { position, at } = bounds.start();
      return { position, at };
    },
    get end() {
      return bounds.end();
    },
    get synced() {
      return bounds.synced();
    },
    append: appender.append,
    buffer: appender.buffer,
    get bufferedBytes() {
      return bounds.bufferedBytes();
    },
    bufferedBytesMax: bufferBytesMax,
    reopen: appender.reopen,
    prepareReopen: appender.prepareReopen,
    startDeadlines: store.startDeadlines,
    async sync() {
      writes.assertUsable();
      await appender.syncAll();
    },
    readEvents: reader.readEvents,
    readRuns: reader.readRuns,
    readTimes: reader.readTimes,
    read: reader.read,
    readStored: reader.readStored,
    stored: () => ({ node, start: bounds.start(), end: bounds.synced(), read: store.read }),
    deleteBefore: deleter.deleteBefore,
    size: reader.size,
    follow: ({ from = bounds.synced().position + 1, ...rest }) => followLog({ bounds, reader, writes, appendSignal }, { from, ...rest }),
    isFollowed: appendSignal.isAwaited,
    close() {
      closing ??= close();
      return closing;
    },
  };
}
