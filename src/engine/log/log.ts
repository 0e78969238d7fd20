/**
 * The log of one node: events in the order in which they were appended. Its unit is the batch, which is written
 * completely or not at all and contains the hash of the previous batch. Readers see only synced batches.
 */

import { formatTime } from '../../base/format-time.ts';
import { CodedError } from '../../base/program-error.ts';
import type { Steps } from '../../base/steps.ts';
import type { Envelope, Event, EventOf, LogPlace, NewEvent } from '../../events/event.ts';
import type { Time } from '../../platform/host/time.ts';

/** The hash before the first batch. */
export const noHash = new Uint8Array(32);

/** Events that were appended together. All have the same `at`. */
export interface Batch {
  readonly first: number;
  readonly last: number;
  readonly at: number;
  /** SHA-256 of the batch's bytes, which begin with the previous batch's hash. */
  readonly hash: Uint8Array;
  readonly events: readonly Event[];
}

/**
 * A batch as it was written, with events at their original versions: the input of its hash, and the content of
 * exports.
 */
export interface StoredBatch extends Omit<Batch, 'events'> {
  /** The hash of the previous batch. */
  readonly previousHash: Uint8Array;
  readonly events: readonly Envelope[];
}

/** The end of a log. An empty log ends at position 0, time 0, with `noHash`. */
export interface LogEnd {
  readonly position: number;
  readonly at: number;
  readonly hash: Uint8Array;
}

/**
 * The beginning of a log: its first position and the time of that event. That is position 1, or a checkpoint if older
 * events were deleted. An empty log begins at position 1, time 0.
 */
export type LogStart = LogPlace;

/** A server with an outcome: a check result in which each duration is 0 or null. */
export type ResultKind = Pick<EventOf<'validation.recorded'>, 'v' | 'data'>;

/** The check results of a block (`blocks/block-layout.ts`). */
export interface ResultColumns {
  /** The position of its first event. */
  readonly first: number;
  /** The same list as that of the previous block if they have the same kinds. */
  kinds(): readonly ResultKind[];
  /** For each result: the index of its kind. */
  readonly order: Int32Array;
  /** The first call decodes the durations of the block. */
  resultAt(position: number, at: number): EventOf<'validation.recorded'>;
}

/** Check results that follow each other in a batch, and are not decoded. */
export interface ResultRun {
  readonly type: 'results';
  /** Of the first one. */
  readonly position: number;
  readonly at: number;
  readonly count: number;
  readonly columns: ResultColumns;
}

export function lastPositionOf(item: Event | ResultRun): number {
  return item.type === 'results' ? item.position + item.count - 1 : item.position;
}

/** Events of one time, from `position` to `last`. */
export interface TimeSpan {
  readonly position: number;
  readonly last: number;
  readonly at: number;
}

/** A source of events: a log, or an exported file. */
export interface EventSource {
  /** The node that recorded the events. */
  readonly node: string;
  /**
   * Synced events in order, in groups of up to about a megabyte, from the batch that contains position `from` (default: the
   * first). A file is always read from its beginning. Throws `log-broken` for a broken hash chain, and `log-dropped` for a
   * deleted position. A checkpoint is joined with its parts (`joined-checkpoints.ts`).
   */
  readEvents(options?: { readonly from?: number }): AsyncIterable<readonly Event[]>;
  /**
   * The same, with runs in place of the check results in blocks. The hash chain is checked between blocks, and within each only its
   * checksum.
   */
  readRuns?(options?: { readonly from?: number }): AsyncIterable<readonly (Event | ResultRun)[]>;
}

/** The synced batches of a log as bytes, for `openStoredLog` in another thread. */
export interface StoredLog {
  readonly node: string;
  /** With the hash before the first batch. */
  readonly start: LogStart & { readonly previousHash: Uint8Array };
  readonly end: LogEnd;
  /** Batches and blocks in chunks, from the one that contains position `from`. Continues behind `end` if batches were added. */
  read(from: number): AsyncIterable<readonly { readonly first: number; readonly bytes: Uint8Array }[]>;
}

export interface EventLog extends Required<EventSource> {
  readonly oldest: LogStart;
  /** Like `readEvents`, but one batch after the other, each decoded when it is requested, and a checkpoint is not joined. */
  read(options?: { readonly from?: number }): AsyncIterable<Batch>;
  /** Like `read`, but with the events as they were written. */
  readStored(options?: { readonly from?: number }): AsyncIterable<StoredBatch>;
  /** The times of the events in groups, from the batch that contains a position on. It does not decode a batch, which may be large. */
  readTimes(from: number): AsyncIterable<readonly TimeSpan[]>;
  stored(): StoredLog;
  /** The last batch written, synced or not. */
  readonly end: LogEnd;
  /** The last batch that is known to survive power loss. */
  readonly synced: LogEnd;
  /**
   * Appends events as one batch. With `sync`, it and all before it are on stable storage when the promise resolves.
   * One call at a time; `at` is never before the last (both are asserted: I1, I2). An empty list is an error. Rejects
   * with `LogError` `log-unavailable` when the disk fails, and with a `TooLargeError`; nothing was appended then.
   */
  append(events: readonly NewEvent[], at: number, options: AppendOptions): Promise<Batch>;
  /** Syncs all appended events to stable storage. Cheap if everything is synced. */
  sync(): Promise<void>;
  /**
   * Buffers events as one batch while the disk fails. The batch has its positions and hash immediately, and `reopen`
   * writes it unchanged. Undefined if the buffer is full, or the batch too large. Call only after `append` or `sync` was rejected.
   */
  buffer(events: readonly NewEvent[], at: number): Batch | undefined;
  /** Current and maximum size of the buffer. */
  readonly bufferedBytes: number;
  readonly bufferedBytesMax: number;
  /**
   * Reopens the store after a disk failure, and writes everything that may not be synced in one write. Rejects with
   * `log-unavailable` while the disk still fails: try again later. Rejects with `log-tail-lost` or `log-broken` if
   * synced batches are missing or were not written by this log: the log cannot continue.
   */
  reopen(): Promise<void>;
  /**
   * Does the long part of `reopen` while events are still buffered: it waits for a write that hangs, and writes what is buffered by
   * then. The failure lasts until `reopen` has written the rest.
   */
  prepareReopen(): Promise<void>;
  /**
   * From now on, a disk that hangs fails with a `HungDiskError` (`chained/store-deadlines.ts`). Only a write shows that, and an idle node
   * makes none. So `onLateRead` must cause a `sync`, which then writes even if everything is synced.
   */
  startDeadlines(time: Time, onLateRead: () => void): void;
  /**
   * Deletes all events before `position`, which must be a synced checkpoint; they are hidden immediately. Resolves
   * when their disk space is released. The new beginning is synced before anything is deleted, so the same call can
   * continue after a crash. Appending and reading continue meanwhile.
   */
  deleteBefore(position: number): Promise<void>;
  /** Approximate size of the log in bytes from position `from` on (default: all of it). */
  size(from?: number): Promise<number>;
  /**
   * Every event from position `from` on (default: the next one), without gap or duplicate: first from the disk, then
   * as events are synced, until `signal` is aborted or the log is closed. `onBatch` is called before the events of each batch.
   */
  follow(options: {
    readonly from?: number;
    readonly signal: AbortSignal;
    readonly onBatch?: (batch: Batch) => void;
  }): AsyncIterable<Event>;
  /** Whether a caller of `follow` waits for the next sync. */
  isFollowed(): boolean;
  close(): Promise<void>;
}

/** One stable code for each cause. Programs match on the code, not on the message. */
export type LogErrorCode =
  /** The disk failed: full, read-only, hung, or an I/O error. */
  | 'log-unavailable'
  /** Another process has opened the directory. */
  | 'log-in-use'
  /** Written by a newer version: unknown format, event type, event version or layout. */
  | 'log-too-new'
  /** Hash chain or positions are inconsistent. */
  | 'log-broken'
  /** The last synced batches are missing. */
  | 'log-tail-lost'
  /** The requested events were deleted: the log begins later. */
  | 'log-dropped'
  /** The log belongs to another node. */
  | 'log-of-another-node'
  /** The log does not exist, or was used after closing. */
  | 'log-closed';

/** An error of the log, with its cause and a remedy. */
export class LogError extends CodedError<LogErrorCode> {}

/** A call to the disk has missed its deadline, and may still complete. */
export class HungDiskError extends LogError {
  constructor() {
    const remedy = 'Use another overwatch, or repair the disk; the node continues automatically when the disk responds.';
    super('log-unavailable', 'The log cannot be written: the disk does not respond.', remedy);
  }
}

/** `location`: the position or positions, or a file. */
export function broken(location: string, problem: string, cause?: unknown): LogError {
  const remedy =
    'Run `opengslb log verify` to find the last valid position, then restore the directory from a backup. Without a backup, ' +
    '`opengslb log repair --dry-run` shows what can be kept.';
  return new LogError('log-broken', `The log is broken at ${location}: ${problem}.`, remedy, cause);
}

/** `before`: the time of the previous batch. */
function timeGoesBack({ first, at }: Pick<Batch, 'first' | 'at'>, before: number): LogError {
  return broken(`position ${first}`, `its time ${at} is before ${before}, the time of the previous batch`);
}

/** The time at the end of a batch or block. Throws if it begins before the time `before`. */
export function timeAfter(events: readonly Pick<Event, 'position' | 'at'>[], before: number): number {
  const [first] = events;
  if (first !== undefined && first.at < before) throw timeGoesBack({ first: first.position, at: first.at }, before);
  return events.at(-1)?.at ?? before;
}

export function tooNew(location: string, what: string): LogError {
  const remedy = 'Install the version of opengslb that wrote it, or a newer one.';
  return new LogError('log-too-new', `The log contains ${what} at ${location}, which this version does not support.`, remedy);
}

/** For an event whose batch has the right hash: it is as it was written, so a repair would only lose it. */
export function unknownLayout(position: number, problem: string): LogError {
  return tooNew(`position ${position}`, `an event of an unknown layout (${problem})`);
}

export function unavailable(cause: unknown): LogError {
  const remedy = 'Free disk space or repair the disk; the node retries automatically.';
  return new LogError('log-unavailable', `The log cannot be written: ${logFailureText(cause)}.`, remedy, cause);
}

export function closedLog(): LogError {
  return new LogError('log-closed', 'The log was closed.', 'Open it again.');
}

export function notInLog(position: number): LogError {
  return new LogError('log-closed', `There is no position ${position} in a log.`, 'Positions are whole numbers from 1.');
}

/** `requested` is a position or time as text. */
export function deletedEvents(requested: string, { position, at }: LogStart): LogError {
  const remedy = 'Request a later position or time. log.retention and log.max_bytes set how long events are kept.';
  const begins = `it begins at position ${position}, ${formatTime(at)}`;
  return new LogError('log-dropped', `The log no longer contains ${requested}: ${begins}.`, remedy);
}

/** The message of an error, and that of its innermost cause. */
export function logFailureText(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? logFailureText(error.cause) : error.message;
}

export interface AppendOptions {
  readonly sync: boolean;
  /** Runs the steps that validate and encode a large batch. By default, the batch is encoded at once. */
  readonly inSlices?: (<T>(steps: Steps<T>) => Promise<T>) | undefined;
}

/** Whether the log contains the event with this position and time, or contained it before it was deleted. */
export async function isOfLog({ position, at }: LogStart, log: Pick<EventLog, 'oldest' | 'synced' | 'read'>): Promise<boolean> {
  if (position > log.synced.position) return false;
  if (position < log.oldest.position) return at <= log.oldest.at;
  for await (const batch of log.read({ from: position })) return batch.at === at;
  return false;
}

/** Readers receive events in groups of this size. Small groups are garbage before they are moved to the old generation. */
export const groupEvents = 256;
