/** Reads an NDJSON export or a bundle from a file or a pipe. Inputs are streamed and may have any size; they may be compressed with gzip. */

import { pipeline, Readable } from 'node:stream';
import type { Event } from '../../events/event.ts';
import { readLine } from '../../events/ndjson.ts';
import { gunzipStream } from '../../platform/gzip-streams.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { type EventLines, eventLines, type Lines, linesOf, withFirstBytes } from './event-lines.ts';
import { DamagedFileError, gzipMark, isGzip } from './gzip-file.ts';
import { LogError } from './log.ts';
import type { HostWithLogs } from './log-storage.ts';

/** The host of a command that reads an export: the path `-` is its standard input. */
export interface HostWithInput extends HostWithLogs {
  readonly stdin: AsyncIterable<Uint8Array>;
}

const chunkBytes = 1 << 18;
/** An export can end with invalid lines. */
const linesAtEnd = 100;

/** Position and time of the last event. */
export type LogEnd = Pick<Event, 'position' | 'at'>;

interface NdjsonOptions {
  readonly skipBad: boolean;
  /** The name in errors. Default: the path. */
  readonly name?: string;
  /** Receives the number of bytes that were read from the file. */
  readonly onBytes?: (bytes: number) => void;
}

export function ndjsonSource(host: HostWithInput, file: string, { skipBad, name = file, onBytes }: NdjsonOptions): EventLines {
  return eventLines(() => decompressed(host, fileChunks(host, file, onBytes), name), { name, skipBad });
}

export function linesByChunk(host: Host, bytes: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Lines> {
  return linesOf(decompressed(host, bytes, name), name);
}

/** The end that a file states, otherwise its last event; zeros: the end of the file has none. */
export async function lastEventIn(host: HostWithInput, file: string, name: string): Promise<LogEnd> {
  let last: readonly string[] = [];
  let stated: readonly string[] = [];
  for await (const texts of linesByChunk(host, fileChunks(host, file), name)) {
    const lines = texts.filter((text) => text !== undefined);
    last = [...last, ...lines].slice(-linesAtEnd);
    stated = [...stated, ...lines.filter((line) => line.startsWith('{"end"'))].slice(-1);
  }
  for (const line of [...stated, ...last.toReversed()]) {
    const reading = readLine(line);
    if ('event' in reading) return reading.event;
    if ('end' in reading) return reading.end;
  }
  return { position: 0, at: 0 };
}

/** Rejects URLs, without repeating their passwords. */
export function rejectUrl(path: string): void {
  if (!/^\s*[a-z][a-z\d+.-]+:\/\//i.test(path)) return;
  const remedy = 'Pass a file or a directory. To read a postgres:// URL, use `opengslb replay`.';
  throw new LogError('log-closed', 'This command does not support this URL.', remedy);
}

/** `/dev/stdin` cannot be opened if it is a socket. */
const isStandardInput = (path: string): boolean => path === '-' || path === '/dev/stdin';

/** A pipe can be read only once. `other`: a directory, a device, or nothing. */
export async function kindOfInput(files: Files, path: string): Promise<'file' | 'pipe' | 'other'> {
  if (isStandardInput(path)) return 'pipe';
  const found = await files.promises.stat(path).catch(() => undefined);
  if (found?.isFile()) return 'file';
  return found?.isFIFO() ? 'pipe' : 'other';
}

/** The content of a file or a pipe; `-` is standard input. */
export async function* fileChunks(
  host: HostWithInput,
  path: string,
  onBytes: (bytes: number) => void = () => {},
): AsyncGenerator<Uint8Array> {
  rejectUrl(path);
  let bytes = 0;
  for await (const chunk of isStandardInput(path) ? host.stdin : host.files.createReadStream(path, { highWaterMark: chunkBytes })) {
    bytes += (chunk as Buffer).length;
    onBytes(bytes);
    yield chunk as Buffer;
  }
}

/** Returns other content than gzip unchanged. */
export function decompressed(host: Host, bytes: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  return withFirstBytes(bytes, gzipMark.length, async function* (first, all) {
    if (!isGzip(first)) return yield* all;
    try {
      // Without a callback, an error would not end the other stream. Reading reports it.
      yield* pipeline(Readable.from(all, { objectMode: false }), gunzipStream(host, { chunkSize: chunkBytes }), () => {});
    } catch (error) {
      throw isDamage(error) ? new DamagedFileError(name, error) : error;
    }
  });
}

function isDamage(error: unknown): error is Error {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_');
}
