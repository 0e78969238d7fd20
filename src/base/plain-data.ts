/** Plain data is what JSON can hold. These functions compare and order it regardless of the order of its keys. */

/** Compares plain data regardless of key order. A key with an undefined value equals a missing key. */
export function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  if (Array.isArray(one) && Array.isArray(other)) {
    // Enumerating the keys of a list makes a string of each index, and takes several times as long.
    for (let index = 0; index < Math.max(one.length, other.length); index += 1) if (!isSame(one[index], other[index])) return false;
    return true;
  }
  for (const key in one) if (!isSame(Reflect.get(one, key), Reflect.get(other, key))) return false;
  for (const key in other) if (Reflect.get(one, key) === undefined && Reflect.get(other, key) !== undefined) return false;
  return true;
}

/** Plain data with the keys of each object in order. */
export function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value;
  // An assignment to this key would set the prototype.
  const copy: Record<string, unknown> = Object.hasOwn(value, '__proto__') ? Object.create(null) : {};
  for (const key of Object.keys(value).sort()) {
    const inner: unknown = Reflect.get(value, key);
    if (inner !== undefined) copy[key] = sorted(inner);
  }
  return copy;
}

type Defined<T> = { [K in keyof T as undefined extends T[K] ? never : K]: T[K] } & { [K in keyof T]?: Exclude<T[K], undefined> };

/** Without the keys whose value is undefined. */
export function defined<T extends object>(data: T): Defined<T> {
  const copy: Record<string, unknown> = {};
  for (const key in data) if (data[key] !== undefined) copy[key] = data[key];
  return copy as Defined<T>;
}

/** Undefined: there is nothing at that path. */
export function valueAt(data: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce((outer, step) => (typeof outer === 'object' && outer !== null ? Reflect.get(outer, step) : undefined), data);
}

export function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** Validating or encoding this number of values takes a few milliseconds. */
const manyValues = 2_000;

/** Whether the data is too large for one step. The values at all depths count. */
export function hasManyValues(data: unknown): boolean {
  const values = [data];
  for (const value of values) {
    if (!Array.isArray(value) && !isPlainObject(value)) continue;
    for (const inner of Array.isArray(value) ? value : Object.values(value)) if (values.push(inner) > manyValues) return true;
  }
  return false;
}

/** Whether more than `levels` lists and objects are within each other. */
export function isDeeperThan(data: unknown, levels: number): boolean {
  if (typeof data !== 'object' || data === null) return false;
  return levels === 0 || (Array.isArray(data) ? data : Object.values(data)).some((inner) => isDeeperThan(inner, levels - 1));
}
