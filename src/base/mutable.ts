/** Types are read-only by default. The code that owns a map, and the maps directly in it, says so with this type. */
export type Mutable<T> = T extends ReadonlyMap<infer K, infer V> ? Map<K, Mutable<V>> : T;
