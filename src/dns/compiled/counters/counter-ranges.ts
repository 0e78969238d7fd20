/** Allocates ranges of consecutive counter numbers to owners, which are numbers too. A free range is reused for one of the same size. */

export const noNumber = -1;
/** Marks a number without an owner. */
export const noOwner = -1;

export interface CounterRanges {
  /** The first number that was never used. */
  end(): number;
  ownerAt(number: number): number;
  firstOf(owner: number): number;
  /** 0: the owner has no range. */
  sizeOf(owner: number): number;
  /** Gives the owner a new range. Its previous one has no owner, and is not reused until it is freed. */
  assign(owner: number, size: number): void;
  free(first: number, size: number): void;
}

/** `initial`: the capacities for numbers and for owners. `onFull` is called with the new capacity for numbers. */
export function createCounterRanges(
  initial: { readonly numbers: number; readonly owners: number },
  onFull: (capacity: number) => void,
): CounterRanges {
  /** By number. */
  let owners = new Int32Array(initial.numbers).fill(noOwner);
  /** By owner: its first number, and how many it has. */
  let firsts = new Int32Array(initial.owners).fill(noNumber);
  let sizes = new Int32Array(initial.owners);
  let end = 0;
  /** The starts of free ranges, by size. */
  const free = new Map<number, number[]>();

  const firstOf = (owner: number): number => firsts[owner] ?? noNumber;
  const sizeOf = (owner: number): number => sizes[owner] ?? 0;

  function takeUnused(size: number): number {
    if (end + size > owners.length) {
      owners = enlarged(owners, 2 * (end + size), noOwner);
      onFull(owners.length);
    }
    end += size;
    return end - size;
  }

  return {
    end: () => end,
    ownerAt: (number) => owners[number] as number,
    firstOf,
    sizeOf,
    assign(owner, size) {
      if (owner >= firsts.length) {
        firsts = enlarged(firsts, 2 * (owner + 1), noNumber);
        sizes = enlarged(sizes, 2 * (owner + 1), 0);
      }
      if (sizeOf(owner) > 0) owners.fill(noOwner, firstOf(owner), firstOf(owner) + sizeOf(owner));
      const first = size === 0 ? noNumber : (free.get(size)?.pop() ?? takeUnused(size));
      if (size > 0) owners.fill(owner, first, first + size);
      firsts[owner] = first;
      sizes[owner] = size;
    },
    free(first, size) {
      free.getOrInsertComputed(size, () => []).push(first);
    },
  };
}

function enlarged(before: Int32Array, length: number, rest: number): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(length);
  larger.set(before);
  if (rest !== 0) larger.fill(rest, before.length);
  return larger;
}
