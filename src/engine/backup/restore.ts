/**
 * Restores a backup to a data directory. The backup is verified and unpacked beside the existing data, which is moved aside and never
 * deleted. A running node makes the exchange itself (`staged-restore.ts`).
 */
import { existsSync, lchownSync, linkSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { isOlderThan } from '../../base/compatibility/versions.ts';
import { removeAtExit } from '../../platform/remove-at-exit.ts';
import { makeSyncedFolder, renameSynced, replaceSynced, syncFolder, timeInName, writeSynced } from '../../platform/synced-files.ts';
import { type LevelLogWriter, openLevelLog, writeLevelLog } from '../log/level-log.ts';
import { openLiveCopy } from '../log/live-copy.ts';
import type { LogError } from '../log/log.ts';
import { fileChunks, kindOfInput, rejectUrl } from '../log/ndjson-source.ts';
import { BackupError } from './backup-file.ts';
import { type BackupContents, keyFolder, readBackup, startOf } from './read-backup.ts';
import { changeState, completeRestores, endRestore, previousDataOf, restoredFolders, type StagedRestore } from './staged-restore.ts';
import { writeMark } from './unconfirmed-mark.ts';

export interface RestoreOptions {
  /** The data directory; it is created if necessary. */
  readonly folder: string;
  /** Whether the data of another node, or of one with other DNSSEC keys, may be replaced. */
  readonly force: boolean;
  /** Whether the peers know the node of the data directory by another certificate than that of the unpacked backup. */
  readonly isOfAnotherHost?: (folder: string, unpacked: string) => boolean;
  readonly now: Date;
  readonly onProgress: (share: number) => void;
  /** Called when a running node has begun the exchange. */
  readonly onRestart: () => void;
  /** How long a running node may take to begin. Default: 15 s. */
  readonly timeoutMs?: number;
}

export interface Restored extends BackupContents {
  /** Whether a running node has restarted with the data. */
  readonly restarted: boolean;
  /** Where the replaced data is; null: there was none. */
  readonly previousData: string | null;
  /** The files of `credentials/` that stay although they differ from those of the backup. */
  readonly otherCredentials: readonly string[];
}

const pollMs = 100;
/** A node whose log directory was deleted has no lock there, but must not continue to write to the restored one. */
const unlockedWaitMs = 1_500;
/** A node closes its log for the exchange, and during a stop. */
const closedMsMax = 30_000;

export async function restoreBackup(file: string, options: RestoreOptions): Promise<Restored> {
  const { folder, now } = options;
  rejectUrl(file);
  if ((await kindOfInput(file)) === 'other')
    throw new BackupError(`${file} is not a file`, 'pass a file of "opengslb backup", or - for standard input');
  rejectOtherFolders(folder);
  makeSyncedFolder(folder);
  rejectVolumes(folder);
  const partial = mkdtempSync(join(folder, 'opengslb-partial-restore-'));
  const remove = removeAtExit(partial);
  try {
    const contents = await unpackTo(partial, file, options);
    if (!options.force && !isOfEarlierRelease(contents) && options.isOfAnotherHost?.(folder, partial)) throw ofReplacedHost(folder);
    if (!options.force) rejectLaterKeys(folder, contents);
    const otherCredentials = differingCredentials(partial, folder);
    writeMark(partial, isOfEarlierRelease(contents) ? 'complete' : 'restored');
    takeOwner(partial, folder);
    addCredentials(partial, folder);
    let staged = join(folder, `restore-${timeInName(now)}`);
    while (existsSync(previousDataOf(staged))) staged += '-2';
    const restarted = await exchange(partial, staged, options);
    return { ...contents, restarted, otherCredentials, previousData: existsSync(previousDataOf(staged)) ? previousDataOf(staged) : null };
  } finally {
    await remove();
  }
}

/** Folders that are easily mistaken for the data directory, by a file in them. */
const otherFolders = { CURRENT: 'the log of a node', 'redaction.key': 'the secrets of a node', boot: 'the state of an agent' };

function rejectOtherFolders(folder: string): void {
  for (const [name, content] of Object.entries(otherFolders)) {
    if (statSync(join(folder, name), { throwIfNoEntry: false })?.isFile() !== true) continue;
    throw new BackupError(`${folder} is not a data directory: it contains ${content}`, 'pass the data_dir of the node, or its --config');
  }
}

/** After a rotation, validating resolvers reject the signatures of the key in the backup. */
function rejectLaterKeys(folder: string, { files }: BackupContents): void {
  const keys = join(folder, keyFolder);
  const saved = new Set(files);
  const later = (existsSync(keys) ? readdirSync(keys) : []).find((name) => /\+\d+$/.test(name) && !saved.has(`${keyFolder}${name}`));
  if (later === undefined) return;
  const remedy = 'use a later backup; or, if no parent zone has a DS record of that key, repeat with --force';
  throw new BackupError(`the node has the DNSSEC key ${later}, which is not in the backup; ${folder} is unchanged`, remedy);
}

/** The node would start with a certificate that its peers have removed, and overwrite the last copy of its own. */
function ofReplacedHost(folder: string): BackupError {
  const remedy = 'use a backup from after its join, or start the node without one: it recovers from its peers';
  return new BackupError(`the backup is of an earlier host of this name, with another certificate; ${folder} is unchanged`, remedy);
}

/** The record of the membership changes all the time. */
function differingCredentials(partial: string, folder: string): readonly string[] {
  const [source, target] = [join(partial, 'credentials'), join(folder, 'credentials')];
  return (existsSync(source) ? readdirSync(source) : [])
    .filter((name) => name !== 'membership.json' && statSync(join(target, name), { throwIfNoEntry: false })?.isFile())
    .filter((name) => !readFileSync(join(target, name)).equals(readFileSync(join(source, name))));
}

function rejectVolumes(folder: string): void {
  const { dev } = statSync(folder);
  for (const path of restoredFolders.map((name) => join(folder, name))) {
    if ((statSync(path, { throwIfNoEntry: false })?.dev ?? dev) === dev) continue;
    const remedy = `restore to a new --data-dir, stop the node, and replace the contents of ${restoredFolders.join('/, ')}/ with the restored ones`;
    throw new BackupError(`${path} is on a volume of its own and cannot be replaced`, remedy);
  }
}

async function unpackTo(path: string, file: string, { folder, force, onProgress }: RestoreOptions): Promise<BackupContents> {
  for (const name of restoredFolders) mkdirSync(join(path, name), { mode: 0o700 });
  let writer: LevelLogWriter | undefined;
  try {
    return await readBackup(fileChunks(file), file, {
      async onHeader(header) {
        if (!force) await rejectAnotherNode(folder, header.node);
        writer = await writeLevelLog(join(path, 'log'), header.node, startOf(header));
      },
      onFile({ name, bytes }) {
        makeSyncedFolder(dirname(join(path, name)));
        writeSynced(join(path, name), bytes, 0o600);
      },
      onBatch: (record, end) => (writer as LevelLogWriter).write(record, end),
      onProgress,
    });
  } finally {
    await writer?.close();
    syncFolder(path);
  }
}

/** A missing or damaged log belongs to no node. */
async function rejectAnotherNode(folder: string, node: string): Promise<void> {
  const log = await openLiveCopy(join(folder, 'log')).catch(() => undefined);
  await log?.close();
  if (log === undefined || log.node === node) return;
  const remedy = `use a backup of ${log.node}; or, if this host replaces ${node}, repeat with --force`;
  throw new BackupError(`the backup is of node ${node}, but ${folder} belongs to ${log.node}`, remedy);
}

/** Root restores the data of the node's user. */
function takeOwner(path: string, folder: string): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = statSync(join(folder, 'secrets'), { throwIfNoEntry: false }) ?? statSync(folder);
  for (const name of [...readdirSync(path, { recursive: true, encoding: 'utf8' }), '.']) lchownSync(join(path, name), uid, gid);
}

/** Such a backup restores to the answers that its release gave, denials included. */
function isOfEarlierRelease({ version }: BackupContents): boolean {
  return isOlderThan(version, '0.3');
}

/** Adds only those that the node lacks: the backup must not bring back a token that was replaced, or forget a later peer. */
function addCredentials(partial: string, folder: string): void {
  const [source, target] = [join(partial, 'credentials'), join(folder, 'credentials')];
  if (!existsSync(source)) return;
  if (!existsSync(target)) {
    renameSynced(source, target);
    return;
  }
  const { uid, gid } = statSync(source);
  for (const name of readdirSync(source)) {
    if (lstatSync(join(target, name), { throwIfNoEntry: false }) !== undefined) continue;
    // The folder may be a volume of its own.
    replaceSynced(join(target, name), readFileSync(join(source, name)), 0o600);
    if (process.getuid?.() === 0) lchownSync(join(target, name), uid, gid);
  }
  rmSync(source, { recursive: true });
}

/** Returns whether a running node has made the exchange. */
async function exchange(
  partial: string,
  staged: StagedRestore,
  { folder, onRestart, timeoutMs = 15_000 }: RestoreOptions,
): Promise<boolean> {
  const unlock = await lockLog(folder);
  const withdraw = removeAtExit(`${staged}.ready`);
  try {
    if (unlock !== undefined) completeRestores(folder);
    renameSynced(partial, `${staged}.ready`);
    const deadline = Date.now() + (unlock === undefined ? timeoutMs : unlockedWaitMs);
    while (existsSync(`${staged}.ready`) && Date.now() < deadline) await setTimeout(pollMs);
    if (changeState(staged, 'ready', unlock === undefined ? 'failed' : 'applying')) {
      if (unlock !== undefined) {
        completeRestores(folder);
        return false;
      }
      endRestore(staged, 'failed');
      const remedy = 'stop the node, repeat the command, and start the node. Nodes of version 0.1 always require this';
      throw new BackupError(`the running node did not take over the backup; ${folder} is unchanged`, remedy);
    }
  } finally {
    await withdraw();
    await unlock?.();
  }
  onRestart();
  await waitForNode(staged, folder);
  return true;
}

/** A start can take long, because a restored log has no snapshots. */
async function waitForNode(staged: StagedRestore, folder: string): Promise<void> {
  let seenAt = Date.now();
  while (existsSync(`${staged}.applying`) || existsSync(`${staged}.reverting`)) {
    await setTimeout(pollMs);
    if (Date.now() - seenAt < closedMsMax) continue;
    seenAt = Date.now();
    const unlock = await lockLog(folder);
    if (unlock === undefined) continue;
    await unlock();
    throw new BackupError('the node ended during the restore', 'read its log messages, and start it: it completes the restore');
  }
  if (!existsSync(`${staged}.failed`)) return;
  const reason = readFileSync(join(`${staged}.failed`, 'reason'), 'utf8');
  endRestore(staged, 'failed');
  throw new BackupError(
    `the node cannot start with the backup, and keeps its previous data: ${reason}`,
    'remove the cause, and repeat the command',
  );
}

/**
 * Takes the lock of the log without opening the log, which may be damaged: an empty log elsewhere has a link to the lock file. Unlike the
 * list of locks, this also finds a node in another container. Returns the function that releases it; undefined: a node runs.
 */
async function lockLog(folder: string): Promise<(() => Promise<void>) | undefined> {
  const lock = join(folder, 'log', 'LOCK');
  if (!existsSync(lock)) return async () => {};
  const directory = mkdtempSync(join(folder, 'opengslb-partial-lock-'));
  const remove = removeAtExit(directory);
  try {
    linkSync(lock, join(directory, 'LOCK'));
    const log = await openLevelLog({ directory, node: 'lock' });
    return () => log.close().finally(remove);
  } catch (error) {
    await remove();
    if ((error as LogError).code === 'log-in-use') return undefined;
    throw error;
  }
}
