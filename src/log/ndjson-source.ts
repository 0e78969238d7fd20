/** Reads events from an NDJSON export or a bundle on disk. Files are streamed and may have any size; they may be compressed with gzip. */

import { createReadStream } from 'node:fs';
import { open, stat } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { readLine } from '../events/ndjson.ts';
import { type EventLines, eventLines, textOf, wholeLines } from './event-lines.ts';
import { LogError } from './log.ts';

const chunkBytes = 1 << 18;
/** An export can end with invalid lines. */
const linesAtEnd = 100;

/** Position and time of the last event. */
export interface LogEnd {
  readonly position: number;
  readonly at: number;
}

interface NdjsonOptions {
  readonly skipBad: boolean;
  /** Receives the number of bytes that were read from the file. */
  readonly onBytes?: (bytes: number) => void;
}

export function ndjsonSource(file: string, { skipBad, onBytes }: NdjsonOptions): EventLines {
  return eventLines(() => bytesOf(file, onBytes), { name: file, skipBad });
}

/** Returns the lines of each chunk as an array: single lines would cost more than applying them. */
export async function* linesByChunk(file: string): AsyncGenerator<readonly string[]> {
  for await (const lines of wholeLines(bytesOf(file))) yield textOf(lines).replaceAll('\r\n', '\n').slice(0, -1).split('\n');
}

/** The last event in a file; zeros: the end of the file has none. */
export async function lastEventIn(file: string): Promise<LogEnd> {
  let end: readonly string[] = [];
  for await (const lines of linesByChunk(file)) end = [...end, ...lines].slice(-linesAtEnd);
  for (const line of end.toReversed()) {
    const reading = readLine(line);
    if ('event' in reading) return reading.event;
    if ('end' in reading) return reading.end;
  }
  return { position: 0, at: 0 };
}

/** Rejects URLs, without repeating their passwords, and pipes, because an input is read more than once. */
export async function rejectUnsupportedPath(path: string): Promise<void> {
  if (/^\s*[a-z][a-z\d+.-]+:\/\//i.test(path)) {
    const remedy = 'Pass a file or a directory. To read a postgres:// URL, use `opengslb replay`.';
    throw new LogError('log-closed', 'This command does not support this URL.', remedy);
  }
  const found = await stat(path).catch(() => undefined);
  if (found === undefined ? path !== '-' : found.isFile() || found.isDirectory()) return;
  const remedy = 'Save the input to a file first, and pass its name.';
  throw new LogError('log-closed', `${path} is not a file: standard input and pipes are not supported.`, remedy);
}

async function* bytesOf(file: string, onBytes: (bytes: number) => void = () => {}): AsyncGenerator<Uint8Array> {
  await rejectUnsupportedPath(file);
  const compressed = await isCompressed(file);
  const content = createReadStream(file, { highWaterMark: chunkBytes });
  // Without a callback, an error would not end the other stream. Reading reports it.
  const chunks = compressed ? pipeline(content, createGunzip({ chunkSize: chunkBytes }), () => {}) : content;
  try {
    for await (const chunk of chunks) {
      onBytes(content.bytesRead);
      yield chunk as Buffer;
    }
  } catch (error) {
    throw compressed && isDamage(error) ? new DamagedFileError(file, error.message) : error;
  }
}

/** Every gzip file begins with these bytes, and no text does. */
const gzipMark = Uint8Array.of(0x1f, 0x8b);

async function isCompressed(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(gzipMark.length), 0, gzipMark.length, 0);
    return bytesRead === gzipMark.length && buffer.equals(gzipMark);
  } finally {
    await file.close();
  }
}

function isDamage(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_');
}

class DamagedFileError extends Error {
  readonly remedy = 'create or download the file again';
  constructor(file: string, reason: string) {
    super(`${file} is incomplete or damaged: ${reason}`);
  }
}
