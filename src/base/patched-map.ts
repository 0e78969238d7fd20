/**
 * A version of a large map that shares the entries of another one, and stores only those that differ. Making it, and comparing it with its
 * relatives, costs as much as those entries. A map that was patched must not change.
 */

/** Undefined: the key is removed. */
type Patch<K, V> = ReadonlyMap<K, V | undefined>;

/** A patch for a larger share of the keys is merged into a new map, so that it does not grow for ever. */
const patchShareMax = 1 / 8;

/** The map with these changes. The order of keys is the one that `set` and `delete` give, unless a key was removed and returns. */
export function patched<K, V extends object>(map: ReadonlyMap<K, V>, changes: Patch<K, V>): ReadonlyMap<K, V> {
  if (changes.size === 0) return map;
  const { base, patch } = partsOf(map);
  const result = new PatchedMap(base, patch.size === 0 ? changes : new Map([...patch, ...changes]));
  return result.patch.size > patchShareMax * base.size ? new Map(result) : result;
}

/** The keys whose values may differ, each once: those of their patches if the maps are relatives, otherwise all. */
export function* keysToCompare<K, V extends object>(one: ReadonlyMap<K, V>, other: ReadonlyMap<K, V>): Iterable<K> {
  if (one === other) return;
  const [these, those] = [partsOf(one), partsOf(other)];
  const [first, second] = these.base === those.base ? [these.patch, those.patch] : [one, other];
  yield* first.keys();
  for (const key of second.keys()) if (!first.has(key)) yield key;
}

function partsOf<K, V extends object>(map: ReadonlyMap<K, V>): { readonly base: ReadonlyMap<K, V>; readonly patch: Patch<K, V> } {
  return map instanceof PatchedMap ? map : { base: map, patch: new Map() };
}

class PatchedMap<K, V extends object> implements ReadonlyMap<K, V> {
  readonly base: ReadonlyMap<K, V>;
  readonly patch: Patch<K, V>;
  readonly size: number;

  constructor(base: ReadonlyMap<K, V>, patch: Patch<K, V>) {
    this.base = base;
    this.patch = patch;
    this.size = base.size;
    for (const [key, value] of patch) this.size += Number(value !== undefined) - Number(base.has(key));
  }

  get(key: K): V | undefined {
    return this.patch.has(key) ? this.patch.get(key) : this.base.get(key);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  *entries(): MapIterator<[K, V]> {
    for (const entry of this.base) {
      const [key] = entry;
      if (!this.patch.has(key)) yield entry;
      else if (this.has(key)) yield [key, this.get(key) as V];
    }
    for (const [key, value] of this.patch) if (value !== undefined && !this.base.has(key)) yield [key, value];
  }

  *keys(): MapIterator<K> {
    for (const key of this.base.keys()) if (!this.patch.has(key) || this.has(key)) yield key;
    for (const [key, value] of this.patch) if (value !== undefined && !this.base.has(key)) yield key;
  }

  *values(): MapIterator<V> {
    for (const [, value] of this) yield value;
  }

  forEach(visit: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this);
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.entries();
  }
}
