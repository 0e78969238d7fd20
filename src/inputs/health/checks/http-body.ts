/**
 * Reads text from the body of an HTTP response, and searches it. A compressed body is decompressed first, because some servers compress
 * without being asked, and text in another charset becomes UTF-8. The limit applies to the decompressed text, so that a small response cannot cost much memory.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable, Transform } from 'node:stream';
import zlib from 'node:zlib';
import { quotedReply } from '../failure-reasons.ts';
import { converterOf } from './http-charset.ts';
import type { HttpResponse } from './http-response.ts';

/** The content codings of RFC 9110 section 8.4.1, Brotli and Zstandard. Undefined: it cannot be decoded. Other values are ignored, as browsers do. */
const decoders: Readonly<Record<string, ((first: Buffer) => Transform) | undefined>> = {
  gzip: () => zlib.createGunzip(),
  'x-gzip': () => zlib.createGunzip(),
  // A zlib stream, whose first byte ends with 8. Some servers send the bare deflate stream.
  deflate: (first) => ((first[0] ?? 0) % 16 === 8 ? zlib.createInflate() : zlib.createInflateRaw()),
  br: () => zlib.createBrotliDecompress(),
  zstd: () => zlib.createZstdDecompress(),
  compress: undefined,
  'x-compress': undefined,
};

/** As when a proxy compresses what is compressed already. Each further one would multiply the work for a small response. */
const codingsMax = 2;

/** In the order in which they were applied. */
function codingsOf(headers: IncomingHttpHeaders): readonly string[] {
  if (headers['content-encoding'] === undefined && headers['transfer-encoding'] === undefined) return [];
  const names = `${headers['content-encoding']},${headers['transfer-encoding']}`.toLowerCase().split(',');
  return names.map((name) => name.trim()).filter((name) => Object.hasOwn(decoders, name));
}

/**
 * Passes the text of the body, as UTF-8, to `take` until it returns false. Then, or at the end of the body, `done` is called once, with a reason if the
 * body is not valid. The rest of the response is read and discarded.
 */
export function readText(response: HttpResponse, take: (chunk: Buffer) => boolean, done: (problem: string | null) => void): void {
  const codings = codingsOf(response.headers);
  // Text cannot be found then, so its absence proves nothing.
  const isUnsupported = codings.length > codingsMax || codings.some((coding) => decoders[coding] === undefined);
  const toUtf8 = converterOf(response.headers['content-type']);
  const running: Transform[] = [];
  let isDone = false;

  const end = (problem: string | null) => {
    if (isDone) return;
    isDone = true;
    for (const decoder of running) {
      response.unpipe(decoder);
      decoder.destroy();
    }
    response.off('data', read).resume();
    const held = toUtf8(Buffer.alloc(0), true);
    if (held.length > 0) take(held);
    done(problem);
  };
  const read = (chunk: Buffer) => {
    if (!isDone && !take(toUtf8(chunk, false))) end(null);
  };

  function decode(source: Readable, applied: readonly string[]): void {
    const coding = applied.at(-1) ?? '';
    const createDecoder = decoders[coding];
    const ended = () => end(isUnsupported ? `cannot decode ${quotedReply(codings.join(', '))}` : null);
    source.once('end', ended);
    if (createDecoder === undefined) {
      source.on('data', read);
      return;
    }
    source.once('data', (first: Buffer) => {
      if (isDone) return;
      const decoder = createDecoder(first).on('error', () => end(`body is not valid ${coding}`));
      running.push(decoder);
      decode(decoder, applied.slice(0, -1));
      decoder.write(first);
      source.off('end', ended).pipe(decoder);
    });
  }
  decode(response, isUnsupported ? [] : codings);
}

type SearchResult = 'found' | 'incomplete' | 'not-found';

/**
 * Searches for a text in the first `bytesMax` bytes of a body that arrives in chunks; each call takes the next one. UTF-8 is compared by
 * bytes, which is equivalent to comparing characters. Only a possible partial match is carried over to the next chunk.
 */
export function searchBody(text: string, bytesMax: number): (chunk: Buffer) => SearchResult {
  const expectedBytes = Buffer.from(text, 'utf8');
  let carried: Buffer = Buffer.alloc(0);
  let bytesLeft = bytesMax;
  return (chunk) => {
    const part = chunk.subarray(0, bytesLeft);
    const overlap = expectedBytes.length - 1;
    const seam = Buffer.concat([carried, part.subarray(0, overlap)]);
    if (seam.includes(expectedBytes) || part.includes(expectedBytes)) return 'found';
    bytesLeft -= part.length;
    const last = part.length < overlap ? seam : part;
    carried = last.subarray(Math.max(0, last.length - overlap));
    return bytesLeft === 0 ? 'not-found' : 'incomplete';
  };
}
