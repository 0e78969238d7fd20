/**
 * Decodes and encodes a large MessagePack value in steps. The batch of a configuration with 10,000 names has megabytes, which would stall
 * the thread in one step. Large lists and maps are read and written element by element, and the library handles all other values.
 */
import type { Decoder, Encoder } from '@msgpack/msgpack';
import { hasManyValues, isPlainObject } from '../../../base/plain-data.ts';
import type { Steps } from '../../../base/steps.ts';
import { elementsMax, TooLargeError } from '../../../events/encoded-value.ts';
import { endOfValues } from '../blocks/message-pack.ts';
import { wholeAt } from '../hash-chain.ts';

/** A step decodes at least this number of bytes, and about twice as many at most, which takes a few milliseconds. */
export const bytesInStep = 64 * 1024;

export function* decodeInSteps(decoder: Decoder, bytes: Uint8Array): Steps<unknown> {
  let [at, stepEnd] = [0, bytesInStep];

  function* value(): Steps<unknown> {
    if (at >= stepEnd) {
      yield;
      stepEnd = at + bytesInStep;
    }
    const head = containerAt(bytes, at);
    const end = endOfValues(bytes, at, 1, head === undefined ? bytes.length : at + bytesInStep);
    if (head === undefined || end < at + bytesInStep) return decoder.decode(bytes.subarray(at, (at = end)));
    if (head.count > elementsMax) throw new RangeError(`a list or map has more than ${elementsMax} elements`);
    at += head.size;
    const values: unknown[] = [];
    while (values.length < (head.isMap ? 2 : 1) * head.count) values.push(yield* value());
    return head.isMap ? objectOf(values) : values;
  }

  const decoded = yield* value();
  if (at !== bytes.length) throw new RangeError('bytes follow the value');
  return decoded;
}

/** The head of the list or map at this place. Undefined: it is another value. */
function containerAt(
  bytes: Uint8Array,
  at: number,
): { readonly isMap: boolean; readonly count: number; readonly size: number } | undefined {
  const head = bytes[at] as number;
  if (head >= 0x80 && head < 0xa0) return { isMap: head < 0x90, count: head & 0xf, size: 1 };
  if (!(head >= 0xdc && head <= 0xdf)) return undefined;
  const length = head % 2 === 0 ? 2 : 4;
  return { isMap: head >= 0xde, count: wholeAt(bytes, at + 1, length), size: 1 + length };
}

function objectOf(keysAndValues: readonly unknown[]): Record<string, unknown> {
  const object: Record<string, unknown> = {};
  for (let index = 0; index < keysAndValues.length; index += 2) {
    const key = keysAndValues[index];
    if ((typeof key !== 'string' && typeof key !== 'number') || key === '__proto__') throw new RangeError('a map has an invalid key');
    object[key] = keysAndValues[index + 1];
  }
  return object;
}

/** Returns the bytes that an encoder from `createEncoder` returns at once. Throws a `TooLargeError`. */
export function* encodeInSteps(encoder: Encoder, whole: unknown): Steps<Uint8Array> {
  const parts: Uint8Array[] = [];

  function* write(value: unknown): Steps<void> {
    if (!hasManyValues(value)) {
      parts.push(encoder.encode(value));
      yield;
    } else if (isPlainObject(value)) {
      const keys = Object.keys(value).filter((key) => value[key] !== undefined);
      parts.push(containerHead('map', keys.length));
      for (const key of keys.sort()) {
        parts.push(encoder.encode(key));
        yield* write(value[key]);
      }
    } else {
      const list = value as readonly unknown[];
      parts.push(containerHead('list', list.length));
      for (const element of list) yield* write(element);
    }
  }

  yield* write(whole);
  // Decoded binaries are views of these bytes, and must not become Buffers.
  return new Uint8Array(Buffer.concat(parts));
}

/** The MessagePack header of a list or a map with this number of elements. */
export function containerHead(kind: 'list' | 'map', count: number): Uint8Array {
  if (count > elementsMax) throw new TooLargeError(`a list has more than ${elementsMax} elements`);
  const [short, long] = kind === 'list' ? [0x90, 0xdc] : [0x80, 0xde];
  if (count < 16) return Uint8Array.of(short | count);
  return count > 0xffff ? Uint8Array.of(long + 1, count >> 24, count >> 16, count >> 8, count) : Uint8Array.of(long, count >> 8, count);
}
