/** Writes the result of a command to a new file. The file has a temporary name until it is complete, because a part can look valid. */
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import { syncFolder } from '../../platform/synced-files.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from './failure.ts';

export type Write = (content: string | Uint8Array) => Promise<unknown>;

/** Creates the file, readable by this user only, if the action succeeds. An existing file is an error. */
export async function withNewFile<T>(io: Io, path: string, action: (write: Write) => Promise<T>): Promise<T> {
  rejectExisting(io.files, path);
  const partial = join(dirname(path), `opengslb-${io.randomness.bytes(6).toString('hex')}.partial`);
  const remove = io.removeAtExit(partial);
  try {
    const file = await io.files.promises.open(partial, 'wx', 0o600).catch((error: Error) => {
      throw Object.assign(error, { message: error.message.replace(partial, () => path) });
    });
    let result: T;
    try {
      result = await action((content) => file.appendFile(content));
      await file.sync();
    } finally {
      await file.close();
    }
    publish(io.files, partial, path);
    return result;
  } finally {
    await remove();
  }
}

/** Writes to a new file, or to standard output for `-`. */
export function withOutput<T>(io: Io, path: string, action: (write: Write) => Promise<T>): Promise<T> {
  return path === '-' ? action(async (content) => io.stdout.write(content) || once(io.stdout, 'drain')) : withNewFile(io, path, action);
}

/** Unlike a rename, a link never replaces a file. Some file systems, such as FAT, have no links. */
function publish(files: Files, partial: string, path: string): void {
  try {
    files.linkSync(partial, path);
  } catch {
    rejectExisting(files, path);
    files.renameSync(partial, path);
  }
  try {
    syncFolder(files, dirname(path));
  } catch {
    // The file is complete, even if this user cannot read the folder or its file system cannot sync one.
  }
}

function rejectExisting(files: Files, path: string): void {
  if (files.lstatSync(path, { throwIfNoEntry: false }) === undefined) return;
  throw new CommandFailure(
    `${path} already exists`,
    exitCodes.failed,
    path.startsWith('/dev/') ? 'write - for standard output' : 'select another name, or delete this file',
  );
}
