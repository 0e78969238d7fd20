/** Reads an export or a bundle while it is written, with the readers that will open it later: a file that they reject is an error now. */
import { type Line, readLine } from '../../events/ndjson.ts';
import type { Host } from '../../platform/host/host.ts';
import { type Lines, notUtf8 } from './event-lines.ts';
import { verifiedBatches } from './import.ts';
import { LogError } from './log.ts';
import { linesByChunk } from './ndjson-source.ts';

type Content = AsyncIterable<string | Uint8Array>;
type Write = (bytes: Uint8Array) => Promise<unknown>;

/** Small parts are joined to about this size. */
const bytesAtOnce = 64 * 1024;

/** Writes the content. Rejects with an error of `content` or `write` unchanged, and with `log-closed` if `read` rejects. */
export async function writeAndRead<T>(content: Content, write: Write, read: (bytes: AsyncIterable<Uint8Array>) => Promise<T>): Promise<T> {
  let ownError: unknown;
  async function* written(): AsyncGenerator<Uint8Array> {
    try {
      for await (const bytes of inChunks(content)) {
        await write(bytes);
        yield bytes;
      }
    } catch (error) {
      throw (ownError = error);
    }
  }
  try {
    return await read(written());
  } catch (error) {
    if (ownError !== undefined) throw ownError;
    const remedy = 'Use the version of opengslb that wrote the log, or a newer one. If the error remains, report it.';
    throw new LogError('log-closed', `The output cannot be read again: ${(error as Error).message}`, remedy, error);
  }
}

async function* inChunks(content: Content): AsyncGenerator<Uint8Array> {
  let waiting: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const part of content) {
      waiting.push(typeof part === 'string' ? Buffer.from(part) : part);
      bytes += part.length;
      if (bytes < bytesAtOnce) continue;
      const chunk = Buffer.concat(waiting);
      [waiting, bytes] = [[], 0];
      yield chunk;
    }
  } catch (error) {
    // The events before a damage are valid.
    if (bytes > 0) yield Buffer.concat(waiting);
    throw error;
  }
  if (bytes > 0) yield Buffer.concat(waiting);
}

/** The first and the last line; undefined: there are none. */
export interface OuterLines {
  readonly first: Line | undefined;
  readonly last: Line | undefined;
}

/** Writes an export or a bundle, and checks each line; with `hasChain` also all hashes and the end. */
export function writeChecked(host: Host, content: Content, write: Write, hasChain: boolean): Promise<OuterLines> {
  return writeAndRead(content, write, async (bytes) => {
    let [first, last]: (string | undefined)[] = [];
    async function* lines(): AsyncGenerator<Lines> {
      for await (const texts of linesByChunk(host, bytes, 'output')) {
        first ??= texts[0];
        last = texts.at(-1);
        yield texts;
      }
    }
    if (hasChain) for await (const _ of verifiedBatches(lines(), 'output'));
    else await checkLines(lines());
    return { first: first === undefined ? undefined : readLine(first), last: last === undefined ? undefined : readLine(last) };
  });
}

async function checkLines(lines: AsyncIterable<Lines>): Promise<void> {
  let line = 0;
  for await (const texts of lines) {
    for (const text of texts) {
      line += 1;
      const reading = text === undefined ? notUtf8 : readLine(text);
      if ('problem' in reading) throw new Error(`output:${line}: ${reading.problem}.`);
    }
  }
}
