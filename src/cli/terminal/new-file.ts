/** Writes the result of a command to a new file. The file has a temporary name until it is complete, because a part can look valid. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { linkSync, lstatSync, renameSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { removeAtExit } from '../../platform/remove-at-exit.ts';
import { CommandFailure, exitCodes } from './failure.ts';

export type Write = (content: string | Uint8Array) => Promise<unknown>;

/** Creates the file, readable by this user only, if the action succeeds. An existing file is an error. */
export async function withNewFile<T>(path: string, action: (write: Write) => Promise<T>): Promise<T> {
  rejectExisting(path);
  const partial = join(dirname(path), `opengslb-${randomBytes(6).toString('hex')}.partial`);
  const remove = removeAtExit(partial);
  try {
    const file = await open(partial, 'wx', 0o600).catch((error: Error) => {
      throw Object.assign(error, { message: error.message.replace(partial, () => path) });
    });
    let result: T;
    try {
      result = await action((content) => file.appendFile(content));
      await file.sync();
    } finally {
      await file.close();
    }
    publish(partial, path);
    return result;
  } finally {
    await remove();
  }
}

/** Writes to a new file, or to standard output for `-`. */
export function withOutput<T>(path: string, action: (write: Write) => Promise<T>): Promise<T> {
  return path === '-'
    ? action(async (content) => process.stdout.write(content) || once(process.stdout, 'drain'))
    : withNewFile(path, action);
}

/** Unlike a rename, a link never replaces a file. Some file systems, such as FAT, have no links. */
function publish(partial: string, path: string): void {
  try {
    linkSync(partial, path);
  } catch {
    rejectExisting(path);
    renameSync(partial, path);
  }
}

function rejectExisting(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return;
  throw new CommandFailure(
    `${path} already exists`,
    exitCodes.failed,
    path.startsWith('/dev/') ? 'write - for standard output' : 'select another name, or delete this file',
  );
}
