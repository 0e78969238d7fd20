/** The child processes of a demo: starts them in its temporary folder, waits until they are ready, and reports their failure. */

import { writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { shellLine } from '../base/shell-command.ts';
import { type Child, siblingFile, startChild } from './child.ts';
import { DemoError, throwIfInterrupted } from './demo-error.ts';
import type { Machine } from './machines.ts';

export const readyTimeoutMs = 60_000;
const readyPollMs = 50;

export const createFolder = (): Promise<string> => mkdtemp(join(tmpdir(), 'opengslb-demo-'));
export const removeFolder = (folder: string): Promise<void> => rm(folder, { recursive: true, force: true, maxRetries: 10 });

export interface DemoNode {
  readonly mode: 'overwatch' | 'agent';
  /** The name in errors. */
  readonly name: string;
  /** The name of its configuration file, and the content. */
  readonly file: string;
  readonly text: string;
  readonly within?: readonly string[];
}

export interface ProcessGroup {
  start(program: readonly string[], within?: readonly string[]): Child;
  /** Resolves when it listens. */
  startWebServer(server: Machine, ports: readonly number[]): Promise<Child>;
  /** Resolves when it has started. `program`: the absolute path of `opengslb`. */
  startNode(program: string, node: DemoNode, signal?: AbortSignal): Promise<Child>;
  /** Runs an `opengslb` command and returns its output. */
  run(program: string, args: readonly string[], within?: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

/** Starts child processes in the demo's folder and stops them together. */
export function createProcessGroup(folder: string): ProcessGroup {
  const running = new Set<Child>();
  // Temporary files of the children are in the demo's folder, so that they are removed with it.
  const environment = { ...process.env, TMPDIR: folder, TEMP: folder };
  const start: ProcessGroup['start'] = (program, within = []) => {
    const child = startChild(program, { folder, environment, within });
    running.add(child);
    void child.ended.then(() => running.delete(child));
    return child;
  };
  return {
    start,
    startWebServer: ({ name, address, within }, ports) =>
      listening(name, start([siblingFile('web-server'), name, address, ...ports.map(String)], within)),
    async startNode(program, { mode, name, file, text, within }, signal) {
      // Synchronous: a group that is stopped meanwhile would miss the child.
      writeFileSync(join(folder, file), text, { mode: 0o600 });
      const child = start([program, mode, '--config', join(folder, file)], within);
      await untilReady(name, child, signal, async () => child.output().includes(mode === 'agent' ? '"agent started"' : '"serving"'));
      return child;
    },
    async run(program, args, within) {
      const child = start([program, ...args], within);
      if ((await child.ended).code !== 0) throw childFailed(shellLine(['opengslb', ...args]), child);
      return child.output();
    },
    async stop() {
      await Promise.all([...running].map((child) => child.stop()));
    },
  };
}

/** Waits for a server of the demo, which sends a message when it listens. */
export async function listening(name: string, child: Child): Promise<Child> {
  if ((await child.firstMessage) === undefined) throw childFailed(name, child);
  return child;
}

/** Rejects if the child ends first, or after a timeout. */
export async function untilReady(
  name: string,
  child: Child,
  signal: AbortSignal | undefined,
  isReady: () => Promise<boolean>,
): Promise<void> {
  const until = performance.now() + readyTimeoutMs;
  while (!(await isReady())) {
    if (signal !== undefined) throwIfInterrupted(signal);
    if (child.end !== undefined || performance.now() > until) throw childFailed(name, child);
    await sleep(readyPollMs);
  }
}

/** Rejects unless the child stops in order. */
export async function stopInOrder(name: string, child: Child): Promise<void> {
  if ((await child.stop()).code !== 0) throw childFailed(name, child);
}

export function childFailed(name: string, child: Child): DemoError {
  const reason =
    child.end === undefined
      ? `was not ready within ${readyTimeoutMs / 1000} s`
      : `ended with ${child.end.signal ?? `code ${child.end.code}`}`;
  const output = `${child.errorOutput()}${child.output().split('\n').slice(-5).join('\n')}`.trim();
  return new DemoError(
    'child-failed',
    `${name} ${reason}`,
    output === '' ? 'the process printed nothing' : `output of the process:\n${output}`,
  );
}
