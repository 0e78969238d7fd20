/** Threads for DNS workers, started before the answer table exists: they load their code while the main thread builds it. */

import type { Worker } from 'node:worker_threads';
import { WatchedThread } from '../../platform/threads/watched-thread.ts';
import { workerUrl } from '../../platform/worker-url.ts';

export interface SpareThreads {
  /** The thread of this worker, or a new one if it was taken or has ended. It waits for its `WorkerSettings` as its first message. */
  take(worker: number): Worker;
  /** Ends the threads that were not taken. */
  close(): Promise<void>;
}

function startThread(worker: number): Worker {
  return new WatchedThread('dns', workerUrl(import.meta.url, 'worker-thread'), { name: `dns-${worker}` });
}

export function startSpareThreads(count: number): SpareThreads {
  const spare = new Map<number, Worker>();
  for (let worker = 0; worker < count; worker += 1) {
    // Its replacement reports the error.
    const drop = () => spare.delete(worker);
    spare.set(worker, startThread(worker).on('error', drop).on('exit', drop));
  }
  return {
    take(worker) {
      const thread = spare.get(worker) ?? startThread(worker);
      spare.delete(worker);
      return thread;
    },
    async close() {
      const threads = [...spare.values()];
      spare.clear();
      await Promise.all(threads.map((thread) => thread.terminate()));
    },
  };
}
