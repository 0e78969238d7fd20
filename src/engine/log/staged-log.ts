/**
 * A folder in which a new log is written until it is complete, because the beginning of a log is a valid log. It is inside the log
 * directory, which may be a mount point and then cannot be replaced.
 */
import { join } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import { makeSyncedFolder, syncFolder } from '../../platform/synced-files.ts';
import { errorFor, existingLog } from './directory-errors.ts';
import { LogError } from './log.ts';
import { isLogFile, syncedPositionFileName } from './log-file-names.ts';
import type { HostWithLogs } from './log-storage.ts';

const prefix = 'opengslb-partial-import-';

export interface StagedLog {
  readonly path: string;
  /** Moves the closed log to the log directory. Synchronous, so that no signal handler runs in between. */
  publish(): void;
  remove(): Promise<void>;
}

/** Also removes the folder of a killed import. Rejects with `log-in-use` if there is a log, or if another import runs. */
export async function stageLog(host: HostWithLogs, directory: string): Promise<StagedLog> {
  try {
    makeSyncedFolder(host.files, directory);
    rejectExistingLog(host.files, directory);
    for (const left of host.files.readdirSync(directory).filter((name) => name.startsWith(prefix))) {
      await host.logs.rejectOpen(join(directory, left)).catch(() => {
        throw new LogError('log-in-use', `Another import into ${directory} is running.`, 'Wait until it ends, or stop it.');
      });
      host.files.rmSync(join(directory, left), { recursive: true, force: true });
    }
    const path = host.files.mkdtempSync(join(directory, prefix));
    return { path, publish: () => publish(host.files, path, directory), remove: host.removeAtExit(path) };
  } catch (error) {
    throw errorFor(directory, error);
  }
}

/** The synced position is first, so that a node rejects a part of the files. `CURRENT` is last: it marks the directory as a log. */
function publish(files: Files, path: string, directory: string): void {
  rejectExistingLog(files, directory);
  const move = (name: string) => files.renameSync(join(path, name), join(directory, name));
  const names = files.readdirSync(path).filter((name) => name !== 'CURRENT');
  for (const name of names) if (name === syncedPositionFileName) move(name);
  for (const name of names) if (name !== syncedPositionFileName) move(name);
  syncFolder(files, directory);
  move('CURRENT');
  syncFolder(files, directory);
}

function rejectExistingLog(files: Files, directory: string): void {
  if (files.readdirSync(directory).some(isLogFile)) throw existingLog(directory);
}
