/**
 * Supervises the DNS workers. A crashed or hung worker is logged and replaced at once on the same sockets; one that crashes
 * repeatedly is restarted with increasing delay. Workers stop on a flag in shared memory, or are terminated after a
 * timeout.
 */

import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import type { UdpSocketHandle } from '../../native/udp-batch.ts';
import { backoffMs } from '../../platform/backoff.ts';
import { workerLimits } from '../protocol/limits.ts';
import type { WorkerParts, WorkerPool } from './dns-workers.ts';
import { monotonicSeconds, type ReaderCounts, words } from './reader-counts.ts';
import type { SpareThreads } from './spare-threads.ts';
import { relayPorts } from './update-relay.ts';
import type { WorkerMessage, WorkerSettings } from './worker-thread.ts';

export interface WorkerPoolOptions extends WorkerParts {
  /** Counters of each worker. */
  readonly counts: readonly ReaderCounts[];
  readonly socketsFor: (worker: number) => readonly UdpSocketHandle[];
  readonly threads: SpareThreads;
}

interface Running {
  readonly thread: Worker;
  readonly port: MessagePort;
  readonly exited: Promise<void>;
  isServing: boolean;
  /** Called when the worker has taken new sockets, or has exited. */
  onSocketsReleased: () => void;
}

interface WorkerSlot {
  readonly worker: number;
  running: Running | undefined;
  startedAt: number;
  /** Consecutive crashes shortly after a start. */
  failures: number;
  cancel: () => void;
}

/** Rejects if a worker crashes before it is ready. */
export async function startWorkerPool(options: WorkerPoolOptions): Promise<WorkerPool> {
  const { readers, counts, clock, logger, threads } = options;
  const openUpdatePort = options.updates && relayPorts(options.updates);
  const slots: WorkerSlot[] = counts.map((_, worker) => ({
    worker,
    running: undefined,
    startedAt: 0,
    failures: 0,
    cancel: () => {},
  }));
  let crashes = 0;
  let isClosing = false;
  let isStarted = false;

  /** Resolves when the worker is ready, rejects if it crashes before. */
  function start(slot: WorkerSlot): Promise<void> {
    const { worker } = slot;
    const { port1: port, port2 } = new MessageChannel();
    const { buffers, domains } = readers.updateFor(worker);
    const ofWorker = counts[worker]!;
    ofWorker.services = domains;
    Atomics.store(ofWorker.words, words.stop, 0);
    const settings: WorkerSettings = {
      buffers,
      counts: ofWorker,
      port: port2,
      updatePort: openUpdatePort?.(),
      sample: options.sample,
      tap: options.dnstap,
      sockets: options.socketsFor(worker),
      slot: { control: readers.writer.control, workers: readers.writer.workers, worker },
    };
    const thread = threads.take(worker);
    thread.postMessage(settings, settings.updatePort === undefined ? [port2] : [port2, settings.updatePort]);
    slot.startedAt = clock.now();
    return new Promise((resolve, reject) => {
      let error: unknown;
      thread.on('error', (thrown) => {
        error = thrown;
      });
      const exited = new Promise<void>((resolveExited) => {
        thread.on('exit', (code) => {
          port.close();
          readers.writer.releaseReader(worker);
          slot.running = undefined;
          running.onSocketsReleased();
          resolveExited();
          reject(error ?? new Error(`exit code ${code}`));
          ended(slot, error ?? `exit code ${code}`);
        });
      });
      const running: Running = { thread, port, exited, isServing: false, onSocketsReleased: () => {} };
      slot.running = running;
      port.on('message', (message: WorkerMessage) => {
        if (message.kind === 'sockets-replaced') return running.onSocketsReleased();
        if (message.kind === 'sampled') return options.onSample(worker, message.sample);
        if (message.kind === 'tapped') return options.onTapped(worker, message.frames, message.count);
        if (message.kind === 'limited') return options.onLimited(message.response);
        if (message.kind !== 'serving') return options.onError(new Error(message.error));
        running.isServing = true;
        resolve();
      });
    });
  }

  /**
   *     the worker                 action
   *     was asked to stop          none
   *     crashed during the start   the start fails
   *     crashed later              restart at once; with increasing delay if it crashes repeatedly
   */
  function ended(slot: WorkerSlot, cause: unknown): void {
    if (isClosing || !isStarted) return;
    crashes += 1;
    const wasStable = clock.now() - slot.startedAt >= workerLimits.stableMs;
    slot.failures = wasStable ? 1 : slot.failures + 1;
    const waitMs =
      slot.failures === 1 ? 0 : backoffMs({ firstMs: workerLimits.retryMs, maxMs: workerLimits.retryMsMax }, slot.failures - 2);
    logger.error({ worker: slot.worker, err: cause, againInMs: waitMs }, 'DNS worker crashed, restarting');
    // If the new worker crashes, `ended` is called again.
    const restart = () => void start(slot).catch(() => {});
    if (waitMs === 0) restart();
    else slot.cancel = clock.schedule(clock.now() + waitMs, restart);
  }

  /** A worker that waits for its restart gets the current sockets when it starts. */
  async function replaceSockets({ worker, running }: WorkerSlot): Promise<void> {
    if (running === undefined) return;
    await new Promise<void>((resolve) => {
      running.onSocketsReleased = resolve;
      running.thread.postMessage(options.socketsFor(worker));
      Atomics.store(counts[worker]!.words, words.hasNewSockets, 1);
    });
  }

  async function close(withinMs: number): Promise<void> {
    isClosing = true;
    for (const slot of slots) {
      slot.cancel();
      Atomics.store(counts[slot.worker]!.words, words.stop, 1);
    }
    const cancel = clock.schedule(clock.now() + withinMs, () => {
      for (const { running } of slots) void running?.thread.terminate();
    });
    await Promise.all(slots.map(({ running }) => running?.exited));
    cancel();
  }

  // Before the first worker starts, so that no update is missed.
  readers.onUpdate(() => {
    for (const { worker, running } of slots) running?.port.postMessage(readers.updateFor(worker));
  });
  try {
    await Promise.all(slots.map(start));
    isStarted = true;
  } catch (error) {
    await close(0);
    throw error;
  }
  return {
    get serving() {
      return slots.filter(({ running }) => running?.isServing === true).length;
    },
    isAnswering(nowSeconds = monotonicSeconds()) {
      return counts.every(({ words: shared }) => nowSeconds - Atomics.load(shared, words.activeAt) <= workerLimits.inactiveSeconds);
    },
    get crashes() {
      return crashes;
    },
    async replaceSockets() {
      await Promise.all(slots.map(replaceSockets));
    },
    async crash(worker) {
      await slots[worker]?.running?.thread.terminate();
    },
    close,
  };
}
