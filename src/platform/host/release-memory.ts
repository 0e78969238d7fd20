/**
 * Keeps the memory of a node near the size of its data. V8 and the C library trade memory for speed in these ways:
 *
 *     by default                                                             here
 *     young generations grow to 32 MiB while code loads, as all survives     they grow only while the heap is large
 *     a heap keeps the garbage of the start until it is full again           it is collected and compacted after the start
 *     a heap grows to four times its live data before it is collected        it grows by 30 %, and less while it is small
 *     code that runs now and then is compiled twice, which takes 10 MiB      with a small heap, only hot code is compiled
 *     the C library keeps what an ended thread has freed                     it returns that to the system
 */
import { Session } from 'node:inspector';
import { setImmediate as turn } from 'node:timers/promises';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { trimFreeMemory } from '../../native/free-memory.ts';

/** One collection compacts the heap only partly; another one follows if the last was worthwhile. */
const roundsMax = 4;
const isWorthIt = (before: number, after: number) => after < 0.95 * before;

/** The code of an overwatch takes 55 MiB of its heap. A node with much more allocates so fast that the flags for a small heap would slow it down. */
const smallHeapBytesMax = 80 * 2 ** 20;
const measureEveryMs = 1_000;

/** The flags of V8 apply to all threads. Those of `afterStart` would make the start collect its garbage again and again. */
const flags = {
  small: { always: '--semi-space-growth-factor=1 --no-sparkplug --no-maglev', afterStart: '--heap-growing-percent=3 --memory-saver-mode' },
  large: { always: '--semi-space-growth-factor=2 --sparkplug --maglev', afterStart: '--heap-growing-percent=30 --no-memory-saver-mode' },
} as const;

let hasStarted = false;

// Not `process.memoryUsage`: it opens a file, and throws if no descriptor is left.
const heapBytes = (): number => getHeapStatistics().total_heap_size;

function adaptFlags(): void {
  const { always, afterStart } = heapBytes() > smallHeapBytesMax ? flags.large : flags.small;
  setFlagsFromString(hasStarted ? `${always} ${afterStart}` : always);
}

/** Call it before the code of the node is loaded. */
export function keepMemorySmall(): void {
  adaptFlags();
  setInterval(adaptFlags, measureEveryMs).unref();
  process.on('worker', (thread) => thread.once('exit', () => void trimFreeMemory()));
}

/**
 * Call it after the start. It takes a few tenths of a second for a heap of a hundred thousand names; nothing else runs on this thread
 * meanwhile. Garbage collection through the inspector also compacts the heap, and opens no port.
 */
export async function releaseUnusedMemory(): Promise<void> {
  hasStarted = true;
  adaptFlags();
  const session = new Session();
  session.connect();
  try {
    let [before, after] = [Number.POSITIVE_INFINITY, heapBytes()];
    for (let round = 0; round < roundsMax && isWorthIt(before, after); round += 1) {
      await new Promise<void>((resolve) => {
        // If the inspector is not available, memory is released by normal garbage collection.
        session.post('HeapProfiler.collectGarbage', () => resolve());
      });
      await turn();
      before = after;
      after = heapBytes();
    }
  } finally {
    session.disconnect();
  }
  await trimFreeMemory();
}
