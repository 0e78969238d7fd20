/**
 * A file of JSON values by key, in several parts. It is a hash table, so that one value is read without the others: the number of buckets,
 * the offsets of their contents and of the end (32 bits each, big-endian), and the contents. First come all buckets of the first part, then
 * those of the next. A content is gzip, which has a checksum, of one line for each value: its key, a space and JSON.
 *
 * Stored histories have this layout, so it must not change.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Files } from './host/files.ts';

const keysPerBucket = 64;
/** Consecutive contents are one valid gzip stream. */
const bucketsPerRead = 8;

/** FNV-1a. */
function bucketOf(key: string, buckets: number): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < key.length; index++) hash = Math.imul(hash ^ key.charCodeAt(index), 0x01000193);
  return (hash >>> 0) % buckets;
}

/** Keys contain no white space, and there is at least one. */
export function* encodeKeyedFile(parts: readonly ReadonlyMap<string, unknown>[]): Generator<undefined, Buffer> {
  const buckets = Math.ceil(Math.max(...parts.map(({ size }) => size)) / keysPerBucket);
  const table = Buffer.alloc(4 * (parts.length * buckets + 2));
  const contents: Buffer[] = [];
  const empty = gzipSync('');
  let offset = table.length;
  table.writeUInt32BE(buckets);
  for (const values of parts) {
    const keys = Array.from({ length: buckets }, (): string[] => []);
    for (const key of values.keys()) yield void keys[bucketOf(key, buckets)]!.push(key);
    for (const ofBucket of keys) {
      const text = ofBucket.map((key) => `${key} ${JSON.stringify(values.get(key))}\n`).join('');
      // A copy, because the result of gzip keeps a larger buffer.
      const content = text === '' ? empty : Buffer.from(gzipSync(text));
      table.writeUInt32BE(offset, 4 * contents.push(content));
      offset += content.length;
      yield;
    }
  }
  table.writeUInt32BE(offset, table.length - 4);
  return Buffer.concat([table, ...contents]);
}

/** The value of `key` in a part, or all of its values. Throws if the file is missing or damaged, possibly after some values. */
export function* readKeyedFile<T>(files: Files, path: string, part: number, key?: string): Generator<readonly [key: string, value: T]> {
  const file = files.openSync(path, 'r');
  try {
    const { size } = files.fstatSync(file);
    const bytesAt = (offset: number, length: number): Buffer => {
      if (length <= 0 || offset + length > size) throw new Error('the file is incomplete');
      const bytes = Buffer.allocUnsafe(length);
      files.readSync(file, bytes, 0, length, offset);
      return bytes;
    };
    const buckets = bytesAt(0, 4).readUInt32BE();
    if (buckets === 0) throw new Error('the file has no buckets');
    const first = key === undefined ? 0 : bucketOf(key, buckets);
    const end = key === undefined ? buckets : first + 1;
    for (let bucket = first; bucket < end; bucket += bucketsPerRead) {
      const offsets = bytesAt(4 + 4 * (part * buckets + bucket), 4 + 4 * Math.min(bucketsPerRead, end - bucket));
      const [from, to] = [offsets.readUInt32BE(), offsets.readUInt32BE(offsets.length - 4)];
      const text = gunzipSync(bytesAt(from, to - from));
      for (const line of key === undefined ? text.toString().split('\n').slice(0, -1) : linesOf(text, key)) {
        const space = line.indexOf(' ');
        yield [line.slice(0, space), JSON.parse(line.slice(space + 1)) as T];
      }
    }
  } finally {
    files.closeSync(file);
  }
}

function linesOf(text: Buffer, key: string): string[] {
  let start = text.indexOf(`${key} `);
  while (start > 0 && text[start - 1] !== 0x0a) start = text.indexOf(`${key} `, start + 1);
  return start < 0 ? [] : [text.toString('utf8', start, text.indexOf('\n', start))];
}
