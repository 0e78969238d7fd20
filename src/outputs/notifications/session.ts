/** The statuses that were sent to webhooks, during one term: read from the note of the lease, and stored in it after each change. */
import type { Logger } from '../../platform/logger.ts';
import { decodeNote, encodeNote, type SentStatuses } from './lease-note.ts';

/** The lease with which this node may notify. */
export interface NotificationLease {
  /** The token of the term; undefined: this node does not certainly hold the lease now. */
  readonly token: () => number | undefined;
  /** As in `LeaseStore`. */
  readonly readNote: () => Promise<string | undefined>;
  readonly writeNote: (text: string) => Promise<boolean>;
}

export interface Session {
  readonly token: number;
  /** By name of the webhook. */
  readonly sent: Map<string, SentStatuses>;
  /** Returns false if another node holds the lease. Calls are sequential, and without an effect if nothing changed. Never rejects. */
  save(): Promise<boolean>;
  /** Whether this node may notify under this term now. */
  isValid(): boolean;
}

/** Undefined: the store is unreachable. */
export async function restoreSession(lease: NotificationLease, token: number, logger: Pick<Logger, 'warn'>): Promise<Session | undefined> {
  let stored: string | undefined;
  try {
    stored = await lease.readNote();
  } catch {
    return undefined;
  }
  const restored = stored === undefined ? new Map<string, SentStatuses>() : decodeNote(stored);
  if (restored === undefined) logger.warn('stored notifications are damaged, some are repeated');
  const sent = restored ?? new Map<string, SentStatuses>();
  let isLost = false;
  let canStore = true;

  async function write(): Promise<boolean> {
    const text = encodeNote(sent);
    if (text === stored) return !isLost;
    try {
      isLost = !(await lease.writeNote(text));
      if (isLost) return false;
      [stored, canStore] = [text, true];
    } catch (error) {
      // A message that the next holder repeats is better than none.
      if (canStore) logger.warn({ reason: (error as Error).message }, 'notifications cannot be stored, some may be repeated');
      canStore = false;
    }
    return true;
  }

  let writing = Promise.resolve(true);
  return { token, sent, save: () => (writing = writing.then(write)), isValid: () => !isLost && lease.token() === token };
}
