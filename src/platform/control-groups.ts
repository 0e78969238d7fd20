/**
 * The control groups of this process (cgroups(7)), whose limits are below the machine in containers and services. Node and the C
 * library see only the processors of the machine.
 */

import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { tryOr } from '../base/try-or.ts';

/** Returns the text of a file; undefined: missing or unreadable. */
export type ReadText = (path: string) => string | undefined;

/** Reads a file; a missing one is normal, because the kernel or the group does not provide it. */
export function readControlFile(path: string): string | undefined {
  return tryOr(() => readFileSync(path, 'utf8'), undefined);
}

/** Processors that this process can use, at least one: those of the machine, or fewer if a group has a CPU quota. */
export function usableProcessors(read: ReadText = readControlFile, ofMachine: number = availableParallelism()): number {
  const groups = groupFolders('cpu', read('/proc/self/cgroup') ?? '', read('/proc/self/mountinfo') ?? '');
  const limits = (groups?.folders ?? []).map((folder) => processorLimit(read, groups?.version, folder) ?? ofMachine);
  return Math.max(1, Math.floor(Math.min(ofMachine, ...limits)));
}

/** CPU quota of a group in processors, such as 1.5. Undefined: no limit. */
export function processorLimit(read: ReadText, version: GroupFolders['version'] | undefined, folder: string): number | undefined {
  return version === 2 ? quotaOfVersion2(read, folder) : quotaOfVersion1(read, folder);
}

/** `cpu.max`: "150000 100000" is one and a half processors, "max 100000" all of them. */
function quotaOfVersion2(read: ReadText, folder: string): number | undefined {
  const [quota, period] = (read(`${folder}/cpu.max`) ?? '').trim().split(' ');
  return processorsOf(Number(quota), Number(period));
}

/** A quota of -1 is no limit. */
function quotaOfVersion1(read: ReadText, folder: string): number | undefined {
  return processorsOf(controlNumber(read(`${folder}/cpu.cfs_quota_us`)), controlNumber(read(`${folder}/cpu.cfs_period_us`)));
}

function processorsOf(quotaUs: number | undefined, periodUs: number | undefined): number | undefined {
  if (quotaUs === undefined || periodUs === undefined) return undefined;
  return quotaUs > 0 && periodUs > 0 ? quotaUs / periodUs : undefined;
}

/** Undefined: not a number, such as `max`. */
export function controlNumber(text: string | undefined): number | undefined {
  const trimmed = text?.trim() ?? '';
  return /^-?\d+$/.test(trimmed) ? Number(trimmed) : undefined;
}

export interface GroupFolders {
  readonly version: 1 | 2;
  /** From the group itself to its outermost visible parent. */
  readonly folders: readonly string[];
}

/** Controllers of version 1; version 2 has one tree for all of them. */
export type Controller = 'cpu' | 'cpuacct' | 'memory';

interface Mount {
  /** The group at the mount point. */
  readonly root: string;
  readonly point: string;
  readonly type: string;
  readonly options: readonly string[];
}

/**
 * Returns the group of this process and all its parents, each of which may have a limit. `groups` and `mountinfo` are the texts of
 * `/proc/self/cgroup` and `/proc/self/mountinfo`. Undefined: there is no such tree, or it is not mounted.
 *
 *     line of the controller        tree
 *     exists                        version 1, also if version 2 is mounted beside it without controllers
 *     missing, `0::` exists         version 2
 *     missing                       none
 */
export function groupFolders(controller: Controller, groups: string, mountinfo: string): GroupFolders | undefined {
  const lines = groups.split('\n').map((line) => /^\d+:([^:]*):(\/.*)$/.exec(line));
  const own = lines.find((line) => line?.[1]?.split(',').includes(controller));
  const unified = lines.find((line) => line?.[1] === '');
  const path = own?.[2] ?? unified?.[2];
  if (path === undefined) return undefined;
  const isMatching = ({ type, options }: Mount) =>
    own === undefined ? type === 'cgroup2' : type === 'cgroup' && options.includes(controller);
  const candidates = mountsIn(mountinfo).filter(isMatching);
  const mount = candidates.find(({ root }) => pathBelow(root, path) !== undefined) ?? candidates[0];
  if (mount === undefined) return undefined;
  // If the group is not below the mounted one, the mounted group is all that this process can see.
  return { version: own === undefined ? 2 : 1, folders: foldersUpTo(mount.point, pathBelow(mount.root, path) ?? '') };
}

function mountsIn(mountinfo: string): readonly Mount[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [before = '', after] = line.split(' - ');
    const [, , , root, point] = before.split(' ');
    const [type, , options] = (after ?? '').split(' ');
    if (root === undefined || point === undefined || type === undefined) return [];
    return [{ root: unescaped(root), point: unescaped(point), type, options: (options ?? '').split(',') }];
  });
}

/** The kernel writes spaces, tabs, newlines and backslashes in octal. */
function unescaped(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

/** The part of `path` below `root`, without leading and trailing slashes; undefined: not below it. */
function pathBelow(root: string, path: string): string | undefined {
  const outer = root.replace(/\/+$/, '');
  if (path !== outer && !path.startsWith(`${outer}/`)) return undefined;
  const rest = path.slice(outer.length).replace(/^\/+|\/+$/g, '');
  return rest.split('/').includes('..') ? undefined : rest;
}

function foldersUpTo(point: string, rest: string): readonly string[] {
  const steps = rest === '' ? [] : rest.split('/');
  return Array.from({ length: steps.length + 1 }, (_, index) => [point, ...steps.slice(0, steps.length - index)].join('/'));
}
