/** The system calls of a simulated disk, with the errors of Linux. The caller is root, and its umask is 077. */
import { constants } from 'node:fs';
import { fileBytes, truncateContent, writeContent } from './content.ts';
import { type Call, type Entry, fail } from './paths.ts';
import {
  beginChange,
  inodeAt,
  noteWritten,
  type OpenFile,
  openFileOf,
  operate,
  placeOfPath,
  requireSpace,
  type Session,
} from './session.ts';
import { type Access, type Inode, newInode, syncInode } from './volume.ts';

const { O_APPEND, O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDWR, O_TRUNC, O_WRONLY } = constants;
const knownFlags = O_APPEND | O_CREAT | O_EXCL | O_NOFOLLOW | O_NONBLOCK | O_RDWR | O_TRUNC | O_WRONLY;
const writing = O_WRONLY | O_RDWR;
const umask = 0o077;

export function unsupported(what: string): never {
  throw new Error(`the simulated disk does not support ${what}`);
}

function create(session: Session, { folder, name }: Entry, kind: Inode['kind'], mode: number): Inode {
  const inode = newInode(kind, ++session.seen.lastIno, mode, session.user.now());
  operate(session, { of: folder, name, inode });
  return inode;
}

function freeEntry(session: Session, path: string, call: Call): Entry {
  const place = placeOfPath(session, path, 'keep', call);
  return place.inode === undefined ? place : fail('EEXIST', call);
}

export function open(session: Session, path: string, flags: number, mode = 0o666): number {
  if (flags & ~knownFlags) unsupported(`the flags ${flags}`);
  const call = { syscall: 'open', path };
  if (flags & (O_CREAT | O_TRUNC)) beginChange(session, call);
  const place = flags & O_EXCL ? freeEntry(session, path, call) : placeOfPath(session, path, flags & O_NOFOLLOW ? 'keep' : 'follow', call);
  if (flags & O_CREAT && path.endsWith('/')) fail('EISDIR', call);
  const inode = place.inode ?? (flags & O_CREAT ? create(session, place, 'file', mode & 0o7777 & ~umask) : fail('ENOENT', call));
  if (inode.kind === 'link') fail('ELOOP', call);
  if (inode.kind === 'folder' && flags & (writing | O_CREAT)) fail('EISDIR', call);
  const file: OpenFile = { folder: place.folder, name: place.name, inode, path, flags, position: 0 };
  if (flags & O_TRUNC && place.inode !== undefined) {
    truncateContent(inode.content, 0);
    noteWritten(session, file);
  }
  session.descriptors.set(++session.lastDescriptor, file);
  return session.lastDescriptor;
}

export function close(session: Session, descriptor: number): void {
  if (!session.descriptors.delete(descriptor)) fail('EBADF', { syscall: 'close' });
}

/** Returns a view, which is valid until the next change. Without a position, it reads from that of the descriptor and moves it. */
export function read(session: Session, descriptor: number, length: number, position?: number): Buffer {
  const file = openFileOf(session, descriptor, 'read');
  if (file.flags & O_WRONLY) fail('EBADF', { syscall: 'read' });
  if (file.inode.kind === 'folder') fail('EISDIR', { syscall: 'read' });
  const from = position ?? file.position;
  const bytes = fileBytes(file.inode.content, from, from + length);
  if (position === undefined) file.position += bytes.length;
  return bytes;
}

function fileToChange(session: Session, descriptor: number, syscall: string): OpenFile {
  const file = openFileOf(session, descriptor, syscall);
  beginChange(session, { syscall, path: file.path });
  return file;
}

export function write(session: Session, descriptor: number, bytes: Uint8Array, position?: number): number {
  const file = fileToChange(session, descriptor, 'write');
  if (!(file.flags & writing)) fail('EBADF', { syscall: 'write' });
  if (bytes.length === 0) return 0;
  const { content } = file.inode;
  const from = file.flags & O_APPEND ? content.size : (position ?? file.position);
  if (from + bytes.length > content.size) requireSpace(session, { syscall: 'write' });
  writeContent(content, from, bytes);
  if (position === undefined) file.position = from + bytes.length;
  noteWritten(session, file);
  return bytes.length;
}

export function truncate(session: Session, descriptor: number, size = 0): void {
  const file = fileToChange(session, descriptor, 'ftruncate');
  if (!(file.flags & writing)) fail('EINVAL', { syscall: 'ftruncate' });
  truncateContent(file.inode.content, size);
  noteWritten(session, file);
}

export function sync(session: Session, descriptor: number): void {
  const { inode } = fileToChange(session, descriptor, 'fsync');
  syncInode(session.seen, inode);
}

export function setModeOfOpen(session: Session, descriptor: number, mode: number): void {
  const { inode } = fileToChange(session, descriptor, 'fchmod');
  operate(session, { of: inode, access: { ...inode.access, mode } });
}

export function makeFolder(session: Session, path: string, mode = 0o777): void {
  const call = beginChange(session, { syscall: 'mkdir', path });
  const entry = freeEntry(session, path, call);
  requireSpace(session, call);
  create(session, entry, 'folder', mode & 0o1777 & ~umask);
}

export function symlink(session: Session, target: string, path: string): void {
  const call = beginChange(session, { syscall: 'symlink', path: target, dest: path });
  const { content } = create(session, freeEntry(session, path, call), 'link', 0o777);
  writeContent(content, 0, Buffer.from(target));
  // The target is part of the inode, so it cannot be torn.
  content.unsynced = [];
}

export function link(session: Session, path: string, dest: string): void {
  const call = beginChange(session, { syscall: 'link', path, dest });
  const inode = inodeAt(session, path, 'keep', call);
  const { folder, name } = freeEntry(session, dest, call);
  if (inode.kind === 'folder') fail('EPERM', call);
  operate(session, { of: folder, name, inode });
}

export function remove(session: Session, path: string, syscall: 'unlink' | 'rmdir'): void {
  const call = beginChange(session, { syscall, path });
  const { folder, name, inode = fail('ENOENT', call) } = placeOfPath(session, path, 'keep', call);
  if ((inode.kind === 'folder') !== (syscall === 'rmdir')) fail(syscall === 'rmdir' ? 'ENOTDIR' : 'EISDIR', call);
  if (inode.entries.size > 0) fail('ENOTEMPTY', call);
  operate(session, { of: folder, name, inode: undefined });
}

export function rename(session: Session, path: string, dest: string): void {
  const call = beginChange(session, { syscall: 'rename', path, dest });
  const [from, to] = [placeOfPath(session, path, 'keep', call), placeOfPath(session, dest, 'keep', call)];
  const moved = from.inode ?? fail('ENOENT', call);
  if (to.parents.some(({ inode }) => inode === moved)) fail('EINVAL', call);
  if (from.parents.some(({ inode }) => inode === to.inode)) fail('ENOTEMPTY', call);
  if (to.inode === moved) return;
  if (to.inode !== undefined) {
    if ((moved.kind === 'folder') !== (to.inode.kind === 'folder')) fail(moved.kind === 'folder' ? 'ENOTDIR' : 'EISDIR', call);
    if (to.inode.entries.size > 0) fail('ENOTEMPTY', call);
  }
  operate(session, { of: from.folder, name: from.name, inode: undefined }, { of: to.folder, name: to.name, inode: moved });
}

export function setAccess(session: Session, path: string, syscall: 'chmod' | 'lchown', access: Partial<Access>): void {
  const inode = inodeAt(session, path, syscall === 'chmod' ? 'follow' : 'keep', beginChange(session, { syscall, path }));
  operate(session, { of: inode, access: { ...inode.access, ...access } });
}
