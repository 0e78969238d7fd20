/**
 * Releases the memory that was needed only for the start. Reading and applying a large configuration leaves a heap
 * several times larger than the retained data, and V8 does not shrink it until it is full again. Garbage collection
 * through the inspector also compacts the heap and returns free pages to the system; it opens no port. From then on
 * the heap stays near the size of its live data.
 */
import { Session } from 'node:inspector';
import { setImmediate as turn } from 'node:timers/promises';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { trimFreeMemory } from '../../native/free-memory.ts';

/** One collection compacts the heap only partly; another one follows if the last was worthwhile. */
const roundsMax = 4;
const isWorthIt = (before: number, after: number) => after < 0.95 * before;

/**
 * By default V8 lets the heap grow to four times the live data before it collects it. The newest result of each server lives long enough
 * to be moved to the old generation, so a node with many servers would always reach that size.
 */
export const heapGrowingPercent = 30;

/** Takes a few tenths of a second for a heap of a hundred thousand names; nothing else runs on this thread meanwhile. */
export async function releaseUnusedMemory(growingPercent = heapGrowingPercent): Promise<void> {
  setFlagsFromString(`--heap-growing-percent=${growingPercent}`);
  const session = new Session();
  session.connect();
  try {
    // Not `process.memoryUsage`: it opens a file, and throws if no descriptor is left.
    let [before, after] = [Number.POSITIVE_INFINITY, getHeapStatistics().total_heap_size];
    for (let round = 0; round < roundsMax && isWorthIt(before, after); round += 1) {
      await new Promise<void>((resolve) => {
        // If the inspector is not available, memory is released by normal garbage collection.
        session.post('HeapProfiler.collectGarbage', () => resolve());
      });
      await turn();
      before = after;
      after = getHeapStatistics().total_heap_size;
    }
  } finally {
    session.disconnect();
  }
  await trimFreeMemory();
}

/**
 * The same for a process that allocates little, and then keeps the young generation of each thread at its size: V8 would grow it to 32 MiB.
 * Call it after threads have started, because with another growth of the heap they cannot use the compiled code that is a part of Node.
 */
export function keepMemorySmall(): Promise<void> {
  setFlagsFromString('--semi-space-growth-factor=1');
  return releaseUnusedMemory();
}
