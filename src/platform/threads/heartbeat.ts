/**
 * The side of a worker thread in `watched-thread.ts`: a counter in shared memory, which its event loop increments. `workerUrl` loads this
 * module in every thread, before its bundle, so it imports no other module of the project.
 */
import { readlinkSync } from 'node:fs';
import { getEnvironmentData } from 'node:worker_threads';

/** The key of the shared words in the environment data of a thread. */
export const heartbeatKey = 'opengslb.heartbeat';
/** `kernelId`: of the thread on Linux; 0: unknown. */
export const heartbeatWords = { heartbeats: 0, kernelId: 1 } as const;

const beatEveryMs = 1_000;
const shared = getEnvironmentData(heartbeatKey) as Int32Array | undefined;

/** Reports progress. A thread calls it in each round of a loop that keeps it from its timers. */
export function beat(): void {
  if (shared !== undefined) Atomics.add(shared, heartbeatWords.heartbeats, 1);
}

function kernelId(): number {
  try {
    return Number(readlinkSync('/proc/thread-self').split('/').at(-1));
  } catch {
    return 0;
  }
}

// The bundle of a thread may contain a second copy of this module.
if (shared !== undefined && shared[heartbeatWords.heartbeats] === 0) {
  Atomics.store(shared, heartbeatWords.kernelId, kernelId());
  beat();
  setInterval(beat, beatEveryMs).unref();
}
