/** Compares versions of a long list whose unchanged items are the same objects. */

/** The items of `one` that `other` lacks, in their order. The common beginning and end cost one comparison for each item. */
export function itemsOnlyIn<T extends object>(one: readonly T[], other: readonly T[]): readonly T[] {
  if (one === other) return [];
  const shorter = Math.min(one.length, other.length);
  let [start, common] = [0, 0];
  while (start < shorter && one[start] === other[start]) start += 1;
  while (start + common < shorter && one[one.length - 1 - common] === other[other.length - 1 - common]) common += 1;
  const known = new Set(other.slice(start, other.length - common));
  return one.slice(start, one.length - common).filter((item) => !known.has(item));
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
