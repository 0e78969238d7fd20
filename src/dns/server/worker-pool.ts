/**
 * Supervises the DNS workers. A crashed or hung worker is logged and replaced at once on the same sockets; one that crashes
 * repeatedly is restarted with increasing delay. Workers stop on a flag in shared memory, or are terminated after a
 * timeout.
 */
import { MessageChannel, type MessagePort, type Worker } from 'node:worker_threads';
import type { UdpSocketHandle } from '../../native/udp-batch.ts';
import { backoffMs } from '../../platform/backoff.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Logger } from '../../platform/logger.ts';
import type { ReaderSlot } from '../compiled/table-reader.ts';
import { workerLimits } from '../protocol/limits.ts';
import type { TableUpdate } from './query-processor.ts';
import { monotonicSeconds, type ReaderCounts, words } from './reader-counts.ts';
import type { SpareThreads } from './spare-threads.ts';
import type { WorkerMessage, WorkerSettings } from './worker-thread.ts';

export interface WorkerPoolOptions {
  /** Counters of each worker. */
  readonly counts: readonly ReaderCounts[];
  readonly slot: Omit<ReaderSlot, 'worker'>;
  /** The current table, for a new worker. */
  readonly updateFor: (worker: number) => TableUpdate;
  /** Registers a callback for table updates. Called before the first worker starts, so that none is missed. */
  readonly onUpdate: (callback: () => void) => void;
  readonly socketsFor: (worker: number) => readonly UdpSocketHandle[];
  readonly sample: number;
  /** Opens the port of a new worker for dynamic updates. */
  readonly openUpdatePort?: (() => MessagePort) | undefined;
  readonly threads: SpareThreads;
  readonly tap: WorkerSettings['tap'];
  /** The reader has stopped. */
  readonly releaseReader: (worker: number) => void;
  readonly onMessage: (worker: number, message: Exclude<WorkerMessage, { readonly kind: 'serving' | 'sockets-replaced' }>) => void;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'error'>;
}

export interface WorkerPool {
  /** Running workers. */
  readonly serving: number;
  /** Whether each worker looked for queries recently: none is stuck, or waits for its restart. */
  isAnswering(nowSeconds?: number): boolean;
  /** Crashed workers that were replaced. */
  readonly crashes: number;
  /** Passes the current sockets to the running workers, which keep answering. Afterwards no worker uses a removed one. */
  replaceSockets(): Promise<void>;
  /** Terminates a worker without a graceful stop, like a crash. */
  crash(worker: number): Promise<void>;
  /** Resolves when all workers have stopped: after their current batches, or after `withinMs`. */
  close(withinMs: number): Promise<void>;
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
  const { counts, clock, logger, threads } = options;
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
    const { buffers, domains } = options.updateFor(worker);
    const ofWorker = counts[worker]!;
    ofWorker.services = domains;
    Atomics.store(ofWorker.words, words.stop, 0);
    const settings: WorkerSettings = {
      buffers,
      counts: ofWorker,
      port: port2,
      updatePort: options.openUpdatePort?.(),
      sample: options.sample,
      tap: options.tap,
      sockets: options.socketsFor(worker),
      slot: { ...options.slot, worker },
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
          options.releaseReader(worker);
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
        if (message.kind !== 'serving') return options.onMessage(worker, message);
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

  options.onUpdate(() => {
    for (const { worker, running } of slots) running?.port.postMessage(options.updateFor(worker));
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
