/**
 * Exchanges the data of a node for that of a backup, which waits unpacked in a folder of the data directory. The name of that folder is its
 * state. Whichever process renames it first applies it: the running node, otherwise the command. A start completes an interrupted exchange.
 *
 *     restore-TIME.ready        verified, and nothing was changed yet
 *     restore-TIME.applying     its parts replace those of the node, which are moved to before-restore-TIME
 *     restore-TIME.reverting    the node did not start with them, and the previous parts are moved back
 *     restore-TIME.failed       the node has its previous data; the file `reason` has the error
 */
import { basename, dirname, join } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { renameSynced, syncFolder, syncFolderInBackground } from '../../platform/synced-files.ts';
import { unlessMissing } from '../../platform/unless-missing.ts';

export type RestoreState = 'ready' | 'applying' | 'reverting' | 'failed';

/** The folders that a restore replaces. Snapshots belong to the replaced log. */
export const restoredFolders = ['log', 'secrets', 'security', 'snapshots'] as const;

/** The path of a staged restore, without its state. */
export type StagedRestore = string;

/** `names`: the entries of `folder`. */
export function restoresAmong(names: readonly string[], folder: string, state: RestoreState): readonly StagedRestore[] {
  const form = new RegExp(`^(restore-[\\dTZ-]+)\\.${state}$`);
  return names.flatMap((name) => form.exec(name)?.[1] ?? []).map((staged) => join(folder, staged));
}

/** For a running node: changes `ready` to `applying` in the background. False: the command has withdrawn it. */
export async function claimRestore(files: Files, staged: StagedRestore): Promise<boolean> {
  const isClaimed = await unlessMissing(files.promises.rename(`${staged}.ready`, `${staged}.applying`).then(() => true));
  if (isClaimed) await syncFolderInBackground(files, dirname(staged));
  return isClaimed === true;
}

function restoresIn(files: Files, folder: string, state: RestoreState): readonly StagedRestore[] {
  try {
    return restoresAmong(files.readdirSync(folder), folder, state);
  } catch {
    // There is none yet, or opening the log reports the error.
    return [];
  }
}

export function previousDataOf(staged: StagedRestore): string {
  return join(dirname(staged), `before-${basename(staged)}`);
}

/** False: another process was faster. */
export function changeState(files: Files, staged: StagedRestore, from: RestoreState, to: RestoreState): boolean {
  try {
    renameSynced(files, `${staged}.${from}`, `${staged}.${to}`);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error;
  }
}

/** The log must be closed. */
export function applyRestore(host: Host, staged: StagedRestore): void {
  exchange(host, `${staged}.applying`, dirname(staged), previousDataOf(staged));
}

export function endRestore(files: Files, staged: StagedRestore, state: RestoreState): void {
  files.rmSync(`${staged}.${state}`, { recursive: true, force: true });
}

/** Moves back what was replaced so far. The log must be closed. */
export function revertRestore(host: Host, staged: StagedRestore, reason: string): void {
  changeState(host.files, staged, 'applying', 'reverting');
  const previous = previousDataOf(staged);
  if (host.files.existsSync(previous)) {
    exchange(host, previous, dirname(staged), join(`${staged}.reverting`, 'rejected'));
    host.files.rmdirSync(previous);
  }
  host.files.writeFileSync(join(`${staged}.reverting`, 'reason'), reason);
  changeState(host.files, staged, 'reverting', 'failed');
}

/** Completes what a crash has interrupted, before anything in the data directory is opened. Returns the folders with previous data. */
export function completeRestores(host: Host, folder: string): readonly string[] {
  for (const staged of restoresIn(host.files, folder, 'reverting')) revertRestore(host, staged, 'it was interrupted');
  return restoresIn(host.files, folder, 'applying').map((staged) => {
    applyRestore(host, staged);
    endRestore(host.files, staged, 'applying');
    return previousDataOf(staged);
  });
}

/** Moves everything in `source` to `folder`, and what it replaces to `aside`. Can be repeated after any step. */
function exchange(host: Host, source: string, folder: string, aside: string): void {
  for (const name of host.files.readdirSync(source)) {
    if (host.files.existsSync(join(folder, name))) {
      host.files.mkdirSync(aside, { recursive: true, mode: 0o700 });
      // If root is interrupted, the node's user continues.
      const { uid, gid } = host.files.statSync(source);
      if (host.system.userId() === 0) host.files.lchownSync(aside, uid, gid);
      renameSynced(host.files, join(folder, name), join(aside, name));
    }
    host.files.renameSync(join(source, name), join(folder, name));
    syncFolder(host.files, folder);
  }
}
