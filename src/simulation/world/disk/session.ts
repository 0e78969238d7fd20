/**
 * What one process has of a simulated disk: its descriptors, and the steps that all system calls share. A process that has ended may run
 * on until its event is over. It continues on a private copy of the volume that it saw last, so it meets no new errors and changes nothing.
 */
import { type Call, type Entry, fail, locatePath, type Place } from './paths.ts';
import { applyOperation, type Change, copyVolume, type Inode, inodeCopier, syncInode, type Volume } from './volume.ts';

export interface DiskUser {
  readonly volume: () => Volume;
  readonly now: () => number;
  readonly isEnded: () => boolean;
  readonly isFull: () => boolean;
  readonly syncsAtOnce: boolean;
  /** Called before each call that changes or syncs something. It may end the process. */
  readonly announce: (call: Call) => void;
  /** Runs the callback as a later event of the process. `file`: the first argument of the call. */
  readonly later: (callback: () => void, file?: unknown) => void;
}

export interface OpenFile extends Entry {
  inode: Inode;
  readonly path: string;
  readonly flags: number;
  position: number;
}

export interface Session {
  readonly user: DiskUser;
  readonly descriptors: Map<number, OpenFile>;
  lastDescriptor: number;
  seen: Volume;
  isDetached: boolean;
}

/** No descriptor is mistaken for a real one, such as a terminal. */
const descriptorsFrom = 1_000_000;

export function createSession(user: DiskUser): Session {
  return { user, descriptors: new Map(), lastDescriptor: descriptorsFrom, seen: user.volume(), isDetached: false };
}

export function volumeSeenBy(session: Session): Volume {
  if (!session.user.isEnded()) session.seen = session.user.volume();
  else if (!session.isDetached) {
    const copyOf = inodeCopier();
    session.seen = copyVolume(session.seen, copyOf);
    for (const file of session.descriptors.values()) file.inode = copyOf(file.inode);
    session.isDetached = true;
  }
  return session.seen;
}

/** Comes before a call looks up any inode, because the process may be on its private copy afterwards. */
export function beginChange(session: Session, call: Call): Call {
  volumeSeenBy(session);
  if (!session.isDetached) session.user.announce(call);
  volumeSeenBy(session);
  return call;
}

export function requireSpace(session: Session, call: Call): void {
  if (!session.isDetached && session.user.isFull()) fail('ENOSPC', call);
}

export function placeOfPath(session: Session, path: string, last: 'follow' | 'keep', call: Call): Place {
  const place = locatePath(volumeSeenBy(session).root, path, last);
  return typeof place === 'string' ? fail(place, call) : place;
}

export function inodeAt(session: Session, path: string, last: 'follow' | 'keep', call: Call): Inode {
  return placeOfPath(session, path, last, call).inode ?? fail('ENOENT', call);
}

export function openFileOf(session: Session, descriptor: number, syscall: string): OpenFile {
  volumeSeenBy(session);
  return session.descriptors.get(descriptor) ?? fail('EBADF', { syscall });
}

export function operate(session: Session, ...changes: readonly Change[]): void {
  applyOperation(session.seen, changes, session.user.now());
  if (session.user.syncsAtOnce) for (const { of } of changes) syncInode(session.seen, of);
}

export function noteWritten(session: Session, { inode, folder, name }: OpenFile): void {
  inode.mtimeMs = session.user.now();
  inode.ctimeMs = inode.mtimeMs;
  if (session.user.syncsAtOnce) syncInode(session.seen, inode);
  for (const notify of session.seen.watchers.get(folder) ?? []) notify('change', name);
}
