/**
 * Keeps the memory of a node near the size of its data. V8 and the C library trade memory for speed in these ways:
 *
 *     by default                                                             here
 *     young generations grow to 32 MiB while code loads, as all survives     they grow only while the heap is large
 *     a heap keeps the garbage of the start until it is full again           it is collected and compacted after the start
 *     a heap grows to four times its live data before it is collected        it grows by 30 %, and less on an idle node
 *     code that runs now and then is compiled twice, which takes 10 MiB      an idle node compiles only hot code
 *     the C library keeps what an ended thread has freed                     it returns that to the system
 */
import { Session } from 'node:inspector';
import { setImmediate as turn } from 'node:timers/promises';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { trimFreeMemory } from '../../native/free-memory.ts';

/** One collection compacts the heap only partly; another one follows if the last was worthwhile. */
const roundsMax = 4;
const isWorthIt = (before: number, after: number) => after < 0.95 * before;

/** The code of an overwatch takes 55 MiB of its heap. With much more, small young generations would slow a node down. */
const smallHeapBytesMax = 80 * 2 ** 20;
/** Some thirty checks a second allocate this much. With a hundred, the flags of an idle node would cost two thirds more CPU time. */
const idleBytesPerSecondMax = 2 ** 20;
/** A command or a question is over sooner. */
const busySecondsMin = 10;

let hasStarted = false;
let mayGrow = true;
/** Rises with each busy second, and falls with each idle one. It begins high, because code that has run on an idle node stays slow for long. */
let busySeconds = 2 * busySecondsMin;

// Not `process.memoryUsage`: it opens a file, and throws if no descriptor is left.
const heapBytes = (): number => getHeapStatistics().total_heap_size;

/** The flags of V8 apply to all threads. A start would collect its garbage again and again with those for the growth of the heap. */
function adaptFlags(): void {
  const isSmall = heapBytes() <= smallHeapBytesMax;
  const isIdle = isSmall && busySeconds < busySecondsMin;
  setFlagsFromString(`--semi-space-growth-factor=${isSmall || !mayGrow ? 1 : 2}`);
  setFlagsFromString(isIdle ? '--no-sparkplug --no-maglev' : '--sparkplug --maglev');
  if (hasStarted)
    setFlagsFromString(isIdle ? '--heap-growing-percent=3 --memory-saver-mode' : '--heap-growing-percent=30 --no-memory-saver-mode');
}

/** Call it before the code of the node is loaded. */
export function adaptMemoryToLoad(): void {
  let allocated = getHeapStatistics().total_allocated_bytes;
  setInterval(() => {
    const before = allocated;
    allocated = getHeapStatistics().total_allocated_bytes;
    busySeconds = Math.max(0, Math.min(2 * busySecondsMin, busySeconds + (allocated - before > idleBytesPerSecondMax ? 1 : -1)));
    adaptFlags();
  }, 1_000).unref();
  adaptFlags();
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

/** The same for an agent, which shares its host with the application: its young generations stay small with any heap. */
export function keepMemorySmall(): Promise<void> {
  mayGrow = false;
  return releaseUnusedMemory();
}
