/**
 * Predictive signals of the host: CPU, memory, and backend failures per minute. They are measured at an interval; a signal becomes
 * bad at its threshold. Signals that the host does not provide are omitted.
 */

import { cpus, freemem, totalmem } from 'node:os';
import { join } from 'node:path';
import { tryOr } from '../../../base/try-or.ts';
import type { Claims, Signals as SignalsMessage } from '../../../cluster/identity/agent-messages.ts';
import { type Clock, every } from '../../../platform/clock.ts';
import { groupFolders, type ReadText } from '../../../platform/control-groups.ts';
import type { Host } from '../../../platform/host/host.ts';
import { type CpuFolders, type CpuReading, cpuPercent, memoryPercent, readCpu } from './machine-load.ts';

export interface Signals {
  /** CPU usage in percent since the previous measurement. */
  readonly cpu?: number;
  /** Memory usage in percent. */
  readonly memory?: number;
  /** Changes of backends from healthy to unhealthy, per minute. */
  readonly errorRate: number;
}

/** Each call measures; CPU usage needs two calls. */
export type ReadLoad = () => Omit<Signals, 'errorRate'>;

/** `root`: the folder below which files are read. */
export function loadReader(host: Host, root = '/'): ReadLoad {
  // A missing file is normal, because the kernel or the group does not provide it.
  const fileText: ReadText = (path) => tryOr(() => host.files.readFileSync(join(root, path), 'utf8'), undefined);
  const read = process.platform === 'linux' ? fileText : systemText;
  let before: CpuReading | undefined;
  return () => {
    // Read each time: a process can be moved to another group.
    const groups = read('/proc/self/cgroup') ?? '';
    const mounts = read('/proc/self/mountinfo') ?? '';
    const reading = readCpu(read, cpuFolders(groups, mounts), host.time.monotonic());
    const cpu = before === undefined ? undefined : cpuPercent(before, reading);
    before = reading;
    const memory = memoryPercent(read, groupFolders('memory', groups, mounts));
    return { ...(cpu !== undefined && { cpu }), ...(memory !== undefined && { memory }) };
  };
}

/** The counters of the machine in the format of Linux, for systems without such files. */
export function systemText(path: string): string | undefined {
  if (path === '/proc/meminfo') return `MemTotal: ${totalmem() / 1024} kB\nMemAvailable: ${freemem() / 1024} kB\n`;
  if (path !== '/proc/stat') return undefined;
  const sum = (kind: 'user' | 'nice' | 'sys' | 'idle' | 'irq') => cpus().reduce((total, { times }) => total + times[kind], 0);
  return `cpu ${sum('user')} ${sum('nice')} ${sum('sys')} ${sum('idle')} 0 ${sum('irq')}\n`;
}

/** Version 1 limits by `cpu` and counts by `cpuacct`; if these are different groups, the usage cannot be compared with the limit. */
function cpuFolders(groups: string, mounts: string): CpuFolders | undefined {
  const limits = groupFolders('cpu', groups, mounts);
  if (limits === undefined || limits.version === 2) return limits && { version: 2, limits: limits.folders, usages: limits.folders };
  const usages = groupFolders('cpuacct', groups, mounts);
  if (usages?.version !== 1 || usages.folders.length !== limits.folders.length) return undefined;
  return { version: 1, limits: limits.folders, usages: usages.folders };
}

export interface SignalsOptions {
  readonly clock: Clock;
  readonly intervalMs: number;
  readonly readLoad: ReadLoad;
  readonly failuresPerMinute: (at: number) => number;
  readonly measured: (signals: Signals) => void;
}

/** Measures immediately and then at each interval. Returns a function that stops it. */
export function watchSignals({ clock, intervalMs, readLoad, failuresPerMinute, measured }: SignalsOptions): () => void {
  const measure = () => measured({ ...readLoad(), errorRate: failuresPerMinute(clock.now()) });
  measure();
  return every(clock, intervalMs, measure);
}

/** Converts signals to the fields of a message. */
export function signalsMessageOf({ cpu, memory, errorRate }: Signals): SignalsMessage {
  return { cpu: cpu ?? null, memory: memory ?? null, errorRate };
}

export type SignalPolicy = NonNullable<Claims['predictive']>;
export type SignalName = keyof SignalPolicy;

const signalNames = ['cpu', 'memory', 'errorRate'] as const satisfies readonly SignalName[];

/**
 * Returns the signals that are bad now. `before`: those that were bad at the previous measurement.
 *
 *     before    value                         now
 *     good      at or above `threshold`       bad
 *     bad       at or below `leave`           good
 *     any       not measurable                good
 *     any       anything else                 as before
 */
export function badSignals(policy: SignalPolicy, signals: SignalsMessage, before: ReadonlySet<SignalName>): ReadonlySet<SignalName> {
  return new Set(
    signalNames.filter((name) => {
      const value = signals[name];
      if (value === null) return false;
      return before.has(name) ? value > policy[name].leave : value >= policy[name].threshold;
    }),
  );
}

export interface ErrorRate {
  failed(at: number): void;
  perMinute(at: number): number;
}

const slotCount = 60;

/**
 * Counts backend failures per minute in a sliding window of sixty slots, so memory use is constant. A new window counts as a full
 * one, so that the first failure does not appear as a high rate.
 */
export function createErrorRate(windowMs: number): ErrorRate {
  const slotMs = windowMs / slotCount;
  const counts = new Array<number>(slotCount).fill(0);
  /** Number of the latest slot. */
  let latest = 0;

  /** Clears the slots that have left the window. */
  const advanceTo = (at: number) => {
    const slot = Math.floor(at / slotMs);
    for (let expired = Math.min(slot - latest, slotCount); expired > 0; expired--) counts[(slot - expired + 1) % slotCount] = 0;
    latest = Math.max(latest, slot);
  };

  return {
    failed(at) {
      advanceTo(at);
      const index = latest % slotCount;
      counts[index] = (counts[index] ?? 0) + 1;
    },
    perMinute(at) {
      advanceTo(at);
      const failures = counts.reduce((sum, count) => sum + count, 0);
      return Math.round((failures * 600_000) / windowMs) / 10;
    },
  };
}
