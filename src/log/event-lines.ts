/**
 * Reads events from the lines of an NDJSON export or a bundle, and validates each line. An invalid line stops reading with an error that
 * names its location; with `skipBad` it is skipped and counted. Needs no file system, so a browser reads bundles with it too.
 */
import type { BundleEnd, BundleHeader } from '../events/bundle.ts';
import type { Event } from '../events/event.ts';
import { lineCharactersMax, readEvent, readLine, skipBatchLine } from '../events/ndjson.ts';
import { type EventSource, LogError } from './log.ts';

/** Maximum number of invalid lines that are reported individually; the others are counted. */
const badLinesKeptMax = 100;

export interface BadLine {
  readonly line: number;
  readonly problem: string;
}

/** Skipped lines: their number, and the first of them. */
export interface BadLines {
  count: number;
  readonly first: BadLine[];
}

export function addBadLine(bad: BadLines, line: BadLine): void {
  bad.count += 1;
  if (bad.first.length < badLinesKeptMax) bad.first.push(line);
}

/** A line that is not an event, or not the next one. */
class BadLineError extends Error {
  readonly remedy: string;
  constructor(name: string, { line, problem }: BadLine, remedy = 'correct the line, or skip invalid lines with --skip-bad') {
    super(`${name}:${line}: ${problem}`);
    this.name = 'BadLineError';
    this.remedy = remedy;
  }
}

/** First and last line of a bundle. */
export interface BundleLines {
  readonly header: BundleHeader;
  /** Undefined until the last line was read. */
  readonly end: BundleEnd | undefined;
}

export interface EventLines extends EventSource {
  readonly bad: BadLines;
  /** Undefined until the first line was read, and for an export. */
  readonly bundle: BundleLines | undefined;
}

export interface EventLinesOptions {
  /** The name of the file in errors. */
  readonly name: string;
  readonly skipBad: boolean;
}

/** `open` returns the bytes of the file from the beginning. It is called for each read. */
export function eventLines(open: () => AsyncIterable<Uint8Array>, { name, skipBad }: EventLinesOptions): EventLines {
  const bad: BadLines = { count: 0, first: [] };
  let countedUpTo = 0;
  let node = '';
  let bundle: BundleLines | undefined;

  /** A file can be read several times. `place`: the number of the line; infinity for the end of the file. */
  function countOnce(place: number, line: BadLine): void {
    if (place <= countedUpTo) return;
    countedUpTo = place;
    addBadLine(bad, line);
  }

  function reject(line: number, problem: string): void {
    if (!skipBad) throw new BadLineError(name, { line, problem });
    countOnce(line, { line, problem });
  }

  async function* readEvents(): AsyncGenerator<readonly Event[]> {
    let line = 0;
    let last: Event | undefined;

    /** An event is accepted only if it can be the next one: same node, higher position, and not earlier in time. */
    function isNext(event: Event): boolean {
      const problem = misplaced(event, last, skipBad);
      if (problem === undefined) last = event;
      else reject(line, problem);
      return problem === undefined;
    }

    function readOther(text: string): Event | undefined {
      if (text === '') return undefined;
      const reading = readLine(text);
      if ('event' in reading) return reading.event;
      if ('problem' in reading) reject(line, reading.problem);
      else if ('header' in reading) bundle = { header: reading.header, end: undefined };
      else if ('end' in reading && bundle !== undefined) bundle = { ...bundle, end: reading.end };
      return undefined;
    }

    for await (const bytes of wholeLines(open())) {
      const events: Event[] = [];
      const from = { bytes, at: 0 };
      while (from.at < bytes.length) {
        line += 1;
        const start = from.at;
        let event = skipBatchLine(from) ? undefined : readEvent(from);
        if (from.at === start || bytes[from.at] !== lineEnd) {
          const end = bytes.indexOf(lineEnd, start);
          event = readOther(textOf(bytes.subarray(start, end)));
          from.at = end;
        }
        from.at += 1;
        if (event !== undefined && isNext(event)) events.push(event);
      }
      node = last?.node ?? node;
      if (events.length > 0) yield events;
    }
    const problem = bundle && incompleteness(bundle.end, last);
    if (problem !== undefined && !skipBad) throw new BadLineError(name, { line, problem }, 'create or download the bundle again');
    if (problem !== undefined) countOnce(Number.POSITIVE_INFINITY, { line, problem });
  }

  return {
    get node() {
      return node;
    },
    get bundle() {
      return bundle;
    },
    bad,
    readEvents,
  };
}

function incompleteness(end: BundleEnd | undefined, last: Event | undefined): string | undefined {
  const position = last?.position ?? 0;
  if (end === undefined) return `the bundle is incomplete: it breaks off after position ${position}`;
  return end.position === position ? undefined : `the bundle is incomplete: it ends with position ${position} instead of ${end.position}`;
}

/** Why an event cannot follow the one before it; undefined: it can. */
export function misplaced(event: Event, before: Event | undefined, gapsAllowed: boolean): string | undefined {
  const next = (before?.position ?? 0) + 1;
  if (event.position < next) return `position ${event.position} comes after ${before?.position}`;
  // If older events were deleted, a log begins with a checkpoint, which contains the complete state.
  const begins = before === undefined && event.type === 'log.checkpoint';
  if (event.position > next && !gapsAllowed && !begins) {
    return before === undefined
      ? `the first event has position ${event.position}, not 1, and is not a checkpoint: earlier events are missing`
      : `position ${event.position} follows ${before.position}: events between them are missing`;
  }
  if (before !== undefined && event.at < before.at) return `at ${event.at} is earlier than the event before it (${before.at})`;
  if (before !== undefined && event.node !== before.node)
    return `node ${event.node} is not ${before.node}: a file contains the log of one node`;
  return undefined;
}

const lineEnd = 0x0a;
const byteOrderMark = Uint8Array.of(0xef, 0xbb, 0xbf);

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
export const textOf = (bytes: Uint8Array): string => decoder.decode(bytes);

/**
 * Divides the bytes of a file into groups of whole lines, each with its line end. Some editors write a byte order mark at the beginning,
 * which is removed. Rejects at a line that is longer than the maximum, also if invalid lines are skipped.
 */
export async function* wholeLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  /** A line can be longer than many chunks. */
  let begun: Uint8Array[] = [];
  let begunBytes = 0;
  let isFirst = true;

  function complete(lines: Uint8Array): Uint8Array {
    const whole = begun.length === 0 ? lines : joined([...begun, lines]);
    begun = [];
    begunBytes = 0;
    if (isFirst) rejectUtf16(whole);
    const marked = isFirst && byteOrderMark.every((byte, index) => whole[index] === byte);
    isFirst = false;
    return marked ? whole.subarray(byteOrderMark.length) : whole;
  }

  for await (const chunk of chunks) {
    const end = chunk.lastIndexOf(lineEnd) + 1;
    if (end > 0) yield complete(chunk.subarray(0, end));
    if (end < chunk.length) begun.push(chunk.subarray(end));
    begunBytes += chunk.length - end;
    if (begunBytes > lineCharactersMax)
      throw new LogError(
        'log-closed',
        `The file has a line of more than ${lineCharactersMax} bytes.`,
        'Check that it is an export or a bundle, and remove the line.',
      );
  }
  if (begunBytes > 0) yield complete(Uint8Array.of(lineEnd));
}

/** Windows PowerShell writes UTF-16 with a byte order mark when output is redirected. */
function rejectUtf16([first, second]: Uint8Array): void {
  if (!((first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff))) return;
  const remedy = 'Convert it with `iconv -f UTF-16 -t UTF-8`, or create it again with --output instead of a redirection.';
  throw new LogError('log-closed', 'The file is encoded as UTF-16, not as UTF-8.', remedy);
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((bytes, part) => bytes + part.length, 0));
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
