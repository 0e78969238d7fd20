/**
 * A folder in which a new log is written until it is complete, because the beginning of a log is a valid log. It is inside the log
 * directory, which may be a mount point and then cannot be replaced.
 */
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { removeAtExit } from '../../platform/remove-at-exit.ts';
import { syncFolder } from '../../platform/synced-files.ts';
import { errorFor } from './level-errors.ts';
import { isLogFile } from './level-files.ts';
import { syncedPositionFileName } from './level-integrity.ts';
import { LogError } from './log.ts';
import { rejectOpenLog } from './offline-log.ts';

const prefix = 'opengslb-partial-import-';

export interface StagedLog {
  readonly path: string;
  /** Moves the closed log to the log directory. Synchronous, so that no signal handler runs in between. */
  publish(): void;
  remove(): Promise<void>;
}

/** Also removes the folder of a killed import. Rejects with `log-in-use` if there is a log, or if another import runs. */
export async function stageLog(directory: string): Promise<StagedLog> {
  try {
    mkdirSync(directory, { recursive: true });
    rejectExistingLog(directory);
    for (const left of readdirSync(directory).filter((name) => name.startsWith(prefix))) {
      await rejectOpenLog(join(directory, left)).catch(() => {
        throw new LogError('log-in-use', `Another import into ${directory} is running.`, 'Wait until it ends, or stop it.');
      });
      rmSync(join(directory, left), { recursive: true, force: true });
    }
    const path = mkdtempSync(join(directory, prefix));
    return { path, publish: () => publish(path, directory), remove: removeAtExit(path) };
  } catch (error) {
    throw errorFor(directory, error);
  }
}

/** The synced position is first, so that a node rejects a part of the files. `CURRENT` is last: it marks the directory as a log. */
function publish(path: string, directory: string): void {
  rejectExistingLog(directory);
  const move = (name: string) => renameSync(join(path, name), join(directory, name));
  const names = readdirSync(path).filter((name) => name !== 'CURRENT');
  for (const name of names) if (name === syncedPositionFileName) move(name);
  for (const name of names) if (name !== syncedPositionFileName) move(name);
  syncFolder(directory);
  move('CURRENT');
  syncFolder(directory);
}

function rejectExistingLog(directory: string): void {
  if (readdirSync(directory).some(isLogFile))
    throw new LogError('log-in-use', `${directory} already contains a log.`, 'Pass a new or empty directory.');
}
