/** Runs a Node program to its end, and measures it as a user on a terminal would. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';

export interface MeasuredProcess {
  readonly ms: number;
  /** Until the first result or progress line. */
  readonly firstOutputMs: number;
  /** Peak resident memory. */
  readonly memoryMiB: number;
  readonly output: string;
}

/** Progress appears only on a terminal. `resourceUsage` would include the memory of the parent process. */
const preload = `
  import { readFileSync, writeSync } from 'node:fs';
  import { isMainThread } from 'node:worker_threads';
  process.stderr.isTTY = true;
  if (isMainThread) process.on('exit', () => writeSync(2, readFileSync('/proc/self/status')));`;

/** `parameters`: those of `node`. Rejects if the program fails. Linux only. */
export async function measureProcess(parameters: readonly string[]): Promise<MeasuredProcess> {
  const began = performance.now();
  const child = spawn(process.execPath, ['--import', `data:text/javascript,${encodeURIComponent(preload)}`, ...parameters]);
  const texts = { stdout: '', stderr: '' };
  let firstOutputMs = 0;
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8').on('data', (text: string) => {
      firstOutputMs ||= performance.now() - began;
      texts[name] += text;
    });
  }
  const [code] = await once(child, 'close');
  assert.equal(code, 0, texts.stderr);
  const memoryMiB = Number(/VmHWM:\s*(\d+) kB/.exec(texts.stderr)?.[1]) / 1024;
  return { ms: performance.now() - began, firstOutputMs, memoryMiB, output: texts.stdout };
}
