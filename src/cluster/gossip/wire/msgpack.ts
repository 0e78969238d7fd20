/**
 * The subset of msgpack that memberlist uses: flat maps of numbers, booleans and bytes. The encoder writes the old format,
 * where text and bytes are one type and keys are sorted, byte for byte as memberlist does; the decoder also reads the current
 * format. Unknown values are skipped by counting, without recursion, and nothing is allocated for a length that exceeds the
 * data. Incomplete values are distinguished from invalid ones.
 */
import assert from 'node:assert/strict';
import { wireLimits } from './wire-limits.ts';

/** A value to encode. Undefined omits the key; null is nil. */
export type Outgoing = number | boolean | string | Uint8Array | null | undefined;

/** A decoded value. Text is returned as bytes; `other` is any value that no field uses. */
export type Field = number | boolean | Uint8Array | null | 'other';

export type DecodedMap =
  | { readonly fields: ReadonlyMap<string, Field>; readonly end: number }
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

/** Decodes the map at `at`. The last of duplicate keys applies. Bytes after the map are ignored. */
export function readMap(input: Uint8Array, at: number): DecodedMap {
  const bytes = Buffer.from(input.buffer, input.byteOffset, input.byteLength);
  const header = readHeader(bytes, at);
  if (header === 'more' || header === 'malformed') return header;
  if (header.family !== 'map' || header.count > wireLimits.mapEntriesMax) return 'malformed';

  const fields = new Map<string, Field>();
  let next = header.end;
  for (let entry = 0; entry < header.count; entry += 1) {
    const key = readHeader(bytes, next);
    if (key === 'more' || key === 'malformed') return key;
    if (key.family !== 'text') return 'malformed';
    if (key.end + key.count > bytes.length) return 'more';
    const value = readField(bytes, key.end + key.count);
    if (value === 'more' || value === 'malformed') return value;
    // All known keys are shorter; longer ones are not stored.
    if (key.count <= 32) fields.set(bytes.toString('latin1', key.end, key.end + key.count), value.field);
    next = value.end;
  }
  return { fields, end: next };
}

interface DecodedField {
  readonly field: Field;
  readonly end: number;
}

function readField(bytes: Buffer, at: number): DecodedField | 'more' | 'malformed' {
  const header = readHeader(bytes, at);
  if (header === 'more' || header === 'malformed') return header;
  if (header.family === 'plain') return { field: header.value, end: header.end };
  if (header.family === 'text' || header.family === 'bytes') {
    const end = header.end + header.count;
    return end > bytes.length ? 'more' : { field: bytes.subarray(header.end, end), end };
  }
  const end = skipMany(bytes, header.end, header.family === 'map' ? 2 * header.count : header.count);
  if (end === 'more' || end === 'malformed') return end;
  const field = header.family === 'array' ? smallNumbers(bytes, header.end, header.count) : 'other';
  return { field, end };
}

/** Converts an array of numbers below 256 to bytes. `at`: after the header; the array is complete. */
function smallNumbers(bytes: Buffer, at: number, count: number): Field {
  if (count > wireLimits.byteArrayMax) return 'other';
  const numbers = Buffer.alloc(count);
  let next = at;
  for (let index = 0; index < count; index += 1) {
    const header = readHeader(bytes, next);
    if (header === 'more' || header === 'malformed' || header.family !== 'plain' || typeof header.value !== 'number') return 'other';
    if (header.value < 0 || header.value > 255) return 'other';
    numbers[index] = header.value;
    next = header.end;
  }
  return numbers;
}

/** Skips `count` values of any type. Each has at least one byte, so this ends with the input. */
function skipMany(bytes: Buffer, at: number, count: number): number | 'more' | 'malformed' {
  let next = at;
  for (let pending = count; pending > 0; pending -= 1) {
    const header = readHeader(bytes, next);
    if (header === 'more' || header === 'malformed') return header;
    next = header.end;
    if (header.family === 'text' || header.family === 'bytes') next += header.count;
    else if (header.family !== 'plain') pending += header.family === 'map' ? 2 * header.count : header.count;
  }
  return next > bytes.length ? 'more' : next;
}

/** Header of a value: the value itself if it is plain, else the number of bytes, elements or pairs that follow at `end`. */
type Header =
  | { readonly family: 'plain'; readonly value: number | boolean | null | 'other'; readonly end: number }
  | { readonly family: 'text' | 'bytes' | 'array' | 'map'; readonly count: number; readonly end: number };

/**
 * | first byte      | value                          |
 * |-----------------|--------------------------------|
 * | 00..7f, e0..ff  | small number                   |
 * | 80..8f          | map of up to 15 pairs          |
 * | 90..9f          | array of up to 15 elements     |
 * | a0..bf          | text of up to 31 bytes         |
 * | c0, c2, c3      | nil, false, true               |
 * | c1              | malformed                      |
 * | others          | see `longFormats`              |
 */
function readHeader(bytes: Buffer, at: number): Header | 'more' | 'malformed' {
  const first = bytes[at];
  if (first === undefined) return 'more';
  const end = at + 1;
  if (first < 0x80 || first >= 0xe0) return { family: 'plain', value: first < 0x80 ? first : first - 0x100, end };
  if (first < 0x90) return { family: 'map', count: first & 0x0f, end };
  if (first < 0xa0) return { family: 'array', count: first & 0x0f, end };
  if (first < 0xc0) return { family: 'text', count: first & 0x1f, end };
  if (first === 0xc0) return { family: 'plain', value: null, end };
  if (first === 0xc2 || first === 0xc3) return { family: 'plain', value: first === 0xc3, end };
  const format = longFormats.get(first);
  if (format === undefined) return 'malformed';
  return end + format.size > bytes.length ? 'more' : format.read(bytes, end, end + format.size);
}

interface LongFormat {
  /** Header bytes after the first one. */
  readonly size: number;
  readonly read: (bytes: Buffer, at: number, end: number) => Header;
}

const counted = (family: 'text' | 'bytes' | 'array' | 'map', size: 1 | 2 | 4): LongFormat => ({
  size,
  read: (bytes, at, end) => ({ family, count: bytes.readUIntBE(at, size), end }),
});
const unsigned = (size: 1 | 2 | 4): LongFormat => ({
  size,
  read: (bytes, at, end) => ({ family: 'plain', value: bytes.readUIntBE(at, size), end }),
});
const signed = (size: 1 | 2 | 4): LongFormat => ({
  size,
  read: (bytes, at, end) => ({ family: 'plain', value: bytes.readIntBE(at, size), end }),
});
/** 64-bit integers that are not exact as a JavaScript number are `other`. */
const long = (read: (bytes: Buffer, at: number) => bigint): LongFormat => ({
  size: 8,
  read: (bytes, at, end) => {
    const value = Number(read(bytes, at));
    return { family: 'plain', value: Number.isSafeInteger(value) ? value : 'other', end };
  },
});
/** No field is a floating-point number. */
const fraction = (size: 4 | 8): LongFormat => ({ size, read: (_bytes, _at, end) => ({ family: 'plain', value: 'other', end }) });
/** An extension has a type byte, and is then skipped like bytes. */
const fixedExtension = (count: number): LongFormat => ({ size: 1, read: (_bytes, _at, end) => ({ family: 'bytes', count, end }) });
const extension = (size: 1 | 2 | 4): LongFormat => ({
  size: size + 1,
  read: (bytes, at, end) => ({ family: 'bytes', count: bytes.readUIntBE(at, size), end }),
});

const longFormats: ReadonlyMap<number, LongFormat> = new Map([
  [0xc4, counted('bytes', 1)],
  [0xc5, counted('bytes', 2)],
  [0xc6, counted('bytes', 4)],
  [0xc7, extension(1)],
  [0xc8, extension(2)],
  [0xc9, extension(4)],
  [0xca, fraction(4)],
  [0xcb, fraction(8)],
  [0xcc, unsigned(1)],
  [0xcd, unsigned(2)],
  [0xce, unsigned(4)],
  [0xcf, long((bytes, at) => bytes.readBigUInt64BE(at))],
  [0xd0, signed(1)],
  [0xd1, signed(2)],
  [0xd2, signed(4)],
  [0xd3, long((bytes, at) => bytes.readBigInt64BE(at))],
  [0xd4, fixedExtension(1)],
  [0xd5, fixedExtension(2)],
  [0xd6, fixedExtension(4)],
  [0xd7, fixedExtension(8)],
  [0xd8, fixedExtension(16)],
  [0xd9, counted('text', 1)],
  [0xda, counted('text', 2)],
  [0xdb, counted('text', 4)],
  [0xdc, counted('array', 2)],
  [0xdd, counted('array', 4)],
  [0xde, counted('map', 2)],
  [0xdf, counted('map', 4)],
]);
