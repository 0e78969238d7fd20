/**
 * Releases the shared buffers that a thread no longer uses. V8 does not count shared memory when it decides to collect garbage, so a thread
 * that allocates little would keep every buffer that it has ever received.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** A collection pauses the thread, so smaller amounts wait. */
const unusedBytesMax = 32 * 2 ** 20;

export interface SharedGarbage {
  add(bytes: number): void;
  /** Call it when the thread has no reference to the added buffers. */
  collectIfLarge(): void;
}

export function createSharedGarbage(): SharedGarbage {
  let unusedBytes = 0;
  return {
    add: (bytes) => void (unusedBytes += bytes),
    collectIfLarge() {
      if (unusedBytes < unusedBytesMax) return;
      unusedBytes = 0;
      // A collection through the inspector needs the event loop, to which a DNS worker never returns.
      setFlagsFromString('--expose-gc');
      runInNewContext('globalThis.gc?.()');
    },
  };
}
