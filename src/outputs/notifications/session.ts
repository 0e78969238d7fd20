/**
 * The statuses that were sent to webhooks, and whether this node may send more. The note of the lease has them for all nodes. Each node keeps
 * a copy in a file, and continues with it while the store fails: it cannot tell whether another node still notifies, and two messages do
 * less harm than none.
 *
 *     lease         store     notifies   the copy
 *     holder        answers   yes        is merged with the note and with what standbys handed over, and replaces the note
 *     standby       answers   no         follows the note; what this node sent by itself is handed over to the holder
 *     own term      fails     yes        is the only record
 *     any other     any       no         - (a suspended node continues, and has not asked the store yet)
 */
import { z } from 'zod';
import type { LeaseKeeper } from '../../cluster/leases/lease-keeper.ts';
import { createFileWriter } from '../../platform/host/background-files.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { readPrivateFile } from '../../platform/secrets-folder.ts';
import { createSequence } from '../../platform/sequence.ts';
import { changesSince, decodeNote, encodeNote, mergeChanges, replaceStatuses, type SentByWebhook } from './lease-note.ts';

export interface NotificationLease extends Pick<LeaseKeeper, 'status' | 'failure'> {
  /** As in `LeaseStore`. */
  readonly readNote: () => Promise<string | undefined>;
  readonly writeNote: (text: string) => Promise<boolean>;
}

/** Notes with the changes that standbys sent, by a name, in the store of the lease. */
export interface Handovers {
  list(): Promise<ReadonlyMap<string, string>>;
  add(text: string): Promise<unknown>;
  remove(name: string): Promise<unknown>;
}

export interface SessionOptions {
  readonly lease: NotificationLease;
  readonly handovers: Handovers;
  /** For the copy. Undefined: the store is a file of this node itself. */
  readonly file: string | undefined;
  readonly logger: Pick<Logger, 'warn'>;
}

/** Of one term. */
export interface Session {
  readonly token: number;
  readonly sent: SentByWebhook;
  /** Returns false if another node holds the lease. Calls are sequential, and without an effect if nothing changed. Never rejects. */
  save(): Promise<boolean>;
  /** Whether this node may notify under this term now. */
  isValid(): boolean;
}

/** `stored`: the note as this node last read or wrote it. `sent`: the same with its later messages. */
const copyShape = z.object({ stored: z.string(), sent: z.string() });
const copyBytesMax = 256 * 1024 * 1024;
const emptyNote = encodeNote(new Map());

interface Sessions {
  /** Call it before each comparison. It never rejects. Undefined: this node may not notify now. */
  current(): Promise<Session | undefined>;
  /** Resolves when the copy is written. No message waits for that. */
  flush(): Promise<void>;
}

export function openSessions(host: Host, { lease, handovers, file, logger }: SessionOptions): Sessions {
  let copy = readCopy(host, file, logger);
  let { stored } = copy;
  const sent: SentByWebhook = decodeNote(copy.sent) ?? new Map();
  /** The term in which the note was read, and the one in which the store rejected it since. */
  let readIn: number | undefined;
  let rejectedIn: number | undefined;
  let isStoreFailing = false;
  const warn = (reason: string) => logger.warn({ reason }, 'notifications cannot be stored, some may be repeated');
  const writer = file === undefined ? undefined : createFileWriter(host.files, file, warn);
  const inTurn = createSequence();

  function token(): number | undefined {
    const status = lease.status();
    return status.state === 'holder' || (status.state === 'unconfirmed' && lease.failure() !== undefined) ? status.term.token : undefined;
  }

  /** Warns once for each outage. A message that is repeated later is better than none. */
  async function tolerate(write: () => unknown): Promise<void> {
    try {
      await write();
      isStoreFailing = false;
    } catch (error) {
      if (!isStoreFailing) warn((error as Error).message);
      isStoreFailing = true;
    }
  }

  function writeCopy(text: string): void {
    if (copy.stored === stored && copy.sent === text) void writer?.flush();
    else writer?.write(JSON.stringify({ stored, sent: text }));
    copy = { stored, sent: text };
  }

  async function save(term: number): Promise<boolean> {
    const text = encodeNote(sent);
    if (text !== stored && readIn === term && lease.failure() === undefined) {
      await tolerate(async () => {
        if (await lease.writeNote(text)) stored = text;
        else [readIn, rejectedIn] = [undefined, term];
      });
    }
    writeCopy(text);
    return rejectedIn !== term;
  }

  const ownChanges = (): SentByWebhook => changesSince(decodeNote(stored) ?? new Map(), sent);

  function adopt(note: string): void {
    const decoded = decodeNote(note);
    if (decoded === undefined && note !== stored) logger.warn('stored notifications are damaged, some are repeated');
    replaceStatuses(sent, decoded ?? new Map());
    stored = note;
  }

  async function synchronizeHolder(term: number): Promise<void> {
    const note = readIn === term ? stored : ((await lease.readNote()) ?? emptyNote);
    if (note !== stored) {
      const changes = ownChanges();
      adopt(note);
      mergeChanges(sent, changes);
    }
    [readIn, rejectedIn] = [term, undefined];
    const handed = await handovers.list();
    for (const text of handed.values()) mergeChanges(sent, decodeNote(text) ?? new Map());
    if (await save(term)) for (const name of handed.keys()) await handovers.remove(name);
  }

  async function synchronizeStandby(): Promise<void> {
    readIn = undefined;
    const note = (await lease.readNote()) ?? emptyNote;
    const [before, changes] = [encodeNote(sent), ownChanges()];
    if (changes.size > 0) await handovers.add(encodeNote(changes));
    // A message ended meanwhile.
    if (encodeNote(sent) !== before) return;
    adopt(note);
    writeCopy(encodeNote(sent));
  }

  async function synchronize(): Promise<void> {
    const status = lease.status();
    if (lease.failure() !== undefined) rejectedIn = undefined;
    else if (status.state === 'holder') await synchronizeHolder(status.term.token);
    else if (status.state === 'standby') await synchronizeStandby();
  }

  async function current(): Promise<Session | undefined> {
    // The keeper of the lease reports a failure of the store.
    await inTurn(synchronize).catch(() => {});
    const term = token();
    if (term === undefined) return undefined;
    return { token: term, sent, save: () => inTurn(() => save(term)), isValid: () => rejectedIn !== term && token() === term };
  }

  return { current, flush: async () => writer?.flush() };
}

function readCopy(host: Host, file: string | undefined, logger: SessionOptions['logger']): z.output<typeof copyShape> {
  try {
    const text = file === undefined ? undefined : readPrivateFile(host, file, copyBytesMax);
    if (text !== undefined) return copyShape.parse(JSON.parse(text.toString()));
  } catch {
    logger.warn({ file }, 'stored notifications are damaged, some are repeated');
  }
  return { stored: emptyNote, sent: emptyNote };
}
