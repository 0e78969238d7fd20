/** `opengslb backup` and `opengslb restore`: save and restore the data directory of a running or stopped node on this host. */

import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Command, Option } from 'commander';
import { durationText } from '../../../base/values/duration.ts';
import { isOfAnotherHost } from '../../../cluster/recovery/membership-record.ts';
import { type BackupContents, readBackup } from '../../../engine/backup/read-backup.ts';
import { type Restored, restoreBackup } from '../../../engine/backup/restore.ts';
import { writeBackup } from '../../../engine/backup/write-backup.ts';
import { fileChunks } from '../../../engine/log/ndjson-source.ts';
import { isEarlyBackup } from '../../../migrations/early-backups.ts';
import { dataFolderOf } from '../../../nodes/restores.ts';
import { hostPath } from '../../../platform/host-path.ts';
import { version } from '../../../platform/version.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { withOutput } from '../../terminal/new-file.ts';
import { commandWith, hint, printJson, reportIncomplete, warn } from '../../terminal/node-flags.ts';
import { progress } from '../../terminal/progress.ts';
import { moment, plain } from '../../terminal/table.ts';

interface BackupFlags {
  readonly dataDir: string;
  readonly config?: string;
  readonly json?: true;
}

interface RestoreFlags extends BackupFlags {
  readonly dryRun?: true;
  readonly force?: true;
}

function withBackupFlags(env: NodeJS.ProcessEnv, command: Command): Command {
  return command
    .option('--data-dir <directory>', 'data directory of a running or stopped node', hostPath('/var/lib/opengslb', env))
    .addOption(new Option('--config <file>', 'configuration file that names the data directory').conflicts('dataDir'))
    .option('--json', 'output as JSON');
}

export function backupCommand(io: Io): Command {
  const examples = [
    'opengslb backup node.tar.gz',
    'opengslb backup monitor.tar.gz --data-dir /var/lib/opengslb-monitor/monitor',
    'opengslb backup - | gpg --encrypt --recipient ops@example.com > node.tar.gz.gpg',
  ];
  const command = commandWith('backup', 'Back up a node with its keys', ...examples);
  return withBackupFlags(io.env, command.argument('<file>', 'new file; -: standard output')).action((file: string, flags: BackupFlags) =>
    backUp(io, file, flags),
  );
}

export function restoreCommand(io: Io): Command {
  const examples = ['opengslb restore node.tar.gz --dry-run', 'opengslb restore node.tar.gz'];
  const command = commandWith('restore', 'Restore a node from a backup', ...examples);
  return withBackupFlags(io.env, command.argument('<file>', 'backup, with which a running node restarts; -: standard input'))
    .option('--dry-run', 'only verify the backup')
    .option('--force', 'also replace the data of a node with another name, certificate or DNSSEC key')
    .action((file: string, flags: RestoreFlags) => restore(io, file, flags));
}

async function backUp(io: Io, file: string, flags: BackupFlags): Promise<void> {
  if (file === '-' && (flags.json || io.stdout.isTTY))
    throw new CommandFailure('a backup cannot share standard output with --json or a terminal', exitCodes.usage, 'pass the name of a file');
  const folder = await selectedFolder(io, flags);
  const line = progress(io);
  const stall = watchForStall(io, () => {
    line.clear();
    const cause =
      file === '-' ? `the disk of ${folder} may hang, or nothing reads the output` : `the disk of ${folder} or of ${file} may hang`;
    warn(io, `the backup has made no progress for ${durationText(stallMs)}, and keeps waiting: ${cause}. See "opengslb status"`);
  });
  const onProgress = (share: number) => {
    stall.restart();
    line.show(() => `writing: ${Math.floor(100 * share)} %`);
  };
  const contents = await withOutput(io, file, (write) =>
    writeBackup(io, { folder, version, now: new Date(io.time.wall()), write, onProgress }),
  )
    .catch(withRemedy)
    .finally(stall.stop)
    .finally(line.clear);
  // The last bytes are delivered, or rejected, only now.
  if (file === '-') await promisify<string, void>(io.stdout.write.bind(io.stdout))('').catch(withRemedy);
  warnOfMissingChanges(io, contents);
  rejectMissingKeys(contents, 'everything else was saved');
  if (flags.json) printJson(io, { file, dataDir: folder, ...shown(contents) });
  else if (file !== '-') {
    io.stdout.write(`${style.good('saved')}: ${contentsText(file, contents)}`);
    hint(io, 'the file contains private keys: encrypt it before it leaves this host');
  }
}

/** The sync of a large backup also makes no progress, and cron mails each note. */
const stallMs = 30_000;

function watchForStall(io: Io, onStall: () => void): { restart(): void; stop(): void } {
  let timer = io.time.setTimeout(onStall, stallMs);
  const stop = () => io.time.clear(timer);
  return {
    stop,
    restart() {
      stop();
      timer = io.time.setTimeout(onStall, stallMs);
    },
  };
}

async function restore(io: Io, file: string, flags: RestoreFlags): Promise<void> {
  const line = progress(io);
  const onProgress = (share: number) => line.show(() => `reading: ${Math.floor(100 * share)} %`);
  if (flags.dryRun) {
    const contents = await readBackup(io, fileChunks(io, file), file, { onProgress }).finally(line.clear);
    warnOfMissingChanges(io, contents);
    rejectMissingKeys(contents, 'everything else is valid');
    if (flags.json) printJson(io, { file, ...shown(contents) });
    else io.stdout.write(`${style.good('valid')}: ${contentsText(file, contents)}nothing was changed\n`);
    return;
  }
  const folder = await selectedFolder(io, flags).catch((error) => folderOfLostNode(io, flags, error));
  const onRestart = () => {
    line.clear();
    hint(io, 'waiting for the running node to restart');
  };
  const restored = await restoreBackup(io, file, {
    folder,
    force: flags.force === true,
    isFinal: isEarlyBackup,
    isOfAnotherHost: (dataFolder, otherFolder) => isOfAnotherHost(io.files, dataFolder, otherFolder),
    now: new Date(io.time.wall()),
    onProgress,
    onRestart,
  })
    .catch(withRemedy)
    .finally(line.clear);
  if (restored.otherCredentials.length > 0) {
    const files = plain(restored.otherCredentials.join(', '));
    const advice = 'Only if you ran "opengslb init" after the backup, delete these files and restore again';
    warn(io, `these credentials differ from the backup, and stay: ${files}. ${advice}`);
  }
  warnOfMissingChanges(io, restored);
  if (!restored.isOfMonitorNode) warnOfLostRevocations(io, restored);
  if (!restored.restarted) rejectMissingKeys(restored, 'everything else was restored');
  if (flags.json) printJson(io, { file, dataDir: folder, ...shown(restored) });
  else io.stdout.write(restoredText(file, folder, restored));
}

async function selectedFolder(io: Io, { dataDir, config }: BackupFlags): Promise<string> {
  if (config === undefined) return io.system.resolve(dataDir);
  const { readConfiguration } = await io.time.waitFor(import('../../../inputs/configuration/read.ts'));
  const { configuration } = readConfiguration(io, { path: config, environment: io.env });
  if (configuration.mode === 'agent')
    throw new CommandFailure('an agent has no log', exitCodes.usage, 'copy its agent.state_dir and its certificate');
  return dataFolderOf(io.system, configuration);
}

/** The configuration of a node that has lost its disk refers to credentials that only the restore brings back. */
async function folderOfLostNode(io: Io, { config }: BackupFlags, error: unknown): Promise<string> {
  const { writtenDataFolder } = await io.time.waitFor(import('../../../inputs/configuration/read.ts'));
  const folder = config === undefined ? undefined : writtenDataFolder(io, config, io.env);
  if (folder === undefined || !String(error).includes(join(folder, 'credentials'))) throw error;
  return folder;
}

const remedies: Readonly<Record<string, string>> = {
  EACCES: 'run the command as root, or as the user of the node',
  ...(process.platform === 'win32' && { EPERM: 'run the command as administrator, and close programs that use the data directory' }),
  ENOSPC: 'free some space, or write to another disk',
};

function withRemedy(error: NodeJS.ErrnoException): never {
  // Other commands succeed if their reader ends early.
  if (error.code === 'EPIPE' || error.code === 'ERR_STREAM_DESTROYED')
    throw new CommandFailure('the pipe was closed before the end of the backup', exitCodes.failed, 'check the command that reads it');
  const remedy = remedies[error.code ?? ''];
  throw remedy === undefined ? error : Object.assign(error, { remedy });
}

function rejectMissingKeys({ missingKeys: [first, ...others] }: BackupContents, result: string): void {
  if (first === undefined) return;
  const keys = `${plain(first)}${others.length === 0 ? '' : ` and ${others.length} more`}`;
  throw new CommandFailure(
    `the backup lacks a DNSSEC key that the node needs to start: ${keys}; ${result}`,
    exitCodes.failed,
    'keep your earlier backups, and copy the key from one of them or from another overwatch to the data directory',
  );
}

/** The backup is still usable, because a node runs without them. */
function warnOfMissingChanges(io: Io, { missingChanges }: BackupContents): void {
  for (const path of missingChanges)
    reportIncomplete(
      io,
      `the backup lacks a part of the past: ${path} is missing or damaged; keep your earlier backups, and copy it from one of them`,
    );
}

function warnOfLostRevocations(io: Io, { at }: BackupContents): void {
  const lost = `if all overwatches are restored, revocations after ${moment(at)} are lost`;
  warn(io, `${lost}: revoke those API tokens and agents, block those subjects, and remove those token rules and peers again`);
}

function contentsText(file: string, { node, events, files, position, at, hash, missingChanges }: BackupContents): string {
  const amount = `${events.toLocaleString('en')} events and ${files.length.toLocaleString('en')} files of ${plain(node)}`;
  const lacking = missingChanges.length === 0 ? '' : `, ${style.bad('with gaps in the stored changes')}`;
  return `${plain(file)}, ${amount}${lacking}\nlast event: position ${position}, ${moment(at)}: ${hash}\n`;
}

function restoredText(file: string, folder: string, restored: Restored): string {
  const previous = restored.previousData === null ? '' : `previous data: ${plain(restored.previousData)}\n`;
  const next = restored.restarted ? 'the node has restarted with the backup' : `no node runs in ${plain(folder)}: start it now`;
  return `${style.good('restored')}: ${contentsText(file, restored)}${previous}${next}\nlater changes may be undone: compare the overwatches with "opengslb status --all"\n`;
}

/** The fields of the JSON output. */
function shown({ isOfMonitorNode: _onlyForWarnings, ...fields }: { readonly isOfMonitorNode?: boolean }): object {
  return fields;
}
