/** Follows a path on a simulated disk as Linux does, and words a failure as Node does. */
import { constants } from 'node:os';
import { fileBytes } from './content.ts';
import type { Inode } from './volume.ts';

const descriptions = {
  EACCES: 'permission denied',
  EBADF: 'bad file descriptor',
  EEXIST: 'file already exists',
  EINVAL: 'invalid argument',
  EISDIR: 'illegal operation on a directory',
  ELOOP: 'too many symbolic links encountered',
  ENAMETOOLONG: 'name too long',
  ENOENT: 'no such file or directory',
  ENOSPC: 'no space left on device',
  ENOTDIR: 'not a directory',
  ENOTEMPTY: 'directory not empty',
  EPERM: 'operation not permitted',
} as const;

export type ErrorCode = keyof typeof descriptions;

/** A system call, as an error names it. */
export interface Call {
  readonly syscall: string;
  readonly path?: string;
  readonly dest?: string;
}

export function fail(code: ErrorCode, call: Call): never {
  const paths = [call.path, call.dest].flatMap((path) => (path === undefined ? [] : ` '${path}'`)).join(' ->');
  throw Object.assign(new Error(`${code}: ${descriptions[code]}, ${call.syscall}${paths}`), { errno: -constants.errno[code], code }, call);
}

export interface Entry {
  readonly folder: Inode;
  readonly name: string;
  /** Undefined: the folder has no such entry. */
  readonly inode: Inode | undefined;
}

export interface Place extends Entry {
  /** The entries that lead from the root to this one. */
  readonly parents: readonly Entry[];
}

const workingFolder = '/root';
const linksMax = 40;
const nameBytesMax = 255;

/** `last`: what to do if the path ends in a symbolic link. A failure is a value, because programs often ask for files that are missing. */
export function locatePath(root: Inode, path: string, last: 'follow' | 'keep'): Place | ErrorCode {
  if (path === '') return 'ENOENT';
  const ahead = namesOf(path, workingFolder);
  const trail: Entry[] = [];
  let links = 0;
  for (let name = ahead.pop(); name !== undefined; name = ahead.pop()) {
    const folder = trail.length === 0 ? root : trail.at(-1)?.inode;
    if (folder === undefined) return ahead.length === 0 && name === '' ? placeOf(root, trail) : 'ENOENT';
    if (folder.kind !== 'folder') return 'ENOTDIR';
    if (name === '..') trail.pop();
    if (name === '' || name === '.' || name === '..') continue;
    const inode = folder.entries.get(name);
    if (inode === undefined && Buffer.byteLength(name) > nameBytesMax) return 'ENAMETOOLONG';
    if (inode?.kind !== 'link' || (last === 'keep' && ahead.length === 0)) {
      trail.push({ folder, name, inode });
      continue;
    }
    if (++links > linksMax) return 'ELOOP';
    ahead.push(...namesOf(fileBytes(inode.content).toString(), absolutePath(trail.splice(0))));
  }
  return placeOf(root, trail);
}

export const absolutePath = (trail: readonly Entry[]): string => `/${trail.map(({ name }) => name).join('/')}`;

function placeOf(root: Inode, trail: Entry[]): Place {
  const { folder, name, inode } = trail.pop() ?? { folder: root, name: '', inode: root };
  return { folder, name, inode, parents: trail };
}

/** The last name comes first. On Windows, `node:path` gives the program drives and backslashes. */
function namesOf(written: string, base: string): string[] {
  const path = process.platform === 'win32' ? written.replace(/^[a-z]:/i, '').replaceAll('\\', '/') : written;
  return (path.startsWith('/') ? path : `${base}/${path}`).split('/').reverse();
}
