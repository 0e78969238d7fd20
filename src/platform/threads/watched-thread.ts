/**
 * Every worker thread of the program (ADR 14). The main thread reads its heartbeat once a second. It counts these readings, not the time,
 * so a suspended machine or a stalled main thread adds one second at most.
 *
 *     the thread                                   what follows
 *     has no heartbeat for its limit               it emits `error` and is terminated, so its owner treats it as crashed
 *     then does not end, being in a native call    the process exits if the thread is essential; otherwise it is abandoned
 */
import { setEnvironmentData, Worker, type WorkerOptions } from 'node:worker_threads';
import { createTerminationLock, requestTermination, terminationLockKey } from '../../native/termination-lock.ts';
import type { Logger } from '../logger.ts';
import { exitPastThreads } from './exit-past-threads.ts';
import { heartbeatKey, heartbeatWords } from './heartbeat.ts';
import { countedMs, readThreadActivity, type ThreadActivity } from './thread-activity.ts';

/** `isEssential`: it keeps sockets that its replacement needs. A long limit: one step of its work may take that long. */
const kinds = {
  dns: { limitMs: 10_000, isEssential: true },
  gossip: { limitMs: 10_000, isEssential: true },
  checks: { limitMs: 10_000, isEssential: false },
  signing: { limitMs: 10_000, isEssential: false },
  log: { limitMs: 60_000, isEssential: false },
  configuration: { limitMs: 300_000, isEssential: false },
  'country-database': { limitMs: 300_000, isEssential: false },
  history: { limitMs: 300_000, isEssential: false },
} as const;
export type ThreadKind = keyof typeof kinds;

const checkEveryMs = 1_000;
/** The least limit before the first heartbeat. */
const startLimitMs = 60_000;
/** For the end of a terminated thread. */
const endLimitMs = 5_000;

type ThreadLogger = Pick<Logger, 'error' | 'fatal'>;

const running = new Set<WatchedThread>();
const loggers = new Set<ThreadLogger>();
const hangs = new Map(Object.keys(kinds).map((kind) => [kind, 0]));
let hasExitListener = false;

/** Hung threads of this process since its start, by kind. */
export function threadHangs(): ReadonlyMap<string, number> {
  return hangs;
}

/** Returns a function that stops it. */
export function logThreadHangs(logger: ThreadLogger): () => void {
  loggers.add(logger);
  return () => void loggers.delete(logger);
}

export class WatchedThread extends Worker {
  readonly #kind: ThreadKind;
  readonly #heartbeat: Int32Array;
  readonly #lock: Int32Array;
  readonly #timer: NodeJS.Timeout;
  #heartbeats = 0;
  #silentMs = 0;
  #activity: ThreadActivity | undefined;
  #isHung = false;
  #isTerminated = false;
  #resolveEnded: (code: number) => void = () => {};
  /** Resolves with the exit code, or with 1 when the thread is abandoned. */
  readonly ended = new Promise<number>((resolve) => {
    this.#resolveEnded = resolve;
  });

  /** `url`: from `workerUrl`. */
  constructor(kind: ThreadKind, url: URL, options: WorkerOptions = {}) {
    const heartbeat = new Int32Array(new SharedArrayBuffer(8));
    const lock = createTerminationLock();
    shareWithNextThread(heartbeat, lock);
    try {
      super(url, { name: kind, ...options });
    } finally {
      shareWithNextThread(undefined, undefined);
    }
    this.#kind = kind;
    this.#heartbeat = heartbeat;
    this.#lock = lock;
    this.#timer = setInterval(() => this.#check(), checkEveryMs).unref();
    if (!hasExitListener) exitPastThreads(running);
    hasExitListener = true;
    running.add(this);
    this.once('exit', (code) => {
      running.delete(this);
      clearInterval(this.#timer);
      this.#resolveEnded(code);
    });
  }

  /** Whether an exit of the process might wait for it. */
  get isBlocked(): boolean {
    return this.#isHung || this.#silentMs > checkEveryMs || this.#activity?.state === 'D';
  }

  /** Safe at any moment, and resolves as `ended` does. */
  override terminate(): Promise<number> {
    if (this.#isTerminated) return this.ended;
    this.#isTerminated = true;
    this.#silentMs = 0;
    if (requestTermination(this.#lock)) void super.terminate();
    return this.ended;
  }

  #check(): void {
    const heartbeats = Atomics.load(this.#heartbeat, heartbeatWords.heartbeats);
    if (heartbeats !== this.#heartbeats) {
      this.#heartbeats = heartbeats;
      this.#silentMs = 0;
      this.#activity = undefined;
      return;
    }
    const activity = readThreadActivity(Atomics.load(this.#heartbeat, heartbeatWords.kernelId));
    this.#silentMs += countedMs(checkEveryMs, this.#activity, activity);
    this.#activity = activity;
    if (this.#silentMs < this.#limitMs()) return;
    if (this.#isTerminated) this.#abandon();
    else this.#endHung();
  }

  #limitMs(): number {
    const limitMs = this.#isTerminated ? endLimitMs : kinds[this.#kind].limitMs;
    return this.#heartbeats === 0 ? Math.max(limitMs, startLimitMs) : limitMs;
  }

  #endHung(): void {
    const thread = this.#kind;
    const limitMs = this.#limitMs();
    this.#isHung = true;
    hangs.set(thread, (hangs.get(thread) ?? 0) + 1);
    for (const logger of loggers) logger.error({ thread, limitMs }, 'thread hung, terminating it');
    void this.terminate();
    this.emit('error', new Error(`the ${thread} thread made no progress for ${limitMs / 1_000} s`));
  }

  #abandon(): void {
    const thread = this.#kind;
    if (this.#isHung && kinds[thread].isEssential) {
      for (const logger of loggers) logger.fatal({ thread }, 'thread cannot be terminated, exiting');
      process.exit(1);
    }
    for (const logger of loggers) logger.error({ thread }, 'thread cannot be terminated, abandoning it');
    clearInterval(this.#timer);
    this.unref();
    this.#resolveEnded(1);
  }
}

/** A new thread gets a copy of the environment data, in which undefined deletes an entry. */
function shareWithNextThread(heartbeat: Int32Array | undefined, lock: Int32Array | undefined): void {
  setEnvironmentData(heartbeatKey, heartbeat as Int32Array);
  setEnvironmentData(terminationLockKey, lock as Int32Array);
}
