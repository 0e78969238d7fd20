/**
 * The shared buffer in which readers count, each in its own part, by counter number. The writer takes the differences of their sums. A
 * buffer that became too small is still read until no reader can count in it.
 */

export interface CounterBuffer {
  /** The buffer that readers count in. */
  shared(): SharedArrayBuffer;
  /** Numbers are below this. */
  capacity(): number;
  grow(capacity: number): void;
  /** Reports what readers counted since the last time, for the numbers from `first` up to before `end`. */
  drain(first: number, end: number): void;
  /** Resets numbers that no reader uses. */
  clear(first: number, end: number): void;
  /** Drains the replaced buffers of past epochs up to before `end`, and releases them. */
  reclaim(isPast: (epoch: number) => boolean, end: number): void;
}

export interface CounterBufferOptions {
  readonly readers: number;
  readonly capacity: number;
  readonly onCount: (number: number, count: number) => void;
  /** Called when the buffer was replaced; returns the epoch until which readers may still use the old one. */
  readonly onGrown: () => number;
}

interface Counts {
  /** By reader, then by number. */
  readonly words: Int32Array;
  /** By number: the sum of all readers when it was last collected. */
  readonly collected: Int32Array;
}

export function createCounterBuffer({ readers, capacity, onCount, onGrown }: CounterBufferOptions): CounterBuffer {
  let current = emptyCounts(readers, capacity);
  const outgrown: { readonly counts: Counts; readonly epoch: number }[] = [];
  return {
    shared: () => current.words.buffer as SharedArrayBuffer,
    capacity: () => current.collected.length,
    grow(larger) {
      const counts = current;
      current = emptyCounts(readers, larger);
      outgrown.push({ counts, epoch: onGrown() });
    },
    drain(first, end) {
      for (const { counts } of outgrown) drainCounts(counts, first, end, onCount);
      drainCounts(current, first, end, onCount);
    },
    clear(first, end) {
      const { words, collected } = current;
      for (let number = first; number < end; number += 1) {
        collected[number] = 0;
        for (let at = number; at < words.length; at += collected.length) words[at] = 0;
      }
    },
    reclaim(isPast, end) {
      for (let oldest = outgrown[0]; oldest !== undefined && isPast(oldest.epoch); oldest = outgrown[0]) {
        outgrown.shift();
        drainCounts(oldest.counts, 0, end, onCount);
      }
    },
  };
}

function emptyCounts(readers: number, capacity: number): Counts {
  return { words: new Int32Array(new SharedArrayBuffer(4 * readers * capacity)), collected: new Int32Array(capacity) };
}

function drainCounts({ words, collected }: Counts, first: number, end: number, onCount: CounterBufferOptions['onCount']): void {
  for (let number = first; number < Math.min(end, collected.length); number += 1) {
    let sum = 0;
    for (let at = number; at < words.length; at += collected.length) sum = (sum + (words[at] as number)) | 0;
    const count = (sum - (collected[number] as number)) >>> 0;
    // Unwritten memory is not allocated by the kernel.
    if (count === 0) continue;
    collected[number] = sum;
    onCount(number, count);
  }
}
