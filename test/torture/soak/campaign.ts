/** Runs a soak in a process of its own, because it loads edited sources and measures the whole heap. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Edit } from './collections.ts';

export interface Soak {
  readonly seed: number;
  /** Simulated time in which the collections must fill. */
  readonly fillingMinutes: number;
  /** All simulated time. */
  readonly minutes: number;
  /** Further edits, to see that a soak finds them. */
  readonly faults?: readonly Edit[];
}

/** Otherwise V8 creates and drops the data of functions for hours, which hides small growth. V8 has a second optimizer. */
const steadyHeap = ['--expose-gc', '--no-opt', '--no-maglev', '--no-flush-bytecode', '--no-lazy-feedback-allocation'];

export async function playSoak(soak: Soak, onStep: (sentence: string) => void): Promise<object> {
  const main = fileURLToPath(new URL('main.ts', import.meta.url));
  const child = spawn(process.execPath, [...steadyHeap, main, JSON.stringify(soak)], { stdio: 'pipe' });
  let figures = '';
  createInterface(child.stdout).on('line', (line) => (line.startsWith('{') ? (figures = line) : onStep(line)));
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
  assert.equal(code, 0, errors);
  return JSON.parse(figures);
}
