/** Errors of a log directory, with their remedies. */
import { broken, LogError, logFailureText } from './log.ts';

/** Converts a LevelDB error by its code, or by the code of its cause. */
export function errorFor(directory: string, error: unknown): LogError {
  if (error instanceof LogError) return error;
  const codes = codesOf(error);
  if (codes.includes('LEVEL_LOCKED')) return inUse(directory, error);
  if (codes.includes('LEVEL_CORRUPTION')) return broken(`directory ${directory}`, logFailureText(error), error);
  const remedy = 'Check the disk, its free space, and the permissions of the directory.';
  return new LogError('log-unavailable', `The log in ${directory} cannot be used: ${logFailureText(error)}.`, remedy, error);
}

export function inUse(directory: string, cause: unknown): LogError {
  const remedy = 'Stop the other process, use the API of the running node, or set another data_dir for a second node.';
  return new LogError('log-in-use', `The log in ${directory} is in use by another process.`, remedy, cause);
}

/** For a command that reads only the logs of stopped nodes. */
export function inUseByNode(directory: string): LogError {
  const remedy = 'Save its events with `opengslb bundle` and use that file, or stop the node.';
  return new LogError('log-in-use', `The log in ${directory} is in use by a running node.`, remedy);
}

export function existingLog(directory: string): LogError {
  return new LogError('log-in-use', `${directory} already contains a log.`, 'Pass a new or empty directory.');
}

function codesOf(error: unknown): readonly unknown[] {
  return error instanceof Error ? [(error as { readonly code?: unknown }).code, ...codesOf(error.cause)] : [];
}

export function damagedFiles(directory: string, problem: string): LogError {
  const remedy = 'Run `opengslb log repair` for this directory: it shows what can be kept, and deletes nothing. Or restore a backup.';
  return new LogError('log-broken', `The log in ${directory} is damaged: ${problem}.`, remedy);
}

export function noLog(directory: string): LogError {
  return new LogError('log-closed', `${directory} contains no log.`, 'Pass the data folder of a node.');
}

export function anotherNodes(directory: string, owner: string, node: string): LogError {
  const remedy = `Rename this node to ${owner}, or use another directory.`;
  return new LogError('log-of-another-node', `The log in ${directory} belongs to node ${owner}, not to ${node}.`, remedy);
}

export function tailLost(syncedEnd: number, found: number): LogError {
  const remedy =
    'Restore the directory from a backup, or move it away and start with an empty one. ' +
    '`opengslb log repair --dry-run` shows what can be kept. Check the disk, because it lost synced data.';
  return new LogError('log-tail-lost', `The log was synced up to position ${syncedEnd}, but ends at position ${found}.`, remedy);
}
