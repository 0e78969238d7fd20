/** The variant selector of a table reader, by service number. */
export interface TableVariantSelector {
  /** 0, 1, 2, ...: number of previous selections for that slot. */
  sequence(slot: number): number;
  /** An integer from 0 (inclusive) to `total` (exclusive). */
  random(total: number): number;
}

export interface CountingSelector extends TableVariantSelector {
  /** The next result of `sequence`, without advancing it. */
  peek(slot: number): number;
}

/** A selector with its own counters: four bytes for each slot that was used. */
export function createTableVariantSelector(random: () => number): CountingSelector {
  let counts = new Uint32Array(1024);
  return {
    sequence(slot) {
      if (slot >= counts.length) {
        const larger = new Uint32Array(2 * slot);
        larger.set(counts);
        counts = larger;
      }
      const count = counts[slot]!;
      counts[slot] = count + 1;
      return count;
    },
    peek: (slot) => (slot < counts.length ? counts[slot]! : 0),
    random: (total) => Math.floor(random() * total),
  };
}
