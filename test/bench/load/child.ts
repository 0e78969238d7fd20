/** Processes of a benchmark: programs of this folder, and the cost of any process as measured by the kernel. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export interface Child {
  readonly pid: number;
  /** The number that the program counts. */
  count(): Promise<number>;
  end(): Promise<void>;
}

/** Starts a program of this folder, and waits until it is ready. */
export async function startChild(program: string, args: readonly number[]): Promise<Child> {
  const child: ChildProcess = fork(fileURLToPath(new URL(program, import.meta.url)), args.map(String));
  await once(child, 'message');
  return {
    pid: child.pid as number,
    async count() {
      child.send('count');
      const [count] = (await once(child, 'message')) as [number];
      return count;
    },
    async end() {
      child.disconnect();
      await once(child, 'exit');
    },
  };
}

export interface Cost {
  /** CPU time of the process since its start, in user and kernel mode. */
  readonly cpuMs: number;
  readonly rssMiB: number;
  readonly peakMiB: number;
}

/** Linux counts CPU in hundredths of a second. */
const tickMs = 10;

export function costOf(pid: number): Cost {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  // The second field is the program name in parentheses, which can contain any characters.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const mebibytes = (field: RegExp) => Number(field.exec(status)?.[1]) / 1024;
  return {
    cpuMs: (Number(fields[11]) + Number(fields[12])) * tickMs,
    rssMiB: mebibytes(/^VmRSS:\s+(\d+)/m),
    peakMiB: mebibytes(/^VmHWM:\s+(\d+)/m),
  };
}
