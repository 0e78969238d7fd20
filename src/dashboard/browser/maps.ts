/** Adds the functions of maps that older browsers lack. The build runs this file before all others. */

function getOrInsertComputed<K, V>(
  this: Pick<Map<K, V>, 'get' | 'has'> & { set(key: K, value: V): unknown },
  key: K,
  create: (key: K) => V,
): V {
  if (!this.has(key)) this.set(key, create(key));
  return this.get(key) as V;
}

Map.prototype.getOrInsertComputed ??= getOrInsertComputed;
WeakMap.prototype.getOrInsertComputed ??= getOrInsertComputed;

Map.groupBy ??= <K, T>(items: Iterable<T>, keyOf: (item: T, index: number) => K): Map<K, T[]> => {
  const groups = new Map<K, T[]>();
  for (const [index, item] of [...items].entries()) groups.getOrInsertComputed(keyOf(item, index), () => []).push(item);
  return groups;
};
