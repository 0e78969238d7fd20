/**
 * Reads text from the body of an HTTP response, and searches it. A compressed body is decompressed first, because some servers compress
 * without being asked, and text in another charset becomes UTF-8. The limit applies to the decompressed text, so that a small response cannot cost much memory.
 */
import { isAscii } from 'node:buffer';
import type { IncomingMessage } from 'node:http';
import type { Transform } from 'node:stream';
import { createBrotliDecompress, createGunzip, createInflate, createInflateRaw } from 'node:zlib';
import { quotedReply } from '../failure-reasons.ts';

/** The content codings of RFC 9110 section 8.4.1, and Brotli. Other values are ignored, as browsers do. */
const decoders: Readonly<Record<string, (first: Buffer) => Transform>> = {
  gzip: () => createGunzip(),
  'x-gzip': () => createGunzip(),
  // A zlib stream, whose first byte ends with 8. Some servers send the bare deflate stream.
  deflate: (first) => ((first[0] ?? 0) % 16 === 8 ? createInflate() : createInflateRaw()),
  br: () => createBrotliDecompress(),
};

/** Text cannot be found in these, so its absence proves nothing. */
const unsupportedCoding = /zstd|compress$|,/;

/**
 * Passes the text of the body, as UTF-8, to `take` until it returns false. Then, or at the end of the body, `done` is called once, with a reason if the
 * body is not valid. The rest of the response is read and discarded.
 */
export function readText(response: IncomingMessage, take: (chunk: Buffer) => boolean, done: (problem: string | null) => void): void {
  const coding = response.headers['content-encoding']?.trim().toLowerCase() ?? '';
  const createDecoder = Object.hasOwn(decoders, coding) ? decoders[coding] : undefined;
  const toUtf8 = converterOf(response.headers['content-type']);
  let decoder: Transform | undefined;
  let isDone = false;

  const end = (problem: string | null) => {
    if (isDone) return;
    isDone = true;
    if (decoder !== undefined) response.unpipe(decoder);
    decoder?.destroy();
    response.off('data', read).resume();
    const held = toUtf8(Buffer.alloc(0), true);
    if (held.length > 0) take(held);
    done(problem);
  };
  const read = (chunk: Buffer) => {
    if (!isDone && !take(toUtf8(chunk, false))) end(null);
  };

  response.once('end', () => decoder === undefined && end(unsupportedCoding.test(coding) ? `cannot decode ${quotedReply(coding)}` : null));
  if (createDecoder === undefined) {
    response.on('data', read);
    return;
  }
  response.once('data', (first: Buffer) => {
    decoder = createDecoder(first);
    decoder.on('data', read).once('end', () => end(null));
    decoder.on('error', () => end(`body is not valid ${coding}`));
    decoder.write(first);
    response.pipe(decoder);
  });
}

/** Converts chunks to UTF-8. Until the charset is known, ASCII passes and other bytes are held back. */
function converterOf(contentType = 'text/html'): (chunk: Buffer, isLast: boolean) => Buffer {
  let head = Buffer.alloc(0);
  let passed = 0;
  let convert: ((chunk: Buffer) => Buffer) | undefined;
  return (chunk, isLast) => {
    if (convert !== undefined) return convert(chunk);
    const start = head.length === 0 ? chunk : Buffer.concat([head, chunk]);
    const charset = charsetOf(contentType, start.toString('latin1', 0, prescanBytes)) ?? (isLast ? 'utf-8' : undefined);
    if (charset === undefined) {
      head = Buffer.from(start);
      if (!isAscii(head)) return Buffer.alloc(0);
      passed = head.length;
      return chunk;
    }
    const text = charset === 'utf-8' ? undefined : new TextDecoder(charset);
    convert = (bytes) => (text === undefined ? bytes : Buffer.from(text.decode(bytes, { stream: true })));
    return convert(start.subarray(passed));
  };
}

const prescanBytes = 1_024;
const byteOrderMarks = [
  ['\xef\xbb\xbf', 'utf-8'],
  ['\xff\xfe', 'utf-16le'],
  ['\xfe\xff', 'utf-16be'],
] as const;

/** In the order of browsers: byte order mark, Content-Type, `<meta>` of HTML. Undefined: more than `head` is needed. */
function charsetOf(contentType: string, head: string): string | undefined {
  for (const [mark, charset] of byteOrderMarks) {
    if (head.startsWith(mark)) return charset;
    if (mark.startsWith(head)) return undefined;
  }
  const declared = knownCharset(/;\s*charset\s*=\s*["']?([^\s;"']+)/i.exec(contentType)?.[1]);
  if (declared !== undefined || !/html/i.test(contentType)) return declared ?? 'utf-8';
  const meta = knownCharset(/<meta\s[^>]*?\bcharset\s*=\s*["']?([\w.:-]+)[\s"';/>]/i.exec(head.replace(/<!--.*?(?:-->|$)/gs, ''))?.[1]);
  // A tag that could be read as ASCII is not in UTF-16.
  return meta?.replace(/^utf-16.*/, 'utf-8') ?? (head.length < prescanBytes ? undefined : 'utf-8');
}

function knownCharset(label: string | undefined): string | undefined {
  try {
    return label === undefined ? undefined : new TextDecoder(label).encoding;
  } catch {
    return undefined;
  }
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
