/**
 * A cursor tells where a reader stands, and in which history. A position alone cannot: a restore or a repair uses positions again, and
 * each node counts its own. So a cursor has the hash of the batch with that position, which covers all events up to it. It stays valid
 * exactly as long as the log continues those events, and the node stores nothing for it.
 */
import type { EventLog } from '../../engine/log/log.ts';
import { ApiError } from '../http/errors.ts';

/** The messages of a stream are in the order of `position`, `deadlineAt` and `changes`. */
export interface Cursor {
  /** The last event that the reader has passed. */
  readonly position: number;
  /** The hash of its batch, or the beginning of that hash. */
  readonly hash: Uint8Array;
  /** The time of the last deadline after that event whose changes were sent, or one of the two constants below. */
  readonly deadlineAt: number;
  /** How many changes of that event, or of the deadlines of that time, were sent. */
  readonly changes: number;
}

/** The changes of the event itself may follow. */
export const withinEvent = 0;
/** Only the changes of deadlines may follow before the next event. */
export const afterEvent = 1;

/** This is enough to tell histories apart. It need not resist a forger, who could only deceive their own reader. */
const hashBytes = 8;
const hashText = (hash: Uint8Array): string => Buffer.from(hash.subarray(0, hashBytes)).toString('hex');

export function cursorText({ position, hash, deadlineAt, changes }: Cursor): string {
  return `${position}-${hashText(hash)}-${deadlineAt}-${changes}`;
}

export function isAfter(cursor: Cursor, other: Cursor): boolean {
  return (cursor.position - other.position || cursor.deadlineAt - other.deadlineAt || cursor.changes - other.changes) > 0;
}

/** Rejects with `log-dropped` if events after this synced position were deleted. */
export async function cursorAt(log: EventLog, position: number): Promise<Cursor> {
  return { position, hash: await hashAt(log, position), deadlineAt: afterEvent, changes: 0 };
}

async function hashAt(log: EventLog, position: number): Promise<Uint8Array> {
  const { start, end } = log.stored();
  if (position === start.position - 1) return start.previousHash;
  if (position !== end.position) for await (const { hash } of log.read({ from: Math.max(position, 1) })) return hash;
  return end.hash;
}

/** `text` has the form of `cursorParameter`. Rejects with `history-differs` or `log-dropped` unless the log continues that cursor. */
export async function verifiedCursor(log: EventLog, text: string): Promise<Cursor> {
  const [position, hash, deadlineAt, changes] = text.split('-');
  const own = Number(position) > log.synced.position ? undefined : await cursorAt(log, Number(position));
  if (own === undefined || hashText(own.hash) !== hash) throw historyDiffers(`the cursor is not of the present log of ${log.node}`);
  return { ...own, deadlineAt: Number(deadlineAt), changes: Number(changes) };
}

export function historyDiffers(problem: string): ApiError {
  const remedy = 'the log was restored, repaired or replaced, or this is another node: begin anew, and then read the present state';
  return new ApiError('history-differs', problem, remedy);
}
