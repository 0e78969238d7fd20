/**
 * Computes CPU and memory usage from the texts of kernel files (proc(5), cgroups(7)). If control groups limit this process, usage is
 * relative to the limit, and the fullest group counts; otherwise to the whole machine. Pure: it reads no files.
 */
import { controlNumber, type GroupFolders, processorLimit, type ReadText } from '../../../platform/control-groups.ts';

/** Counters at one time; two of them give a percentage. */
export interface CpuReading {
  /** Monotonic time in milliseconds. */
  readonly atMs: number;
  /** Undefined: the kernel does not provide it. */
  readonly host: { readonly busy: number; readonly total: number } | undefined;
  /** Groups with a limit below the whole machine. */
  readonly groups: readonly { readonly folder: string; readonly usedUs: number; readonly processors: number }[];
}

/** Folders with the limits of each group, and with its usage, which version 1 may store elsewhere. */
export interface CpuFolders {
  readonly version: 1 | 2;
  readonly limits: readonly string[];
  readonly usages: readonly string[];
}

export function readCpu(read: ReadText, folders: CpuFolders | undefined, atMs: number): CpuReading {
  const stat = read('/proc/stat');
  const processors = [...(stat ?? '').matchAll(/^cpu\d+ /gm)].length;
  const groups = (folders?.limits ?? []).flatMap((folder, index) => {
    const usage = folders?.usages[index];
    const limit = folders && processorLimit(read, folders.version, folder);
    if (usage === undefined || limit === undefined || (processors > 0 && limit >= processors)) return [];
    const usedUs = folders?.version === 2 ? usedUsOfVersion2(read, usage) : usedUsOfVersion1(read, usage);
    return usedUs === undefined ? [] : [{ folder, usedUs, processors: limit }];
  });
  return { atMs, host: hostTicks(stat), groups };
}

/**
 *     between the two readings                        percent
 *     a limited group existed in both                 of its limit; the highest of several groups
 *     no group is limited                             of the machine
 *     no time passed, or a counter is missing         undefined
 */
export function cpuPercent(before: CpuReading, after: CpuReading): number | undefined {
  const elapsedUs = (after.atMs - before.atMs) * 1000;
  if (elapsedUs <= 0) return undefined;
  const shares = after.groups.flatMap(({ folder, usedUs, processors }) => {
    const earlier = before.groups.find((group) => group.folder === folder);
    // A lower counter belongs to another group of the same name.
    if (earlier === undefined || usedUs < earlier.usedUs) return [];
    return [(usedUs - earlier.usedUs) / (elapsedUs * processors)];
  });
  if (after.groups.length > 0) return shares.length === 0 ? undefined : percent(Math.max(...shares));
  if (before.host === undefined || after.host === undefined) return undefined;
  const total = after.host.total - before.host.total;
  return total <= 0 ? undefined : percent((after.host.busy - before.host.busy) / total);
}

/** Reclaimable page cache does not count as used. */
export function memoryPercent(read: ReadText, folders: GroupFolders | undefined): number | undefined {
  const meminfo = read('/proc/meminfo');
  const total = kibibytes(meminfo, 'MemTotal');
  const shares = (folders?.folders ?? []).flatMap((folder) => {
    const group = folders?.version === 2 ? memoryOfVersion2(read, folder) : memoryOfVersion1(read, folder);
    // Version 1 writes "unlimited" as a number of nineteen digits; limits above the memory of the machine do not apply.
    if (group === undefined || (total !== undefined && group.limit >= total)) return [];
    return [group.used / group.limit];
  });
  if (shares.length > 0) return percent(Math.max(...shares));
  const available = kibibytes(meminfo, 'MemAvailable');
  return total === undefined || available === undefined || total === 0 ? undefined : percent((total - available) / total);
}

function usedUsOfVersion2(read: ReadText, folder: string): number | undefined {
  return entryIn(read(`${folder}/cpu.stat`), 'usage_usec');
}

function usedUsOfVersion1(read: ReadText, folder: string): number | undefined {
  const nanoseconds = controlNumber(read(`${folder}/cpuacct.usage`));
  return nanoseconds === undefined ? undefined : nanoseconds / 1000;
}

/** The first eight columns, which include those of guests. Waiting for I/O counts as idle. */
function hostTicks(stat: string | undefined): CpuReading['host'] {
  const columns = /^cpu +(.*)$/m
    .exec(stat ?? '')?.[1]
    ?.split(' ')
    .slice(0, 8)
    .map(Number);
  if (columns === undefined || columns.length < 4 || columns.some(Number.isNaN)) return undefined;
  const total = columns.reduce((sum, column) => sum + column, 0);
  const [, , , idle = 0, waiting = 0] = columns;
  return { busy: total - idle - waiting, total };
}

interface GroupMemory {
  readonly used: number;
  readonly limit: number;
}

function memoryOfVersion2(read: ReadText, folder: string): GroupMemory | undefined {
  const limit = controlNumber(read(`${folder}/memory.max`));
  return groupMemory(limit, controlNumber(read(`${folder}/memory.current`)), entryIn(read(`${folder}/memory.stat`), 'inactive_file'));
}

function memoryOfVersion1(read: ReadText, folder: string): GroupMemory | undefined {
  const used = controlNumber(read(`${folder}/memory.usage_in_bytes`));
  const stat = read(`${folder}/memory.stat`);
  return groupMemory(controlNumber(read(`${folder}/memory.limit_in_bytes`)), used, entryIn(stat, 'total_inactive_file'));
}

function groupMemory(limit: number | undefined, used: number | undefined, reclaimable = 0): GroupMemory | undefined {
  return limit === undefined || limit === 0 || used === undefined ? undefined : { used: Math.max(0, used - reclaimable), limit };
}

function kibibytes(meminfo: string | undefined, name: string): number | undefined {
  const found = new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(meminfo ?? '')?.[1];
  return found === undefined ? undefined : Number(found) * 1024;
}

function entryIn(stat: string | undefined, name: string): number | undefined {
  const found = new RegExp(`^${name} (\\d+)$`, 'm').exec(stat ?? '')?.[1];
  return found === undefined ? undefined : Number(found);
}

/** Rounded to tenths. */
function percent(share: number): number {
  return Math.round(Math.min(Math.max(share, 0), 1) * 1000) / 10;
}
