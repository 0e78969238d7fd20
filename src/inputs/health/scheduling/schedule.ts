/**
 * A priority queue of items by time: a binary heap with an index, so that ten thousand items need one timer, and any item
 * can be moved or removed. Items with the same time keep their insertion order.
 */

export interface Agenda<T> {
  /** The earliest time; undefined if the queue is empty. */
  next(): number | undefined;
  /** Adds an item, or moves an existing one to `at`. */
  put(item: T, at: number): void;
  has(item: T): boolean;
  drop(item: T): void;
  /** Removes and returns the earliest item, if its time is not after `to`. */
  take(to: number): T | undefined;
}

interface Entry<T> {
  readonly item: T;
  readonly at: number;
  /** Sequence number of entries, which keeps the order of equal times. */
  readonly sequence: number;
  /** Position in the heap. */
  index: number;
}

export function createAgenda<T>(): Agenda<T> {
  /** Binary heap: each entry precedes the entries at 2i + 1 and 2i + 2. */
  const heap: Entry<T>[] = [];
  const entries = new Map<T, Entry<T>>();
  let lastSequence = 0;

  const drop = (item: T) => {
    const entry = entries.get(item);
    if (entry === undefined) return;
    entries.delete(item);
    const last = heap.pop() as Entry<T>;
    if (last === entry) return;
    moveDown(heap, last, entry.index);
    moveUp(heap, last, last.index);
  };

  return {
    next: () => heap[0]?.at,
    put(item, at) {
      drop(item);
      lastSequence += 1;
      const entry = { item, at, sequence: lastSequence, index: heap.length };
      entries.set(item, entry);
      moveUp(heap, entry, heap.length);
    },
    has: (item) => entries.has(item),
    drop,
    take(to) {
      const first = heap[0];
      if (first === undefined || first.at > to) return undefined;
      drop(first.item);
      return first.item;
    },
  };
}

function isBefore<T>(a: Entry<T>, b: Entry<T>): boolean {
  return a.at < b.at || (a.at === b.at && a.sequence < b.sequence);
}

function place<T>(heap: Entry<T>[], entry: Entry<T>, index: number): void {
  heap[index] = entry;
  entry.index = index;
}

/** Moves `entry` up from `from` to its position. */
function moveUp<T>(heap: Entry<T>[], entry: Entry<T>, from: number): void {
  let index = from;
  while (index > 0) {
    const above = (index - 1) >> 1;
    const parent = heap[above] as Entry<T>;
    if (!isBefore(entry, parent)) break;
    place(heap, parent, index);
    index = above;
  }
  place(heap, entry, index);
}

/** Moves `entry` down from `from` to its position. */
function moveDown<T>(heap: Entry<T>[], entry: Entry<T>, from: number): void {
  let index = from;
  for (let left = 2 * index + 1; left < heap.length; left = 2 * index + 1) {
    const isRight = left + 1 < heap.length && isBefore(heap[left + 1] as Entry<T>, heap[left] as Entry<T>);
    const below = isRight ? left + 1 : left;
    const child = heap[below] as Entry<T>;
    if (!isBefore(child, entry)) break;
    place(heap, child, index);
    index = below;
  }
  place(heap, entry, index);
}
