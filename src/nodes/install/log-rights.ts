/**
 * Finds the least right with which the unit of an agent reads its access logs, also after a rotation. No file of the user is changed.
 *
 *     the log, its folders, and the file that logrotate creates   the drop-in has
 *     are open to all users                                       nothing
 *     are open to their groups, as with Debian's nginx            `SupplementaryGroups=`
 *     are open only to one user other than root, as with Caddy    `User=`, without access to the home of that user
 *     any other                                                   the capability to read all files, without the usual places of keys
 */

import { dirname, join } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import type { Files } from '../../platform/host/files.ts';

export interface LogRights {
  /** Lines of the section `[Service]`. Empty: the unit needs no further right. */
  readonly settings: readonly string[];
  /** The same in words. */
  readonly text: string;
}

/** A file or folder that not all users can open. A name is undefined if the id has none: systemd needs names. */
interface Obstacle {
  readonly owner: string | undefined;
  readonly group: string | undefined;
  readonly isOpenToGroup: boolean;
}

const placesOfKeys = [
  '/etc/shadow',
  '/etc/ssh',
  '/etc/ssl/private',
  '/etc/pki/tls/private',
  '/etc/letsencrypt',
  '/var/lib/private/opengslb',
];

function textOf(files: Files, path: string): string {
  return tryOr(() => files.readFileSync(path, 'utf8'), '');
}

/** The fields of the first account of /etc/passwd or /etc/group that has this name or id. */
function accountOf(files: Files, table: 'passwd' | 'group', key: string | number): readonly string[] | undefined {
  const accounts = textOf(files, `/etc/${table}`).split('\n');
  return accounts.map((line) => line.split(':')).find(([name, , id]) => name === key || id === String(key));
}

function obstaclesOf(files: Files, log: string, isBound: boolean): readonly Obstacle[] {
  const paths = [log, dirname(log)];
  // The folders above a bind mount are those of the unit.
  for (let path = dirname(log); !isBound && path !== dirname(path); path = dirname(path)) paths.push(dirname(path));
  return paths.flatMap((path) => {
    const [{ mode, uid, gid }, needed] = [files.statSync(path), path === log ? 0o4 : 0o1];
    const [owner, group] = [accountOf(files, 'passwd', uid)?.[0], accountOf(files, 'group', gid)?.[0]];
    return (mode & needed) === 0 ? { owner, group, isOpenToGroup: (mode & (needed << 3)) !== 0 } : [];
  });
}

/** The first log of nginx on RHEL is open to all, but logrotate creates its successors with `create 0640 nginx root`. */
function obstaclesAfterRotation(files: Files, log: string): readonly Obstacle[] {
  const folder = '/etc/logrotate.d';
  const rules = (files.existsSync(folder) ? files.readdirSync(folder) : []).flatMap((name) =>
    textOf(files, join(folder, name)).split(/^\s*}/m),
  );
  const rule = rules.find((text) => text.includes(log) || text.includes(`${dirname(log)}/*`));
  const [, mode = '777', owner, group] = /^\s*create +([0-7]+) +(\S+) +(\S+)/m.exec(rule ?? '') ?? [];
  const bits = Number.parseInt(mode, 8);
  return (bits & 0o4) === 0 ? [{ owner, group, isOpenToGroup: (bits & 0o40) !== 0 }] : [];
}

const quoted = (path: string): string => JSON.stringify(`-${path.replaceAll('%', '%%')}`);

/** `hiddenFolders`: those that a unit cannot see. */
export function logRightsOf(files: Files, paths: readonly string[], hiddenFolders: readonly string[]): LogRights {
  const logs = paths.map((path) => files.realpathSync(path));
  const isHidden = (log: string) => hiddenFolders.some((folder) => log.startsWith(`${folder}/`));
  const obstacles = logs.flatMap((log) => [...obstaclesOf(files, log, isHidden(log)), ...obstaclesAfterRotation(files, log)]);
  const bound = [...new Set([...paths, ...logs].filter(isHidden).map((log) => dirname(log)))];
  const rights = [
    ...rightsFor(files, obstacles, logs),
    ...bound.map((folder) => ({ settings: ['ProtectHome=tmpfs', `BindReadOnlyPaths=${quoted(folder)}`], text: `a view of ${folder}` })),
  ];
  return { settings: [...new Set(rights.flatMap(({ settings }) => settings))], text: rights.map(({ text }) => text).join(', and ') };
}

function rightsFor(files: Files, obstacles: readonly Obstacle[], logs: readonly string[]): readonly LogRights[] {
  const hiding = (places: readonly string[]) =>
    places.filter((place) => !logs.some((log) => log.startsWith(place))).map((place) => `InaccessiblePaths=${quoted(place)}`);
  const isForGroup = ({ group, isOpenToGroup }: Obstacle) => isOpenToGroup && group !== undefined;
  const owners = [...new Set(obstacles.filter((each) => !isForGroup(each)).map(({ owner }) => owner))];
  const [user] = owners;
  if (owners.length > 1 || (owners.length === 1 && (user === undefined || user === 'root'))) {
    const settings = ['CapabilityBoundingSet=CAP_DAC_READ_SEARCH', 'AmbientCapabilities=CAP_DAC_READ_SEARCH', ...hiding(placesOfKeys)];
    return [{ settings, text: 'the right to read all files, because no group or ordinary user can read the log' }];
  }
  const groups = new Set(obstacles.flatMap(({ owner, group }) => (user !== undefined && owner === user ? [] : (group ?? []))));
  const ofGroups = Array.from(groups, (group) => ({ settings: [`SupplementaryGroups=${group}`], text: `the group ${group}` }));
  if (user === undefined) return ofGroups;
  // The end of a unit with `RemoveIPC=`, which a dynamic user implies, would delete the shared memory of the web server.
  const settings = ['DynamicUser=no', 'RemoveIPC=no', `User=${user}`, ...hiding(accountOf(files, 'passwd', user)?.slice(5, 6) ?? [])];
  return [{ settings, text: `the user ${user}` }, ...ofGroups];
}
