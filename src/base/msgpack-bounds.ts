/**
 * Finds the end of a MessagePack value from another node without decoding it. The decoder allocates memory for claimed lengths,
 * so false ones must be rejected first, and it cannot tell where a value in a stream ends. No message has extensions.
 */

export interface ValueBounds {
  /** Levels of arrays and maps. */
  readonly nestingMax: number;
  /** Undefined: maps are malformed. */
  readonly mapEntriesMax?: number;
  /** Undefined: limited only by the data. */
  readonly arrayLengthMax?: number;
}

/** `more`: the value is incomplete. */
export type ValueEnd = number | 'more' | 'malformed';

/** Bytes after the first one, for values of a fixed size. */
const fixedSizes: Readonly<Record<number, number>> = {
  192: 0, // nil
  194: 0, // false
  195: 0, // true
  202: 4, // floats
  203: 8,
  204: 1, // unsigned integers
  205: 2,
  206: 4,
  207: 8,
  208: 1, // signed integers
  209: 2,
  210: 4,
  211: 8,
};
/** Size of the length field, for bytes, text, arrays and maps. */
const lengthSizes: Readonly<Record<number, number>> = { 196: 1, 197: 2, 198: 4, 217: 1, 218: 2, 219: 4, 220: 2, 221: 4, 222: 2, 223: 4 };

export const startsArray = (head: number): boolean => (head >= 0x90 && head <= 0x9f) || head === 220 || head === 221;
export const startsMap = (head: number): boolean => (head >= 0x80 && head <= 0x8f) || head === 222 || head === 223;

export function endOfValue(bytes: Uint8Array, at: number, bounds: ValueBounds, depth = 0): ValueEnd {
  const head = bytes[at];
  if (head === undefined) return 'more';
  const fixed = head < 0x80 || head >= 0xe0 ? 0 : fixedSizes[head];
  if (fixed !== undefined) return within(bytes, at + 1 + fixed);

  // The short formats have the length in their first byte.
  const lengthSize = head < 0xc0 ? 0 : lengthSizes[head];
  if (lengthSize === undefined) return 'malformed';
  const start = at + 1 + lengthSize;
  if (start > bytes.length) return 'more';
  let length = lengthSize > 0 ? 0 : head & (head < 0xa0 ? 0x0f : 0x1f);
  for (let index = at + 1; index < start; index += 1) length = length * 256 + (bytes[index] ?? 0);

  const isMap = startsMap(head);
  if (!isMap && !startsArray(head)) return within(bytes, start + length);
  const lengthMax = isMap ? (bounds.mapEntriesMax ?? -1) : (bounds.arrayLengthMax ?? length);
  if (depth === bounds.nestingMax || length > lengthMax) return 'malformed';
  // Each element has at least one byte, so this ends with the data.
  let end: ValueEnd = start;
  for (let left = isMap ? 2 * length : length; left > 0 && typeof end === 'number'; left -= 1)
    end = endOfValue(bytes, end, bounds, depth + 1);
  return end;
}

function within(bytes: Uint8Array, end: number): ValueEnd {
  return end <= bytes.length ? end : 'more';
}
