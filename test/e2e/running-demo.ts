/** Runs the built demo for tests as a user does, and finds what it leaves behind. */

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { until } from '../support/until.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
export const program = join(root, 'dist', 'cli', 'main.js');
/** The latency demo may take two minutes after its start. */
const limitMs = 180_000;

before(async () => {
  await promisify(execFile)(process.execPath, [join(root, 'scripts', 'ready.mjs'), '--build'], { cwd: root });
});

export const startDemo = (...words: readonly string[]) => startNode(program, 'demo', ...words);

/** One run of a demo with its own temporary folder, which also identifies its processes. */
export function startNode(...words: readonly string[]) {
  const temporary = mkdtempSync(join(tmpdir(), 'opengslb-e2e-'));
  const { NODE_TEST_CONTEXT: _, ...environment } = process.env;
  const child = spawn(process.execPath, words, {
    cwd: root,
    env: { ...environment, TMPDIR: temporary },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: limitMs,
    killSignal: 'SIGKILL',
  });
  started.push(temporary);
  let output = '';
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (piece: string) => (errors += piece));
  child.stdout.setEncoding('utf8').on('data', (piece: string) => {
    output += piece;
    child.emit('printed');
  });
  const ended = once(child, 'close') as Promise<[number | null, NodeJS.Signals | null]>;
  return {
    child,
    temporary,
    ended,
    output: () => output,
    errors: () => errors,
    async until(pattern: RegExp): Promise<RegExpExecArray> {
      for (;;) {
        const found = pattern.exec(output);
        if (found !== null) return found;
        const how = await Promise.race([once(child, 'printed'), ended.then(() => 'ended')]);
        if (how === 'ended') assert.match(output, pattern, errors);
      }
    },
  };
}

const started: string[] = [];
after(() => {
  for (const folder of started) rmSync(folder, { recursive: true, force: true });
});

/** The command lines of all processes whose temporary files are in this folder. Linux only. */
export function processesOf(temporary: string): Map<number, string> {
  const found = new Map<number, string>();
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (!readFileSync(`/proc/${pid}/environ`, 'utf8').includes(`TMPDIR=${temporary}`)) continue;
      readlinkSync(`/proc/${pid}/exe`); // Fails for a zombie process.
      found.set(Number(pid), readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' '));
    } catch {
      // The process ended or belongs to another user.
    }
  }
  return found;
}

export async function untilNoneIsLeft(temporary: string): Promise<void> {
  const left = () => [...processesOf(temporary).values()];
  await until('no process is left', () => left().length === 0, { withinMs: 10_000, instead: left });
}

export function assertNothingLeft(temporary: string): void {
  assert.deepEqual([...processesOf(temporary).values()], []);
  assert.deepEqual(readdirSync(temporary), []);
}

export const linuxOnly = { skip: process.platform !== 'linux' && 'processes are found through /proc' };
