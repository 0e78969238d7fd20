/**
 * Delays the termination of a worker thread. koffi aborts the whole process if its thread is terminated while it loads or declares a
 * function, because it cannot throw the resulting error. Calls of declared functions are safe, and take no lock.
 *
 *     termination is requested    what ends the thread
 *     outside the lock            the main thread, at once
 *     inside the lock             the thread itself, when it leaves
 */
import { getEnvironmentData } from 'node:worker_threads';

/** The key of the lock in the environment data of a thread. */
export const terminationLockKey = 'opengslb.termination-lock';

const held = 1;
const requested = 2;

export function createTerminationLock(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(4));
}

/** Returns whether the caller may terminate the thread. Otherwise it ends by itself. */
export function requestTermination(lock: Int32Array): boolean {
  return (Atomics.or(lock, 0, requested) & held) === 0;
}

/** Not reentrant. In a worker thread, `process.exit` ends only that thread. */
export function withTerminationLock<T>(work: () => T): T {
  const lock = getEnvironmentData(terminationLockKey) as Int32Array | undefined;
  if (lock === undefined) return work();
  if ((Atomics.or(lock, 0, held) & requested) !== 0) process.exit(1);
  try {
    return work();
  } finally {
    if ((Atomics.and(lock, 0, ~held) & requested) !== 0) process.exit(1);
  }
}
