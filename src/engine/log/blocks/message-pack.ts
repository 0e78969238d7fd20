/** As much of MessagePack as is necessary to divide a batch into its events and to join them again, without decoding them. */
import { batchFormat, wholeAt } from '../hash-chain.ts';

export const nil = 0xc0;

/** Bytes of the length, count or value that follows a first byte from 0xc0 to 0xdf. Extensions have their type in addition. */
const followingBytes = [0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17, 1, 2, 4, 2, 4, 2, 4] as const;

/** Where `count` values end that begin at `begin`. The search stops early, at a place from `limit` on, if they reach that far. */
export function endOfValues(bytes: Uint8Array, begin: number, count: number, limit = Number.POSITIVE_INFINITY): number {
  let at = begin;
  for (let left = count; left > 0 && at < limit; left -= 1) {
    if (at >= bytes.length) throw new RangeError('a batch ends within a value');
    const head = bytes[at++] as number;
    if (head < 0x80 || head >= 0xe0) continue;
    if (head < 0x90) left += 2 * (head & 0xf);
    else if (head < 0xa0) left += head & 0xf;
    else if (head < 0xc0) at += head & 0x1f;
    else {
      const size = followingBytes[head - 0xc0] as number;
      const length = wholeAt(bytes, at, size);
      at += size;
      if (head >= 0xde) left += 2 * length;
      else if (head >= 0xdc) left += length;
      else if (head >= 0xd9 || (head >= 0xc4 && head <= 0xc6)) at += length;
      else if (head >= 0xc7 && head <= 0xc9) at += length + 1;
    }
  }
  return at;
}

/** The size of the shortest encoding of a whole number. */
export function shortestSize(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x100) return 2;
  if (value < 0x1_0000) return 3;
  return value < 0x1_0000_0000 ? 5 : 9;
}

/** The whole number at this place; undefined: it is another value, or not in its shortest encoding. */
export function wholeNumberAt(bytes: Uint8Array, at: number): number | undefined {
  const head = bytes[at] as number;
  if (head < 0x80) return head;
  if (!(head >= 0xcc && head <= 0xcf)) return undefined;
  const size = 1 << (head - 0xcc);
  const value = wholeAt(bytes, at + 1, size);
  return Number.isSafeInteger(value) && shortestSize(value) === 1 + size ? value : undefined;
}

/** Returns where the number ends, as do the other functions that write. */
export function writeWholeNumber(bytes: Uint8Array, at: number, value: number): number {
  const size = shortestSize(value) - 1;
  bytes[at] = size === 0 ? value : 0xcc + 31 - Math.clz32(size);
  return writeBigEndian(bytes, at + 1, size, value);
}

function writeBigEndian(bytes: Uint8Array, at: number, size: number, value: number): number {
  for (let index = at + size - 1, rest = value; index >= at; index -= 1, rest = Math.floor(rest / 256)) bytes[index] = rest & 0xff;
  return at + size;
}

/** The head of an array, the format, the hash and the time. */
export const batchStartBytesMax = 5 + 1 + 34 + 9;

/** Writes what precedes the events of a batch. */
export function writeBatchStart(bytes: Uint8Array, begin: number, events: number, previousHash: Uint8Array, time: number): number {
  const length = 3 + events;
  let at = begin + 1;
  if (length < 16) bytes[begin] = 0x90 | length;
  else {
    bytes[begin] = length > 0xffff ? 0xdd : 0xdc;
    at = writeBigEndian(bytes, at, length > 0xffff ? 4 : 2, length);
  }
  bytes[at++] = batchFormat;
  bytes[at++] = 0xc4;
  bytes[at++] = previousHash.length;
  bytes.set(previousHash, at);
  return writeWholeNumber(bytes, at + previousHash.length, time);
}
