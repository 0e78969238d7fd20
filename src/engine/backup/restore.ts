/**
 * Restores a backup to a data directory. The backup is verified and unpacked beside the existing data, which is moved aside and never
 * deleted. A running node makes the exchange itself (`staged-restore.ts`).
 */
import { dirname, join } from 'node:path';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { makeSyncedFolder, renameSynced, replaceSynced, syncFolder, timeInName, writeSynced } from '../../platform/synced-files.ts';
import type { HostWithLogs, LogStorage, LogWriter } from '../log/log-storage.ts';
import { fileChunks, type HostWithInput, kindOfInput, rejectUrl } from '../log/ndjson-source.ts';
import { BackupError } from './backup-file.ts';
import { type BackupContents, keyFolder, readBackup, startOf } from './read-backup.ts';
import { changeState, completeRestores, endRestore, previousDataOf, restoredFolders, type StagedRestore } from './staged-restore.ts';
import { writeMark } from './unconfirmed-mark.ts';

export interface RestoreOptions {
  /** The data directory; it is created if necessary. */
  readonly folder: string;
  /** Whether the data of another node, or of one with other DNSSEC keys, may be replaced. */
  readonly force: boolean;
  /** Whether the backup is restored as complete data, which no peer confirms. Default: no. */
  readonly isFinal?: (backup: Pick<BackupContents, 'version'>) => boolean;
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

export async function restoreBackup(host: HostWithInput, file: string, options: RestoreOptions): Promise<Restored> {
  const { folder, now } = options;
  rejectUrl(file);
  if ((await kindOfInput(host.files, file)) === 'other')
    throw new BackupError(`${file} is not a file`, 'pass a file of "opengslb backup", or - for standard input');
  rejectOtherFolders(host.files, folder);
  makeSyncedFolder(host.files, folder);
  rejectVolumes(host.files, folder);
  const partial = host.files.mkdtempSync(join(folder, 'opengslb-partial-restore-'));
  const remove = host.removeAtExit(partial);
  try {
    const contents = await unpackTo(host, partial, file, options);
    const isFinal = options.isFinal?.(contents) === true;
    if (!options.force && !isFinal && options.isOfAnotherHost?.(folder, partial)) throw ofReplacedHost(folder);
    if (!options.force) rejectLaterKeys(host.files, folder, contents);
    const otherCredentials = differingCredentials(host.files, partial, folder);
    writeMark(host.files, partial, isFinal ? 'complete' : 'restored');
    takeOwner(host, partial, folder);
    addCredentials(host, partial, folder);
    // Credentials that came back after a power loss would replace those of the node.
    syncFolder(host.files, partial);
    let staged = join(folder, `restore-${timeInName(now)}`);
    while (host.files.existsSync(previousDataOf(staged))) staged += '-2';
    const restarted = await exchange(host, partial, staged, options);
    return {
      ...contents,
      restarted,
      otherCredentials,
      previousData: host.files.existsSync(previousDataOf(staged)) ? previousDataOf(staged) : null,
    };
  } finally {
    await remove();
  }
}

/** Folders that are easily mistaken for the data directory, by a file in them. */
const otherFolders = { CURRENT: 'the log of a node', 'redaction.key': 'the secrets of a node', boot: 'the state of an agent' };

function rejectOtherFolders(files: Files, folder: string): void {
  for (const [name, content] of Object.entries(otherFolders)) {
    if (files.statSync(join(folder, name), { throwIfNoEntry: false })?.isFile() !== true) continue;
    throw new BackupError(`${folder} is not a data directory: it contains ${content}`, 'pass the data_dir of the node, or its --config');
  }
}

/** After a rotation, validating resolvers reject the signatures of the key in the backup. */
function rejectLaterKeys(files: Files, folder: string, { files: backedUp }: BackupContents): void {
  const keys = join(folder, keyFolder);
  const saved = new Set(backedUp);
  const later = (files.existsSync(keys) ? files.readdirSync(keys) : []).find(
    (name) => /\+\d+$/.test(name) && !saved.has(`${keyFolder}${name}`),
  );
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
function differingCredentials(files: Files, partial: string, folder: string): readonly string[] {
  const [source, target] = [join(partial, 'credentials'), join(folder, 'credentials')];
  return (files.existsSync(source) ? files.readdirSync(source) : [])
    .filter((name) => name !== 'membership.json' && files.statSync(join(target, name), { throwIfNoEntry: false })?.isFile())
    .filter((name) => !files.readFileSync(join(target, name)).equals(files.readFileSync(join(source, name))));
}

function rejectVolumes(files: Files, folder: string): void {
  const { dev } = files.statSync(folder);
  for (const path of restoredFolders.map((name) => join(folder, name))) {
    if ((files.statSync(path, { throwIfNoEntry: false })?.dev ?? dev) === dev) continue;
    const remedy = `restore to a new --data-dir, stop the node, and replace the contents of ${restoredFolders.join('/, ')}/ with the restored ones`;
    throw new BackupError(`${path} is on a volume of its own and cannot be replaced`, remedy);
  }
}

async function unpackTo(
  host: HostWithInput,
  path: string,
  file: string,
  { folder, force, onProgress }: RestoreOptions,
): Promise<BackupContents> {
  for (const name of restoredFolders) host.files.mkdirSync(join(path, name), { mode: 0o700 });
  let writer: LogWriter | undefined;
  try {
    return await readBackup(host, fileChunks(host, file), file, {
      async onHeader(header) {
        if (!force) await rejectAnotherNode(host.logs, folder, header.node);
        writer = await host.logs.create(join(path, 'log'), header.node, startOf(header));
      },
      onFile({ name, bytes }) {
        makeSyncedFolder(host.files, dirname(join(path, name)));
        writeSynced(host.files, join(path, name), bytes, 0o600);
      },
      onBatch: (record, end) => (writer as LogWriter).write(record, end),
      onProgress,
    });
  } finally {
    await writer?.close();
    syncFolder(host.files, path);
  }
}

/** A missing or damaged log belongs to no node. */
async function rejectAnotherNode(logs: LogStorage, folder: string, node: string): Promise<void> {
  const log = await logs.openLive(join(folder, 'log')).catch(() => undefined);
  await log?.close();
  if (log === undefined || log.node === node) return;
  const remedy = `use a backup of ${log.node}; or, if this host replaces ${node}, repeat with --force`;
  throw new BackupError(`the backup is of node ${node}, but ${folder} belongs to ${log.node}`, remedy);
}

/** Root restores the data of the node's user. */
function takeOwner(host: Host, path: string, folder: string): void {
  if (host.system.userId() !== 0) return;
  const { uid, gid } = host.files.statSync(join(folder, 'secrets'), { throwIfNoEntry: false }) ?? host.files.statSync(folder);
  for (const name of [...host.files.readdirSync(path, { recursive: true, encoding: 'utf8' }), '.'])
    changeOwner(host.files, join(path, name), uid, gid);
}

/** After a power loss, the node could not read a file that belongs to root again. A file is synced as a folder is. */
function changeOwner(files: Files, path: string, uid: number, gid: number): void {
  files.lchownSync(path, uid, gid);
  syncFolder(files, path);
}

/** Adds only those that the node lacks: the backup must not bring back a token that was replaced, or forget a later peer. */
function addCredentials(host: Host, partial: string, folder: string): void {
  const [source, target] = [join(partial, 'credentials'), join(folder, 'credentials')];
  if (!host.files.existsSync(source)) return;
  if (!host.files.existsSync(target)) {
    renameSynced(host.files, source, target);
    return;
  }
  const { uid, gid } = host.files.statSync(source);
  for (const name of host.files.readdirSync(source)) {
    if (host.files.lstatSync(join(target, name), { throwIfNoEntry: false }) !== undefined) continue;
    // The folder may be a volume of its own.
    replaceSynced(host.files, join(target, name), host.files.readFileSync(join(source, name)), 0o600);
    if (host.system.userId() === 0) changeOwner(host.files, join(target, name), uid, gid);
  }
  host.files.rmSync(source, { recursive: true });
}

/** Returns whether a running node has made the exchange. */
async function exchange(
  host: HostWithLogs,
  partial: string,
  staged: StagedRestore,
  { folder, onRestart, timeoutMs = 15_000 }: RestoreOptions,
): Promise<boolean> {
  const unlock = await host.logs.lock(join(folder, 'log'));
  const withdraw = host.removeAtExit(`${staged}.ready`);
  try {
    if (unlock !== undefined) completeRestores(host, folder);
    renameSynced(host.files, partial, `${staged}.ready`);
    const deadline = host.time.wall() + (unlock === undefined ? timeoutMs : unlockedWaitMs);
    while (host.files.existsSync(`${staged}.ready`) && host.time.wall() < deadline) await host.time.sleep(pollMs);
    if (changeState(host.files, staged, 'ready', unlock === undefined ? 'failed' : 'applying')) {
      if (unlock !== undefined) {
        completeRestores(host, folder);
        return false;
      }
      endRestore(host.files, staged, 'failed');
      const remedy = 'stop the node, repeat the command, and start the node. Nodes of version 0.1 always require this';
      throw new BackupError(`the running node did not take over the backup; ${folder} is unchanged`, remedy);
    }
  } finally {
    await withdraw();
    await unlock?.();
  }
  onRestart();
  await waitForNode(host, staged, folder);
  return true;
}

/** A start can take long, because a restored log has no snapshots. */
async function waitForNode(host: HostWithLogs, staged: StagedRestore, folder: string): Promise<void> {
  let seenAt = host.time.wall();
  while (host.files.existsSync(`${staged}.applying`) || host.files.existsSync(`${staged}.reverting`)) {
    await host.time.sleep(pollMs);
    if (host.time.wall() - seenAt < closedMsMax) continue;
    seenAt = host.time.wall();
    const unlock = await host.logs.lock(join(folder, 'log'));
    if (unlock === undefined) continue;
    await unlock();
    throw new BackupError('the node ended during the restore', 'read its log messages, and start it: it completes the restore');
  }
  if (!host.files.existsSync(`${staged}.failed`)) return;
  const reason = host.files.readFileSync(join(`${staged}.failed`, 'reason'), 'utf8');
  endRestore(host.files, staged, 'failed');
  throw new BackupError(
    `the node cannot start with the backup, and keeps its previous data: ${reason}`,
    'remove the cause, and repeat the command',
  );
}
