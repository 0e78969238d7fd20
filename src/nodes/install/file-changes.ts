/**
 * Changes files of an installed node. Root runs the command, and the user of the unit must still be able to read the files afterwards.
 * So a file keeps its owner and mode, and a new file or folder gets the owner of the folder that contains it.
 */
import { dirname } from 'node:path';
import { describeError, ProgramError } from '../../base/program-error.ts';
import type { Files } from '../../platform/host/files.ts';
import { diskRemedyOf, makeSyncedFolder, renameSynced } from '../../platform/synced-files.ts';

export interface FileChange {
  readonly file: string;
  readonly content: string;
  /** One line for each change in the file, without secrets. */
  readonly changes: readonly string[];
}

/** After an interruption, each file has either its old or its new content. */
export function writeFileChanges(files: Files, changes: readonly FileChange[]): void {
  for (const { file, content } of changes) {
    try {
      writeFile(files, files.existsSync(file) ? files.realpathSync(file) : file, content);
    } catch (error) {
      const remedy = diskRemedyOf(error) ?? 'repeat the command as root; in a container, mount the folder instead of the single file';
      throw new ProgramError(`cannot write ${file}: ${describeError(error).message}`, remedy, error);
    }
  }
}

function copyOwner(files: Files, model: string, path: string): void {
  const [wanted, present] = [files.statSync(model), files.lstatSync(path)];
  if (wanted.uid !== present.uid || wanted.gid !== present.gid) files.lchownSync(path, wanted.uid, wanted.gid);
}

function makeFolder(files: Files, folder: string): void {
  if (files.existsSync(folder)) return;
  makeFolder(files, dirname(folder));
  makeSyncedFolder(files, folder);
  copyOwner(files, dirname(folder), folder);
}

function writeFile(files: Files, path: string, content: string): void {
  const before = files.statSync(path, { throwIfNoEntry: false });
  const partial = `${path}.opengslb-partial`;
  makeFolder(files, dirname(path));
  files.rmSync(partial, { force: true });
  // The user of the unit could replace the partial file with a link, so no call below follows that path.
  const descriptor = files.openSync(partial, 'wx', 0o600);
  try {
    copyOwner(files, before === undefined ? dirname(path) : path, partial);
    if (before !== undefined) files.fchmodSync(descriptor, before.mode & 0o777);
    files.writeFileSync(descriptor, content);
    files.fsyncSync(descriptor);
    renameSynced(files, partial, path);
  } finally {
    files.closeSync(descriptor);
    files.rmSync(partial, { force: true });
  }
}
