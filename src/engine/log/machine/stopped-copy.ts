/**
 * Opens the log of a stopped node for reading. Opening a LevelDB directory writes to it, so a copy is opened and removed afterwards. Table
 * files never change, so they are linked; only the few other files, some megabytes, are copied.
 */

import { constants, mkdtempSync, rmdirSync, type Stats } from 'node:fs';
import { copyFile, link, readdir, readFile, stat, statfs, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { errorCode } from '../../../platform/error-code.ts';
import { removeAtExit } from '../../../platform/host/remove-at-exit.ts';
import { inUseByNode } from '../directory-errors.ts';
import { inspectFiles } from '../level-files.ts';
import { openLevelLog } from '../level-log.ts';
import { type EventLog, LogError } from '../log.ts';
import { isLogFile, isTable } from '../log-file-names.ts';

/** Closing the log removes the copy. */
export async function openStoppedCopy(directory: string): Promise<EventLog> {
  const copied = await copyForReading(directory);
  try {
    const log = await openLevelLog({ directory: copied.path, createIfMissing: false });
    return { ...log, close: () => log.close().finally(copied.remove) };
  } catch (error) {
    await copied.remove();
    throw error;
  }
}

/** A copy that may be changed. Its tables are links, so it needs only some megabytes. */
export async function copyForReading(directory: string, options: Pick<CopyOptions, 'isDamaged'> = {}): Promise<CopiedDirectory> {
  return copyDirectory(directory, { ...options, prefix: join(await placeForCopy(directory), 'opengslb-log-copy-') });
}

/** LevelDB writes a table and a manifest when it opens a copy. */
const spaceFactor = 3;
const spaceMargin = 1024 * 1024;

/**
 * The first folder with enough space for a copy without its tables: the folder for temporary files, which `TMPDIR` sets;
 * shared memory; the folder of the log.
 */
async function placeForCopy(directory: string): Promise<string> {
  const names = (await readdir(directory)).filter((name) => isLogFile(name) && !isTable(name));
  const sizes = await Promise.all(names.map(async (name) => (await stat(join(directory, name))).size));
  const needed = spaceFactor * sizes.reduce((sum, size) => sum + size, 0) + spaceMargin;
  const places = [tmpdir(), '/dev/shm', dirname(resolve(directory))];
  for (const place of places) if (await hasSpace(place, needed)) return place;
  throw new LogError(
    'log-unavailable',
    `No folder for temporary files has ${Math.ceil(needed / 1024 / 1024)} MiB of free space: ${places.join(', ')}.`,
    'Free space in one of them, or set TMPDIR to another folder.',
  );
}

async function hasSpace(place: string, needed: number): Promise<boolean> {
  try {
    const { bavail, bsize } = await statfs(place);
    if (bavail * bsize < needed) return false;
    // Whether this user may write there is found out by writing.
    rmdirSync(mkdtempSync(join(place, 'opengslb-log-copy-')));
    return true;
  } catch {
    return false;
  }
}

export interface CopiedDirectory {
  readonly path: string;
  remove(): Promise<void>;
}

export interface CopyOptions {
  /** Path prefix of the copy. */
  readonly prefix: string;
  /** Copies a table file; the first path is absolute. Default: links it if the file system allows, otherwise copies it. */
  readonly copyTable?: (from: string, to: string) => Promise<void>;
  /** Copies all files without inspecting them. The copy must be repaired before it is opened. Default false. */
  readonly isDamaged?: boolean;
}

/** Copies a log directory. Rejects with `log-in-use` if a process has opened it, and with `log-broken` if its files are damaged. */
export async function copyDirectory(
  directory: string,
  { prefix, copyTable = linkOrCopy, isDamaged = false }: CopyOptions,
): Promise<CopiedDirectory> {
  await rejectOpenLog(directory);
  // LevelDB may use the name of an unlisted table again, and would write through the link.
  const omitted = new Set(isDamaged ? [] : (await inspectFiles(directory))?.unlisted);
  const path = mkdtempSync(prefix);
  const remove = removeAtExit(path);
  try {
    for (const name of await readdir(directory)) {
      if (isLogFile(name) && !omitted.has(name)) await (isTable(name) ? copyTable : copy)(resolve(directory, name), join(path, name));
    }
  } catch (error) {
    await remove();
    throw error;
  }
  return { path, remove };
}

async function copy(from: string, to: string): Promise<void> {
  await copyFile(from, to, constants.COPYFILE_FICLONE);
}

/** A hard link keeps the table if the node is started meanwhile; a symbolic link also works in another file system. */
async function linkOrCopy(from: string, to: string): Promise<void> {
  await link(from, to)
    .catch(() => symlink(from, to))
    .catch(() => copy(from, to));
}

/**
 * LevelDB holds a lock on the file LOCK as long as it is open. Linux lists locks by process and inode; files of other file
 * systems can have the same inode, so the process must have this file open, as far as this user may see that. On Windows, nobody else
 * can open the file.
 */
export async function rejectOpenLog(directory: string): Promise<void> {
  if (process.platform === 'win32') {
    if ((await readFile(join(directory, 'LOCK')).catch(errorCode)) === 'EBUSY') throw inUseByNode(directory);
    return;
  }
  const locks = await readFile('/proc/locks', 'utf8').catch(() => '');
  const lock = await stat(join(directory, 'LOCK')).catch(() => undefined);
  if (lock === undefined) return;
  for (const line of locks.split('\n')) {
    // 1: POSIX  ADVISORY  WRITE 4711 08:01:131090 0 EOF
    const [, kind, , , process = '', file = ''] = line.split(/\s+/);
    // Other kinds of locks, as systemd takes them, may name no process whose files could be compared.
    if (kind !== 'POSIX' || !file.endsWith(`:${lock.ino}`) || !(await hasOpen(process, lock))) continue;
    throw inUseByNode(directory);
  }
}

async function hasOpen(process: string, { dev, ino }: Stats): Promise<boolean> {
  const folder = `/proc/${process}/fd`;
  const descriptors = await readdir(folder).catch(() => undefined);
  if (descriptors === undefined) return true;
  const files = await Promise.all(descriptors.map((descriptor) => stat(join(folder, descriptor)).catch(() => undefined)));
  return files.some((file) => file?.dev === dev && file.ino === ino);
}
