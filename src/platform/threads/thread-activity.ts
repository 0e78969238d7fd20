/**
 * Distinguishes a thread that hangs from one that the machine does not run. Of a second without a heartbeat, this much counts:
 *
 *     the thread                                        counts
 *     sleeps, as on a lock or in a system call          all
 *     runs, or waits for a processor                    its CPU time, and at least a tenth
 *     waits for a disk or swap                          its CPU time: it cannot be ended, and another would wait too
 *     is unknown, as on other systems than Linux        all
 */
import { readFileSync } from 'node:fs';

export interface ThreadActivity {
  /** As in proc_pid_stat(5). */
  readonly state: string;
  readonly cpuMs: number;
}

/** The kernel reports CPU time in hundredths of a second. */
const msPerClockTick = 10;

export function readThreadActivity(kernelId: number): ThreadActivity | undefined {
  try {
    const text = readFileSync(`/proc/self/task/${kernelId}/stat`, 'latin1');
    const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
    return { state: fields[0] ?? '', cpuMs: (Number(fields[11]) + Number(fields[12])) * msPerClockTick };
  } catch {
    return undefined;
  }
}

/** How much of an interval without a heartbeat counts. `before` and `after`: at its ends. */
export function countedMs(intervalMs: number, before: ThreadActivity | undefined, after: ThreadActivity | undefined): number {
  if (after?.state !== 'R' && after?.state !== 'D') return intervalMs;
  const cpuMs = after.cpuMs - (before ?? after).cpuMs;
  return Math.min(intervalMs, Math.max(after.state === 'D' ? 0 : intervalMs / 10, cpuMs));
}
