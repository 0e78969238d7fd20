/**
 * The subset of msgpack that memberlist uses: flat maps of numbers, booleans and bytes. The encoder writes the old format,
 * where text and bytes are one type and keys are sorted, byte for byte as memberlist does, which the library cannot. The
 * library decodes both that and the current format, after the structure was checked.
 */

import assert from 'node:assert/strict';
import { Decoder } from '@msgpack/msgpack';
import { endOfValue, startsMap } from '../../../base/msgpack-bounds.ts';
import { tryOr } from '../../../base/try-or.ts';
import { wireLimits } from './wire-limits.ts';

/** A value to encode. Undefined omits the key; null is nil. */
export type Outgoing = number | boolean | string | Uint8Array | null | undefined;

/** Decoded values by key. Text is returned as bytes. */
export type Fields = Readonly<Record<string, unknown>>;

export type DecodedMap =
  | { readonly fields: Fields; readonly end: number }
  /** The map is incomplete. */
  | 'more'
  | 'malformed';

const u32Max = 0xffff_ffff;

/** Encodes a map of fewer than 16 ASCII keys. Throws for a number that is not an unsigned 32-bit integer. */
export function encodeMap(fields: Readonly<Record<string, Outgoing>>): Uint8Array {
  const entries = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .sort(([left], [right]) => (left < right ? -1 : 1))
    .map(([key, value]) => [key, typeof value === 'string' ? Buffer.from(value) : value] as const);
  assert(entries.length < 16, 'a message has fewer than 16 fields');
  const bytes = Buffer.allocUnsafe(1 + entries.reduce((total, [key, value]) => total + 1 + key.length + sizeOf(value), 0));
  bytes[0] = 0x80 | entries.length;
  let at = 1;
  for (const [key, value] of entries) {
    bytes[at] = 0xa0 | key.length;
    bytes.write(key, at + 1, 'latin1');
    at = write(bytes, at + 1 + key.length, value);
  }
  return bytes;
}

function sizeOf(value: Exclude<Outgoing, string>): number {
  if (value instanceof Uint8Array) return value.length + headerSizeOf(value);
  if (typeof value !== 'number') return 1;
  assert(Number.isInteger(value) && value >= 0 && value <= u32Max, `a number is an unsigned 32-bit integer, not ${value}`);
  if (value < 0x80) return 1;
  if (value < 0x100) return 2;
  return value < 0x1_0000 ? 3 : 5;
}

function headerSizeOf({ length }: Uint8Array): number {
  if (length < 32) return 1;
  return length < 0x1_0000 ? 3 : 5;
}

function write(bytes: Buffer, at: number, value: Exclude<Outgoing, string>): number {
  if (value instanceof Uint8Array) return writeBytes(bytes, at, value);
  if (typeof value === 'number') return writeNumber(bytes, at, value);
  if (typeof value === 'boolean') return bytes.writeUInt8(value ? 0xc3 : 0xc2, at);
  return bytes.writeUInt8(0xc0, at);
}

function writeBytes(bytes: Buffer, at: number, value: Uint8Array): number {
  const size = value.length;
  let start = at + 1;
  if (size < 32) bytes[at] = 0xa0 | size;
  else if (size < 0x1_0000) start = bytes.writeUInt16BE(size, bytes.writeUInt8(0xda, at));
  else start = bytes.writeUInt32BE(size, bytes.writeUInt8(0xdb, at));
  bytes.set(value, start);
  return start + size;
}

function writeNumber(bytes: Buffer, at: number, value: number): number {
  if (value < 0x80) return bytes.writeUInt8(value, at);
  if (value < 0x100) return bytes.writeUInt8(value, bytes.writeUInt8(0xcc, at));
  if (value < 0x1_0000) return bytes.writeUInt16BE(value, bytes.writeUInt8(0xcd, at));
  return bytes.writeUInt32BE(value, bytes.writeUInt8(0xce, at));
}

const decoder = new Decoder({ rawStrings: true });

/** Decodes the map at `at`. The last of duplicate keys applies. Bytes after the map are ignored. */
export function readMap(bytes: Uint8Array, at: number): DecodedMap {
  const head = bytes[at];
  if (head !== undefined && !startsMap(head)) return 'malformed';
  const end = endOfValue(bytes, at, wireLimits.map);
  if (typeof end !== 'number') return end;
  // The decoder throws for a key that is neither text nor a number.
  return tryOr(() => ({ fields: decoder.decode(bytes.subarray(at, end)) as Fields, end }), 'malformed');
}

/** The bytes of a value. Some encoders write them as an array of numbers. */
export function bytesOf(value: unknown): Uint8Array | undefined {
  if (value instanceof Uint8Array) return value;
  const isByte = (element: unknown) => typeof element === 'number' && element === (element & 0xff);
  return Array.isArray(value) && value.every(isByte) ? Uint8Array.from(value) : undefined;
}
