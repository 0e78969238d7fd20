/** These functions do for maps what the language lacks. */

/** `Map.groupBy` for items with several keys. */
export function groupBy<T, K>(items: Iterable<T>, keysOf: (item: T) => readonly K[]): ReadonlyMap<K, readonly T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    for (const key of keysOf(item)) groups.getOrInsertComputed(key, () => []).push(item);
  }
  return groups;
}

/** Replaces the entries, and keeps the map for those who hold it. */
export function refill<K, V>(map: Map<K, V>, entries: ReadonlyMap<K, V>): void {
  map.clear();
  for (const [key, value] of entries) map.set(key, value);
}

/** The values of nested maps, in order. */
export function nestedValues<V>(maps: ReadonlyMap<string, ReadonlyMap<string, V>>): V[] {
  return [...maps.values()].flatMap((map) => [...map.values()]);
}

/** An inner map goes with its last entry. Returns whether there was such an entry. */
export function deleteNested<V>(maps: Map<string, Map<string, V>>, outer: string, inner: string): boolean {
  const map = maps.get(outer);
  if (!map?.delete(inner)) return false;
  if (map.size === 0) maps.delete(outer);
  return true;
}

/** An empty list has no entry. */
export function setList<V>(lists: Map<string, readonly V[]>, key: string, list: readonly V[]): void {
  if (list.length === 0) lists.delete(key);
  else lists.set(key, list);
}
