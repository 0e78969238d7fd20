/**
 * Writes files atomically and durably: write to a temporary file, sync, rename, sync the folder. After a crash the
 * file has either the old or the new content.
 */
import {
  closeSync,
  constants,
  copyFileSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

/** Whether a write failed because the disk is full or read-only, and not because of this user or this file. */
export function isDiskUnwritable(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EROFS'].includes((error as NodeJS.ErrnoException).code ?? '');
}

/** Creates the folder and its parents with permissions for this user only, and syncs each new one. */
export function makeSyncedFolder(folder: string): void {
  const path = resolve(folder);
  const outermost = mkdirSync(path, { recursive: true, mode: 0o700 });
  if (outermost === undefined) return;
  // Each new folder is an entry in its parent, which must be synced as well.
  for (let created = path; created.length >= outermost.length; created = dirname(created)) {
    syncFolder(created);
    syncFolder(dirname(created));
  }
}

/** Replaces the file at `path` by `content`, or throws and leaves it unchanged. */
export function replaceSynced(path: string, content: Uint8Array | string, mode: number): void {
  writeSynced(`${path}.new`, content, mode);
  renameSynced(`${path}.new`, path);
}

/** The same for many new files of one folder, which is synced once for all of them. */
export function addAllSynced(folder: string, files: ReadonlyMap<string, Uint8Array | string>, mode: number): void {
  for (const [name, content] of files) writeFile(join(folder, `${name}.new`), content, mode);
  syncFolder(folder);
  for (const name of files.keys()) renameSync(join(folder, `${name}.new`), join(folder, name));
  syncFolder(folder);
}

/** Writes and syncs the complete file under a temporary name, where no reader finds it incomplete. */
export function writeSynced(path: string, content: Uint8Array | string, mode: number): void {
  writeFile(path, content, mode);
  syncFolder(dirname(resolve(path)));
}

function writeFile(path: string, content: Uint8Array | string, mode: number): void {
  // A file left by a crash may have another mode, which opening would keep.
  rmSync(path, { force: true });
  const descriptor = openSync(path, 'wx', mode);
  try {
    const bytes = typeof content === 'string' ? Buffer.from(content) : content;
    for (let written = 0; written < bytes.length; ) written += writeSync(descriptor, bytes, written);
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Keeps a file that cannot be read under a second name, before it is replaced or deleted. Returns that name; undefined: the disk rejects
 * it, which must not prevent a start.
 */
export function keepDamaged(path: string): string | undefined {
  try {
    const kept = `${path}.damaged-${timeInName(statSync(path).mtime)}`;
    try {
      linkSync(path, kept);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') copyFileSync(path, kept, constants.COPYFILE_EXCL);
    }
    return kept;
  } catch {
    return undefined;
  }
}

/** Such as `20261225T190003Z`. */
export function timeInName(time: Date): string {
  return time.toISOString().replace(/[-:]|\.\d+/g, '');
}

export function renameSynced(from: string, to: string): void {
  renameSync(from, to);
  syncFolder(dirname(resolve(to)));
}

/** Syncs the entries of a folder. Windows has no such call; the journal of the file system preserves the entry. */
export function syncFolder(path: string): void {
  if (process.platform === 'win32') return;
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Replaces a private file atomically and creates its folder. Does not block the event loop while the disk syncs the content. */
export async function replaceInBackground(path: string, bytes: Uint8Array): Promise<void> {
  makeSyncedFolder(dirname(path));
  try {
    const file = await open(`${path}.new`, 'w', 0o600);
    await file
      .writeFile(bytes)
      .then(() => file.sync())
      .finally(() => file.close());
    await rename(`${path}.new`, path);
  } catch (error) {
    await rm(`${path}.new`, { force: true }).catch(() => {});
    throw error;
  }
  syncFolder(dirname(path));
}
