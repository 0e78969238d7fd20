/**
 * `DATA_DIR/secrets`: data that must never be in the log. Opens or creates the folder with the correct modes, and
 * stores the key for the digests that replace secrets. Files that other users can read or write are rejected and not
 * repaired, because they may already have been read. A key is synced to disk before it is used.
 */

import { constants } from 'node:fs';
import { join } from 'node:path';
import { CodedError } from '../base/program-error.ts';
import { shellCommand } from '../base/shell-command.ts';
import { checkedMode, modeRemedy } from './file-modes.ts';
import type { Host } from './host/host.ts';
import { diskRemedyOf, isDiskHung, makeSyncedFolder, replaceSynced } from './synced-files.ts';

/** One stable code for each cause; programs match on the code. */
export type SecretsErrorCode =
  /** The folder or a file cannot be created, read or written. */
  | 'secrets-unavailable'
  /** The file system does not allow the name of a file. This affects only the zone with that name. */
  | 'secrets-name-too-long'
  /** Other users can read or write it. */
  | 'secrets-exposed'
  /** The folder or file exists but is not valid. */
  | 'secrets-damaged';

export class SecretsError extends CodedError<SecretsErrorCode> {}

export interface SecretsFolder {
  readonly path: string;
  /** 32 random bytes of this node: the key for `redactSecrets`. */
  readonly redactionKey: Uint8Array;
}

const keyBytes = 32;
const redactionKeyRemedy = 'restore it from a backup, or delete it; then every secret counts as changed once';

/** Opens the folder at `folder`, or creates it and its parents. Throws `SecretsError`. */
export function openSecretsFolder(host: Host, folder: string): SecretsFolder {
  return withSecretsErrors(host.system.resolve(folder), (path) => {
    makeSyncedFolder(host.files, path);
    inspectFolder(host, path);
    return { path, redactionKey: openKeyFile(host, join(path, 'redaction.key'), redactionKeyRemedy) };
  });
}

/** Throws the `SecretsError` that `openSecretsFolder` would throw for an existing folder, and changes nothing. */
export function checkSecretsFolder(host: Host, folder: string): void {
  withSecretsErrors(host.system.resolve(folder), (path) => (host.files.existsSync(path) ? inspectFolder(host, path) : undefined));
}

export function withSecretsErrors<T>(path: string, work: (path: string) => T): T {
  try {
    return work(path);
  } catch (error) {
    if (error instanceof SecretsError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new SecretsError(
      'secrets-unavailable',
      `${path} cannot be used: ${reason}`,
      (isDiskHung(error) && diskRemedyOf(error)) || 'free disk space for overwatch.data_dir, and grant this user write permission',
      error,
    );
  }
}

/** Checks an existing folder and the key in it, if there is one. */
function inspectFolder(host: Host, path: string): void {
  const status = host.files.lstatSync(path);
  if (!status.isDirectory()) throw new SecretsError('secrets-damaged', `${path} is not a folder`, 'move it away');
  checkPermissions(host.env, path, status.mode, '700');
  readKeyFile(host, join(path, 'redaction.key'), redactionKeyRemedy);
}

export function checkPermissions(env: NodeJS.ProcessEnv, path: string, mode: number, expectedMode: string): void {
  if ((checkedMode(env, mode) & 0o077) === 0) return;
  throw new SecretsError(
    'secrets-exposed',
    `${path} is accessible to other users (mode ${(mode & 0o777).toString(8)})`,
    modeRemedy(shellCommand`chmod ${expectedMode} ${path}`),
  );
}

/**
 * A regular file that only this user can read; undefined if there is none. `not-valid`: another kind of file, or longer than
 * `bytesMax`. Throws `SecretsError` if other users can read or write it.
 */
export function readPrivateFile(host: Host, file: string, bytesMax: number): Buffer | 'not-valid' | undefined {
  let descriptor: number;
  try {
    descriptor = host.files.openSync(file, constants.O_RDONLY | (constants.O_NONBLOCK ?? 0) | (constants.O_NOFOLLOW ?? 0));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  try {
    const status = host.files.fstatSync(descriptor);
    checkPermissions(host.env, file, status.mode, '600');
    return status.isFile() && status.size <= bytesMax ? host.files.readFileSync(descriptor) : 'not-valid';
  } finally {
    host.files.closeSync(descriptor);
  }
}

/** The 32 bytes of the file; random ones are stored in it if it does not exist. `remedy`: for a file of another length. */
export function openKeyFile(host: Host, file: string, remedy: string): Uint8Array {
  const stored = readKeyFile(host, file, remedy);
  if (stored !== undefined) return stored;
  const key = new Uint8Array(host.randomness.bytes(keyBytes));
  replaceSynced(host.files, file, key, 0o600);
  return key;
}

function readKeyFile(host: Host, file: string, remedy: string): Uint8Array | undefined {
  const stored = readPrivateFile(host, file, keyBytes);
  if (stored === undefined) return undefined;
  if (stored.length === keyBytes && stored !== 'not-valid') return new Uint8Array(stored);
  throw new SecretsError('secrets-damaged', `${file} does not contain ${keyBytes} bytes`, remedy);
}
