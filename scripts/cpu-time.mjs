/** Measures what a test file costs. The line that `cpuLine` returns is read by `test-results.mjs`. */
import { readFileSync } from 'node:fs';

const ticksPerSecond = 100;

/** The CPU time of this process. On Linux it includes all descendants that have ended and were awaited by their parents. */
export function cpuSeconds() {
  if (process.platform !== 'linux') return (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
  // These are utime, stime, cutime and cstime of proc_pid_stat(5). The name before them can contain spaces.
  const ticks = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ').slice(11, 15);
  return ticks.reduce((sum, each) => sum + Number(each), 0) / ticksPerSecond;
}

export const cpuLine = (name, seconds) => `# cpu ${name} ${seconds.toFixed(2)}\n`;
