/** The size of a value as JSON in UTF-8. Lists are measured element by element, because the whole may be too long for a string. */
export function jsonBytes(value: unknown): number {
  if (Array.isArray(value)) return value.reduce((sum: number, element) => sum + textBytes(element) + 1, value.length === 0 ? 2 : 1);
  if (typeof value !== 'object' || value === null) return textBytes(value);
  const fields = Object.entries(value).filter(([, inner]) => inner !== undefined);
  return fields.reduce((sum, [name, inner]) => sum + textBytes(name) + jsonBytes(inner) + 2, fields.length === 0 ? 2 : 1);
}

const textBytes = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

export interface SizedGroup<E> {
  readonly elements: E[];
  readonly bytes: number;
}

/** Divides a list, in order, into groups of at most `bytesMax` as JSON. A larger element is a group of its own. */
export function* groupsBySize<E>(list: readonly E[], bytesMax: number): Generator<SizedGroup<E>> {
  let elements: E[] = [];
  let bytes = 0;
  for (const element of list) {
    const size = textBytes(element) + 1;
    if (elements.length > 0 && bytes + size > bytesMax) {
      yield { elements, bytes };
      [elements, bytes] = [[], 0];
    }
    elements.push(element);
    bytes += size;
  }
  if (elements.length > 0) yield { elements, bytes };
}
