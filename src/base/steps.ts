/** Long decisions about many services run in small steps, so that the caller can do other work between them. */

export type Steps<T> = Generator<undefined, T>;

/** Runs all steps at once. */
export function runSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
  }
}

/** One step for each item. */
export function* mapInSteps<T, U>(items: Iterable<T>, map: (item: T) => U): Steps<U[]> {
  const mapped: U[] = [];
  for (const item of items) {
    mapped.push(map(item));
    yield;
  }
  return mapped;
}

/** Leaves out the items without a key. A step has a thousand items. */
export function* groupInSteps<T, K>(items: readonly T[], keyOf: (item: T) => K | undefined): Steps<ReadonlyMap<K, readonly T[]>> {
  const groups = new Map<K, T[]>();
  for (const [index, item] of items.entries()) {
    const key = keyOf(item);
    if (key !== undefined) groups.getOrInsertComputed(key, () => []).push(item);
    if (index % 1_000 === 999) yield;
  }
  return groups;
}
