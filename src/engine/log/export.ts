/**
 * Exports a log as NDJSON. A complete export contains the hash of every batch and can be verified and imported. A
 * filtered or redacted export has no batch lines, so it cannot be mistaken for a complete one. If the log no longer
 * begins at position 1, the first batch line also contains the previous hash.
 *
 * A complete export states its end before the first batch line, so that a file that was cut is detected. The line has the form of the last line
 * of a bundle, which version 0.1 skips, and leaves the first and last line of the file as they were in that version.
 *
 *     {"end":{"events":216,"position":216,"at":...,"digest":"hash of the last batch"}}
 */

import { formatTime } from '../../base/format-time.ts';
import type { Envelope } from '../../events/event.ts';
import { batchLine, eventToLine } from '../../events/ndjson.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { deletedEvents, type EventLog } from './log.ts';
import { createRedactor } from './redact.ts';

export interface ExportOptions {
  /** Positions, inclusive. */
  readonly from?: number;
  readonly to?: number;
  /** Timestamps, inclusive. */
  readonly since?: number;
  readonly until?: number;
  readonly type?: string;
  readonly service?: string;
  /** Replaces names, addresses, keys and free text by pseudonyms (`redact.ts`). */
  readonly redact?: boolean;
}

/** Whether an export with these options can be verified. */
export function isWholeLog({ redact = false, ...filters }: ExportOptions): boolean {
  return !redact && Object.values(filters).every((filter) => filter === undefined);
}

/** Yields the lines of one batch at a time, without line ends. */
export async function* exportLines(randomness: Randomness, log: EventLog, options: ExportOptions): AsyncGenerator<readonly string[]> {
  const whole = isWholeLog(options);
  const redact = options.redact ? createRedactor(randomness) : (event: Envelope) => event;
  rejectDeletedRange(log, options);
  const { position: begin } = log.oldest;
  const { position, at, hash: lastHash } = log.synced;
  const endLine = JSON.stringify({ end: { events: position - begin + 1, position, at, digest: Buffer.from(lastHash).toString('hex') } });
  for await (const { first, last, previousHash, hash, events } of log.readStored(
    options.from === undefined ? {} : { from: options.from },
  )) {
    if (first > (options.to ?? Number.POSITIVE_INFINITY)) return;
    const lines = events.filter((event) => isSelected(event, options)).map((event) => eventToLine(redact(event)));
    const mark = first === begin && first > 1 ? { first, last, hash, previous: previousHash } : { first, last, hash };
    yield whole ? [...lines, ...(first === begin ? [endLine] : []), batchLine(mark)] : lines;
  }
}

/** Rejects a time range that is only partly in the log. */
function rejectDeletedRange({ oldest }: EventLog, { from, to, since, until }: ExportOptions): void {
  if (oldest.position === 1) return;
  for (const position of [from, to])
    if (position !== undefined && position < oldest.position) throw deletedEvents(`position ${position}`, oldest);
  for (const at of [since, until]) if (at !== undefined && at < oldest.at) throw deletedEvents(`events of ${formatTime(at)}`, oldest);
}

function isSelected({ position, at, type, data }: Envelope, options: ExportOptions): boolean {
  const { from = 0, to = Number.POSITIVE_INFINITY, since = 0, until = Number.POSITIVE_INFINITY } = options;
  if (position < from || position > to || at < since || at > until) return false;
  if (options.type !== undefined && type !== options.type) return false;
  return options.service === undefined || (data as { readonly service?: unknown }).service === options.service;
}
