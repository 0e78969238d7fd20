/**
 * Enables and starts the unit of a node. A copy in /etc would hide the upgrades of a package, so one is written only if there is no unit.
 *
 *     unit of that name   systemd finds this program and this Node   a unit can access them   unit
 *     exists              any                                        any                      is used
 *     none                any                                        no                       an error
 *     none                yes                                        yes                      that of `config/systemd`
 *     none                no                                         yes                      the same with their paths
 */

import { dirname, join } from 'node:path';
import { ProgramError } from '../../base/program-error.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Host } from '../../platform/host/host.ts';
import { fillSynced, makeSyncedFolder, renameSynced } from '../../platform/synced-files.ts';

type Mode = 'overwatch' | 'agent';

export interface Systemd {
  /** Where systemd looks for units, in its order. New ones are written to the first. */
  readonly unitFolders: readonly [string, ...string[]];
  /** Where it looks for a program without a path. */
  readonly programFolders: readonly string[];
  /** What `ProtectHome=` and `PrivateTmp=` hide from a unit. */
  readonly hiddenFolders: readonly string[];
  /** Node, and the script that it runs. */
  readonly command: readonly string[];
  /** The text of a unit or a drop-in in `config/systemd`. */
  readonly packagedUnit: (unit: string) => string;
  /** Resolves to the reason if it fails. */
  readonly systemctl: (args: readonly string[]) => Promise<string | undefined>;
}

/** The test of sd_booted(3), and the right to install a unit. */
export const canUseSystemd = (host: Host): boolean => host.files.existsSync('/run/systemd/system') && host.system.userId() === 0;

const unitOf = (mode: Mode): string => `opengslb-${mode}.service`;

const firstIn = (files: Files, folders: readonly string[], name: string): string | undefined =>
  folders.map((folder) => join(folder, name)).find((path) => files.existsSync(path));

/** Whether the agent's unit names the folder of the overwatch. */
export function agentSharesFolder(files: Files, { unitFolders }: Systemd): boolean {
  const path = firstIn(files, unitFolders, unitOf('agent'));
  return path !== undefined && /^StateDirectory=opengslb$/m.test(files.readFileSync(path, 'utf8'));
}

/** The text of the unit to write; undefined if there is one. Throws if no unit could start this program. */
export function newUnit(files: Files, mode: Mode, systemd: Systemd): string | undefined {
  if (firstIn(files, systemd.unitFolders, unitOf(mode)) !== undefined) return undefined;
  const command = systemd.command.map((path) => files.realpathSync(path));
  for (const path of command) checkAccess(files, path, systemd.hiddenFolders);
  const text = systemd.packagedUnit(unitOf(mode));
  const found = ['node', 'opengslb'].map((name) => firstIn(files, systemd.programFolders, name));
  if (found.every((path, index) => path !== undefined && files.realpathSync(path) === command[index])) return text;
  const words = command.map((path) => JSON.stringify(path.replaceAll('%', '%%'))).join(' ');
  return text.replace(/^(ExecStart(?:Pre)?=\+?)opengslb/gm, (_, setting: string) => setting + words);
}

function checkAccess(files: Files, file: string, hiddenFolders: readonly string[]): void {
  for (let path = file; path !== dirname(path); path = dirname(path)) {
    const neededMode = path === file ? 0o004 : 0o001;
    const isHidden = hiddenFolders.includes(path);
    if (!isHidden && (files.statSync(path).mode & neededMode) !== 0) continue;
    throw new ProgramError(
      `a systemd unit cannot start ${file}: ${isHidden ? `units cannot access ${path}` : `only some users can access ${path}`}`,
      'install the deb or the tar file, or Node and opengslb for all users below /usr or /opt; or add --foreground or --no-start',
    );
  }
}

/** A power loss must not leave an empty file: systemd treats such a unit as masked. */
function writeWhole(files: Files, path: string, text: string): void {
  files.writeFileSync(`${path}.new`, '');
  fillSynced(files, `${path}.new`, text, 0o644);
  renameSynced(files, `${path}.new`, path);
}

function writeDropIn(files: Files, { unitFolders }: Systemd, mode: Mode, name: string, text: string): string {
  const path = join(unitFolders[0], `${unitOf(mode)}.d`, name);
  makeSyncedFolder(files, dirname(path), 0o755);
  writeWhole(files, path, text);
  return path;
}

/** Gives the unit of the agent these settings, and returns the path of the drop-in. */
export function writeLogRights(files: Files, systemd: Systemd, settings: readonly string[]): string {
  const lines = ['# "opengslb join" has written these rights, for agent.access_logs.', '[Service]', ...settings, ''];
  return writeDropIn(files, systemd, 'agent', 'access-logs.conf', lines.join('\n'));
}

/** The number sorts it before the drop-ins of `systemctl edit` and `systemctl set-property`, so those override it. */
const shareHost = '10-share-host.conf';

/** Whether the unit or a drop-in has a setting that `shareHost` would replace, or that systemd would then ignore. */
function hasOwnResources(files: Files, { unitFolders }: Systemd, unit: string): boolean {
  const folders = unitFolders.map((folder) => join(folder, `${unit}.d`)).filter((folder) => files.existsSync(folder));
  const dropIns = folders.flatMap((folder) => files.readdirSync(folder).map((name) => join(folder, name)));
  const setting = /^\s*(?:CPUShares|StartupCPUShares|CPUWeight|MemoryLimit|MemoryMin|Slice)\s*=/m;
  return [firstIn(files, unitFolders, unit), ...dropIns.filter((path) => path.endsWith('.conf'))].some(
    (path) => path !== undefined && files.existsSync(path) && setting.test(files.readFileSync(path, 'utf8')),
  );
}

/** With control groups of version 1, a weight moves services into CPU groups, where the kernel may refuse them real-time scheduling. */
const fitToCgroups = (files: Files, text: string): string =>
  files.existsSync('/sys/fs/cgroup/cgroup.controllers') ? text : text.replace(/^(?:#.*\n)?CPUWeight=.*\n/m, '');

/** Returns the name of the unit, when the node is ready. */
export async function startUnit(files: Files, mode: Mode, systemd: Systemd): Promise<string> {
  const unit = unitOf(mode);
  const text = newUnit(files, mode, systemd);
  if (text !== undefined) writeWhole(files, join(systemd.unitFolders[0], unit), text);
  if (mode === 'overwatch' && !hasOwnResources(files, systemd, unit))
    writeDropIn(files, systemd, mode, shareHost, fitToCgroups(files, systemd.packagedUnit(shareHost)));
  for (const args of [['daemon-reload'], ['enable', '--now', unit]]) {
    const problem = await systemd.systemctl(args);
    if (problem === undefined) continue;
    const remedy = `the configuration is written. See "${shellCommand`journalctl --unit ${unit}`}", then run "${shellCommand`systemctl enable --now ${unit}`}"`;
    throw new ProgramError(`systemctl ${args.join(' ')} failed: ${problem}`, remedy);
  }
  return unit;
}
