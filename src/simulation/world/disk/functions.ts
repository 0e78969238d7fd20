/** The functions of `node:fs` that take options or make several system calls, on a simulated disk. An unknown option is an error. */
import { constants, type PathLike } from 'node:fs';
import { dirname, join } from 'node:path/posix';
import { fileURLToPath } from 'node:url';
import { close, makeFolder, open, read, remove, setAccess, sync, unsupported, write } from './calls.ts';
import { fileBytes } from './content.ts';
import { fail, locatePath } from './paths.ts';
import { inodeAt, openFileOf, type Session, volumeSeenBy } from './session.ts';
import type { Inode } from './volume.ts';

interface Options {
  readonly encoding?: BufferEncoding | null;
  readonly flag?: string | number;
  readonly flush?: boolean;
  readonly force?: boolean;
  readonly highWaterMark?: number;
  readonly mode?: number;
  readonly persistent?: boolean;
  readonly recursive?: boolean;
  readonly throwIfNoEntry?: boolean;
  readonly withFileTypes?: boolean;
}

const { O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY, S_IFDIR, S_IFLNK, S_IFREG } = constants;
const typeBits = { file: S_IFREG, folder: S_IFDIR, link: S_IFLNK } as const;

export function optionsOf(given: unknown, ...known: readonly (keyof Options)[]): Options {
  const options = typeof given === 'string' ? { encoding: given } : (given ?? {});
  if (typeof options !== 'object') unsupported(`the option ${String(given)}`);
  for (const name of Object.keys(options)) if (!known.includes(name as keyof Options)) unsupported(`the option ${name} in this call`);
  return options;
}

export function decodedText(path: PathLike): string {
  const text = path instanceof URL ? fileURLToPath(path) : path.toString();
  if (!text.includes('\0')) return text;
  throw Object.assign(new TypeError("The argument 'path' must be without null bytes"), { code: 'ERR_INVALID_ARG_VALUE' });
}

export function flagsOf(flags: string | number = 'r'): number {
  if (typeof flags === 'number') return flags;
  if (!/^(r|[wa]x?)\+?$/.test(flags)) unsupported(`the flags ${flags}`);
  if (flags.startsWith('r')) return flags === 'r' ? O_RDONLY : O_RDWR;
  return (
    O_CREAT | (flags.startsWith('w') ? O_TRUNC : O_APPEND) | (flags.includes('x') ? O_EXCL : 0) | (flags.endsWith('+') ? O_RDWR : O_WRONLY)
  );
}

export function bufferOf(data: string | NodeJS.ArrayBufferView, encoding?: BufferEncoding | null): Buffer {
  return typeof data === 'string' ? Buffer.from(data, encoding ?? 'utf8') : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

export function withFile<Result>(session: Session, file: PathLike | number, options: Options, use: (descriptor: number) => Result): Result {
  if (typeof file === 'number') return use(file);
  const descriptor = open(session, decodedText(file), flagsOf(options.flag), options.mode);
  try {
    return use(descriptor);
  } finally {
    close(session, descriptor);
  }
}

export function readFile(session: Session, file: PathLike | number, given?: unknown): Buffer | string {
  const { encoding } = optionsOf(given, 'encoding');
  const bytes = withFile(session, file, {}, (descriptor) => read(session, descriptor, Infinity));
  return encoding ? bytes.toString(encoding) : Buffer.from(bytes);
}

export function writeFile(
  session: Session,
  file: PathLike | number,
  data: string | NodeJS.ArrayBufferView,
  given: unknown,
  flag: string,
): void {
  const options = { flag, ...optionsOf(given, 'encoding', 'flag', 'flush', 'mode') };
  const bytes = bufferOf(data, options.encoding);
  withFile(session, file, options, (descriptor) => {
    if (bytes.length > 0) write(session, descriptor, bytes);
    if (options.flush) sync(session, descriptor);
  });
}

export function copyFile(session: Session, path: string, dest: string, mode = 0): void {
  if (mode & ~constants.COPYFILE_EXCL) unsupported(`the mode ${mode} of a copy`);
  const call = { syscall: 'copyfile', path, dest };
  const source = inodeAt(session, path, 'follow', call);
  if (source.kind === 'folder') fail('EISDIR', call);
  if (mode === 0 && find(session, dest, 'follow') === source) return;
  writeFile(session, dest, Buffer.from(fileBytes(source.content)), {}, mode === 0 ? 'w' : 'wx');
  setAccess(session, dest, 'chmod', { mode: source.access.mode });
}

export function find(session: Session, path: string, last: 'follow' | 'keep'): Inode | undefined {
  const place = locatePath(volumeSeenBy(session).root, path, last);
  return typeof place === 'string' ? undefined : place.inode;
}

function kindTests({ kind }: Inode) {
  return {
    isFile: () => kind === 'file',
    isDirectory: () => kind === 'folder',
    isSymbolicLink: () => kind === 'link',
    isFIFO: () => false,
    isSocket: () => false,
  };
}

function statusOf(inode: Inode): object {
  const { ino, nlink, mtimeMs, ctimeMs, access, content } = inode;
  const mode = typeBits[inode.kind] | access.mode;
  return { ...kindTests(inode), ...access, dev: 1, ino, nlink, mode, size: content.size, mtimeMs, ctimeMs, mtime: new Date(mtimeMs) };
}

export const statusOfOpen = (session: Session, descriptor: number): object => statusOf(openFileOf(session, descriptor, 'fstat').inode);

export function status(session: Session, path: string, syscall: 'stat' | 'lstat', given?: unknown): object | undefined {
  const { throwIfNoEntry = true } = optionsOf(given, 'throwIfNoEntry');
  const place = locatePath(volumeSeenBy(session).root, path, syscall === 'stat' ? 'follow' : 'keep');
  const found = typeof place === 'string' ? place : (place.inode ?? 'ENOENT');
  if (typeof found !== 'string') return statusOf(found);
  return found === 'ENOENT' && !throwIfNoEntry ? undefined : fail(found, { syscall, path });
}

const sortedEntries = (folder: Inode): [string, Inode][] => [...folder.entries].sort(([one], [other]) => (one < other ? -1 : 1));

export function list(session: Session, path: string, given?: unknown): (string | object)[] {
  const { encoding, recursive, withFileTypes } = optionsOf(given, 'encoding', 'recursive', 'withFileTypes');
  if (encoding && encoding !== 'utf8') unsupported(`names in ${encoding}`);
  if (recursive && withFileTypes) unsupported('a recursive list with file types');
  const call = { syscall: 'scandir', path };
  const folder = inodeAt(session, path, 'follow', call);
  if (folder.kind !== 'folder') fail('ENOTDIR', call);
  const found = sortedEntries(folder);
  if (recursive)
    for (const [parent, inode] of found) for (const [name, child] of sortedEntries(inode)) found.push([join(parent, name), child]);
  return found.map(([name, inode]) => (withFileTypes ? { ...kindTests(inode), name, parentPath: path } : name));
}

/** With `recursive`, returns the outermost new folder. */
export function makeFolders(session: Session, path: string, given?: unknown): string | undefined {
  const { mode, recursive } = optionsOf(given, 'mode', 'recursive');
  if (!recursive) return void makeFolder(session, path, mode);
  const isParentMissing = path !== '' && locatePath(volumeSeenBy(session).root, path, 'keep') === 'ENOENT';
  const outermost = isParentMissing ? makeFolders(session, dirname(path), given) : undefined;
  const isLink = find(session, path, 'keep')?.kind === 'link';
  const existing = isLink ? inodeAt(session, path, 'follow', { syscall: 'mkdir', path }) : find(session, path, 'keep');
  if (existing?.kind === 'folder') return outermost;
  makeFolder(session, path, mode);
  return outermost ?? path;
}

/** The number of the next inode makes the name unique without randomness. */
export function makeTemporaryFolder(session: Session, prefix: string): string {
  const path = `${prefix}${(volumeSeenBy(session).lastIno + 1).toString(36).padStart(6, '0')}`;
  makeFolder(session, path, 0o700);
  return path;
}

export function removeAll(session: Session, path: string, given?: unknown): void {
  const { force, recursive } = optionsOf(given, 'force', 'recursive');
  if (status(session, path, 'lstat', { throwIfNoEntry: !force }) === undefined) return;
  const { kind, entries } = find(session, path, 'keep') as Inode;
  if (kind === 'folder' && !recursive) {
    const message = `Path is a directory: rm returned EISDIR (is a directory) ${path}`;
    throw Object.assign(new Error(message), { code: 'ERR_FS_EISDIR', syscall: 'rm', path });
  }
  for (const name of [...entries.keys()].sort()) removeAll(session, `${path}/${name}`, { force: true, recursive });
  if (kind !== 'folder') remove(session, path, 'unlink');
  else if (find(session, path, 'keep') !== undefined) remove(session, path, 'rmdir');
}
