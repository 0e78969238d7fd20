/**
 * The threads of one kind of checks, as many as their load needs. The first starts with the first check.
 *
 *     the threads                                              what follows
 *     were 75 % busy for a second, and have many checks        one more starts, up to `threadsMax`
 *     would be less than 60 % busy without one, for a minute   one ends after its checks
 *     one crashes or hangs                                     the others continue; none starts for 5 s
 *     one cannot start                                         the same, but for a minute
 */
import type { Logger } from '../../../platform/logger.ts';
import type { CheckThread, ThreadEvents } from './check-thread.ts';

type Member = Pick<CheckThread<never, never>, 'pending' | 'utilization' | 'close'>;

export interface ThreadPool<Thread> {
  /** The first thread, unless a later one has far fewer checks. Undefined: there is none now. */
  pick(): Thread | undefined;
  /** The number of threads that have crashed, hung or failed to start. */
  failures(): number;
  close(): Promise<unknown>;
}

export interface ThreadPoolOptions<Thread> {
  readonly start: (events: ThreadEvents) => Thread;
  readonly threadsMax: number;
  readonly logger: Pick<Logger, 'warn'>;
}

const sampleEveryMs = 1_000;
const utilizationMax = 0.75;
const utilizationMin = 0.6;
const quietSamplesMin = 60;
/** Checks cost less in a thread that runs many at once. The limit keeps them from a thread that is overloaded or hangs. */
const leadMax = 48;
const restartDelayMs = 5_000;
const unavailableMs = 60_000;

export function createThreadPool<Thread extends Member>({ start, threadsMax, logger }: ThreadPoolOptions<Thread>): ThreadPool<Thread> {
  const active = new Set<Thread>();
  /** They get no further checks. */
  const leaving = new Set<Thread>();
  /** Also those that failed and cannot end, so that they do not add up. */
  let alive = 0;
  /** Those whose delay has not passed. */
  let failures = 0;
  let allFailures = 0;
  let quietSamples = 0;
  let sampling: NodeJS.Timeout | undefined;
  let isClosed = false;

  function failed(error: unknown, hasWorked: boolean): void {
    const retryMs = hasWorked ? restartDelayMs : unavailableMs;
    const reason = error instanceof Error ? error.message : String(error);
    const effect = 'health checks run in the other threads, or in the main thread';
    if (hasWorked) logger.warn({ err: error, retryMs }, 'check thread failed, restarting');
    else logger.warn({ reason, effect, retryMs }, 'check thread unavailable');
    failures += 1;
    allFailures += 1;
    setTimeout(() => (failures -= 1), retryMs).unref();
  }

  function add(): void {
    if (isClosed || failures > 0 || alive >= threadsMax) return;
    try {
      const thread: Thread = start({
        failed(error, hasWorked) {
          active.delete(thread);
          failed(error, hasWorked);
        },
        exited: () => (alive -= 1),
      });
      active.add(thread);
      alive += 1;
    } catch (error) {
      failed(error, false);
    }
    if (threadsMax > 1) sampling ??= setInterval(resize, sampleEveryMs).unref();
  }

  function resize(): void {
    for (const thread of leaving) if (thread.pending() === 0 && leaving.delete(thread)) void thread.close();
    const threads = [...active];
    const load = threads.reduce((sum, thread) => sum + thread.utilization(), 0);
    // A thread that loads its code is busy too, and another would get no checks.
    if (load > utilizationMax * threads.length && threads.some((thread) => thread.pending() > leadMax)) add();
    quietSamples = load < utilizationMin * (threads.length - 1) ? quietSamples + 1 : 0;
    if (quietSamples < quietSamplesMin) return;
    quietSamples = 0;
    const last = threads.at(-1) as Thread;
    active.delete(last);
    leaving.add(last);
  }

  return {
    pick() {
      if (active.size === 0) add();
      let chosen: Thread | undefined;
      for (const thread of active) if (chosen === undefined || thread.pending() + leadMax < chosen.pending()) chosen = thread;
      return chosen;
    },
    failures: () => allFailures,
    close() {
      isClosed = true;
      clearInterval(sampling);
      const threads = [...active, ...leaving];
      active.clear();
      return Promise.all(threads.map((thread) => thread.close()));
    },
  };
}
