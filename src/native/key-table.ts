/**
 * Index of 64-bit keys, such as socket cookies and networks, given as two words because JavaScript has no such integers. Each key
 * has an entry number, by which callers store their data in columns. A hash table with chains: without objects, it does not slow
 * down garbage collection, and it uses memory only for the entries that were in use.
 */
import { mixBits } from '../base/mix-bits.ts';

export interface KeyTable {
  readonly capacity: number;
  /** Number of keys. */
  readonly size: number;
  /** All entries in use are below this one. */
  readonly end: number;
  /** The entry of the key; -1: none. */
  find(high: number, low: number): number;
  /** Adds a key that is not in the table, and returns its entry; -1: the table is full. */
  add(high: number, low: number): number;
  remove(entry: number): void;
  has(entry: number): boolean;
  highOf(entry: number): number;
  lowOf(entry: number): number;
}

/** Clients select their addresses, so a secret `seed` (32 bits) must keep them from selecting a single chain. */
export function createKeyTable(capacity: number, seed: number): KeyTable {
  // Links are entry + 1, because new memory is filled with zeros: 0 ends a chain.
  const chains = new Uint32Array(2 ** Math.ceil(Math.log2(capacity)));
  const next = new Uint32Array(capacity);
  const highs = new Uint32Array(capacity);
  const lows = new Uint32Array(capacity);
  const isUsed = new Uint8Array(capacity);
  let end = 0;
  let free = 0;
  let size = 0;

  const chainOf = (high: number, low: number): number => mixBits(mixBits(seed ^ high) ^ low) & (chains.length - 1);

  return {
    capacity,
    get size() {
      return size;
    },
    get end() {
      return end;
    },
    find(high, low) {
      let link = chains[chainOf(high, low)]!;
      while (link !== 0 && (lows[link - 1] !== low || highs[link - 1] !== high)) link = next[link - 1]!;
      return link - 1;
    },
    add(high, low) {
      if (size === capacity) return -1;
      const entry = free === 0 ? end++ : free - 1;
      if (free !== 0) free = next[entry]!;
      const chain = chainOf(high, low);
      next[entry] = chains[chain]!;
      chains[chain] = entry + 1;
      highs[entry] = high;
      lows[entry] = low;
      isUsed[entry] = 1;
      size += 1;
      return entry;
    },
    remove(entry) {
      const chain = chainOf(highs[entry]!, lows[entry]!);
      if (chains[chain] === entry + 1) chains[chain] = next[entry]!;
      else {
        let before = chains[chain]! - 1;
        while (next[before] !== entry + 1) before = next[before]! - 1;
        next[before] = next[entry]!;
      }
      next[entry] = free;
      free = entry + 1;
      isUsed[entry] = 0;
      size -= 1;
    },
    has: (entry) => isUsed[entry] === 1,
    highOf: (entry) => highs[entry]!,
    lowOf: (entry) => lows[entry]!,
  };
}
