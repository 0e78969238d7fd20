/** These functions compare, split and search lists. The comparisons are for versions of a list whose unchanged items are the same objects. */

/** The items of `one` that `other` lacks, in their order. The common beginning and end cost one comparison for each item. */
export function itemsOnlyIn<T extends object>(one: readonly T[], other: readonly T[]): readonly T[] {
  if (one === other) return [];
  const [own, others] = withoutCommonEnds(one, other);
  const known = new Set(others);
  return own.filter((item) => !known.has(item));
}

/** Both lists without the objects with which both begin, and with which both end. */
export function withoutCommonEnds<T>(one: readonly T[], other: readonly T[]): readonly [readonly T[], readonly T[]] {
  const shorter = Math.min(one.length, other.length);
  let [head, tail] = [0, 0];
  while (head < shorter && one[head] === other[head]) head += 1;
  while (head + tail < shorter && one[one.length - 1 - tail] === other[other.length - 1 - tail]) tail += 1;
  return [one.slice(head, one.length - tail), other.slice(head, other.length - tail)];
}

/** How `before` becomes `after` if items are removed anywhere, and added only at the end. An item that has moved is in both results. */
export function removedAndAppended<T>(before: readonly T[], after: readonly T[]): { removed: readonly T[]; appended: readonly T[] } {
  const removed: T[] = [];
  let kept = 0;
  for (const item of before) {
    if (item === after[kept]) kept += 1;
    else removed.push(item);
  }
  return { removed, appended: after.slice(kept) };
}

/** Splits into lists of at most `size`. */
export function chunksOf<T>(all: readonly T[], size: number): T[][] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, index) => all.slice(index * size, (index + 1) * size));
}

/** Returns the first index for which `isBefore` is false, or `length`, by binary search. It must be false for all later indexes too. */
export function partitionPoint(length: number, isBefore: (index: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);
