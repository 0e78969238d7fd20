/**
 * Reads events from the lines of an NDJSON export or a bundle, and validates each line. An invalid line stops reading with an error that
 * names its location; with `skipBad` it is skipped and counted. Needs no file system, so a browser reads bundles with it too.
 */
import { ProgramError } from '../../base/program-error.ts';
import { firstBytes, lineEnd, utf8ConverterOf, utf8Lines } from '../../base/saved-text.ts';
import type { BundleEnd, BundleHeader } from '../../events/bundle.ts';
import type { Event } from '../../events/event.ts';
import { lineCharactersMax, readLine } from '../../events/ndjson.ts';
import { joinCheckpoints } from './joined-checkpoints.ts';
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
  /** Whether the file was read to its end, and does not state where it ends. */
  readonly mayBeCut: boolean;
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
  let mayBeCut = false;

  /** A file can be read several times. `place`: the number of the line; infinity for the end of the file. */
  function countOnce(place: number, line: BadLine): void {
    if (place <= countedUpTo) return;
    countedUpTo = place;
    addBadLine(bad, line);
  }

  function reject(line: number, problem: string): void {
    if (!skipBad) throw new ProgramError(`${name}:${line}: ${problem}`, 'correct the line, or skip invalid lines with --skip-bad');
    countOnce(line, { line, problem });
  }

  async function* readEvents(): AsyncGenerator<readonly Event[]> {
    let line = 0;
    let last: Event | undefined;
    let stated: BundleEnd | undefined;

    /** An event is accepted only if it can be the next one: same node, higher position, and not earlier in time. */
    function isNext(event: Event): boolean {
      const problem = misplaced(event, last, skipBad);
      if (problem === undefined) last = event;
      else reject(line, problem);
      return problem === undefined;
    }

    function eventIn(text: string | undefined): Event | undefined {
      if (text === '') return undefined;
      const reading = text === undefined ? notUtf8 : readLine(text);
      if ('event' in reading) return reading.event;
      if ('problem' in reading) reject(line, reading.problem);
      else if ('header' in reading) bundle = { header: reading.header, end: undefined };
      else if ('end' in reading) {
        stated = reading.end;
        if (bundle !== undefined) bundle = { ...bundle, end: stated };
      }
      return undefined;
    }

    for await (const texts of linesOf(open(), name)) {
      const events: Event[] = [];
      for (const text of texts) {
        line += 1;
        const event = eventIn(text);
        if (event !== undefined && isNext(event)) events.push(event);
      }
      node = last?.node ?? node;
      if (events.length > 0) yield events;
    }
    mayBeCut = bundle === undefined && stated === undefined && last !== undefined;
    const kind = bundle === undefined ? 'export' : 'bundle';
    const problem = incompleteness(kind, stated, last?.position ?? 0);
    if (problem !== undefined && !skipBad) throw new ProgramError(`${name}:${line}: ${problem}`, `create or download the ${kind} again`);
    if (problem !== undefined) countOnce(Number.POSITIVE_INFINITY, { line, problem });
  }

  return {
    get node() {
      return node;
    },
    get bundle() {
      return bundle;
    },
    get mayBeCut() {
      return mayBeCut;
    },
    bad,
    readEvents: () => joinCheckpoints(readEvents(), { isBeginning: true, validates: true }),
  };
}

/** Why a file whose last event has this position is not whole; undefined: it is, or it is an export that does not state its end. */
export function incompleteness(kind: 'export' | 'bundle', stated: BundleEnd | undefined, position: number): string | undefined {
  if (stated === undefined) return kind === 'export' ? undefined : `the bundle is incomplete: it breaks off after position ${position}`;
  if (position > stated.position) return `the ${kind} continues after its end, position ${stated.position}`;
  return position === stated.position
    ? undefined
    : `the ${kind} is incomplete: it ends with position ${position} instead of ${stated.position}`;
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

/** The trimmed texts of successive lines; undefined: a line that is `notUtf8`. */
export type Lines = readonly (string | undefined)[];
export const notUtf8 = { problem: 'the line is not encoded as UTF-8' } as const;

/**
 * Divides the bytes of a file into groups of lines: single lines would cost more than applying them. Rejects at a line that is longer than
 * the maximum, also if invalid lines are skipped.
 */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Lines> {
  /** A line can be longer than many chunks. */
  let begun: Uint8Array[] = [];
  let begunBytes = 0;

  function complete(lines: Uint8Array): Lines {
    const whole = begun.length === 0 ? lines : joined([...begun, lines]);
    begun = [];
    begunBytes = 0;
    return utf8Lines(whole).map((text) => text?.trim());
  }

  for await (const chunk of withFirstBytes(chunks, firstBytes, (first, all) => inUtf8(first, all, name))) {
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

/** A tar file begins with the name of its first entry. */
const backupMark = 'backup.json\0';

async function* inUtf8(first: Uint8Array, all: AsyncIterable<Uint8Array>, name: string): AsyncGenerator<Uint8Array> {
  if (String.fromCharCode(...first.subarray(0, backupMark.length)) === backupMark) {
    const remedy = 'Verify it with `opengslb restore FILE --dry-run`. To read its events, restore it to a new directory with --data-dir.';
    throw new LogError('log-closed', 'The file is a backup, not an export or a bundle.', remedy);
  }
  const convert = utf8ConverterOf(first, name);
  for await (const chunk of all) yield convert(chunk);
  yield convert();
}

/** Calls `convert` with at least `count` bytes from the beginning, if there are so many, and with all chunks. */
export async function* withFirstBytes(
  chunks: AsyncIterable<Uint8Array>,
  count: number,
  convert: (first: Uint8Array, all: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  let first: Uint8Array = new Uint8Array();
  async function* all(): AsyncGenerator<Uint8Array> {
    yield first;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  try {
    while (first.length < count) {
      const next = await iterator.next();
      if (next.done) break;
      first = joined([first, next.value]);
    }
    yield* convert(first, all());
  } finally {
    await iterator.return?.();
  }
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
