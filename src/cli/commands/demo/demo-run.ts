/** What the demo commands share: their flags, the start of the program, interruption, and the summary as text or JSON. */

import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import type { DemoOptions } from '../../../demo/demo.ts';
import { systemClock } from '../../../platform/clock.ts';
import { machine } from '../../../platform/host/machine.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { type TimedLines, timedLines } from './demo-lines.ts';

/** The `opengslb` entry file: next to this one, in TypeScript or JavaScript like this one. */
export const thisProgram = fileURLToPath(new URL(`../../main${extname(import.meta.url)}`, import.meta.url));

interface DemoFlags {
  readonly json?: true;
  readonly keep?: true;
}

export interface DemoRun extends Omit<DemoOptions, 'report'>, DemoFlags, TimedLines {
  /** Adds the line break. With `--json`, it prints nothing. */
  readonly print: (text: string) => void;
}

/** Prints the progress and the summary, and returns the summary. Undefined: the demo ran until Ctrl-C, and has none. */
type Demo = (run: DemoRun) => Promise<{ readonly ok: boolean } | undefined>;

/** `keepHelp`: the description of `--keep`, if the demo has that flag. */
export function withDemo(command: Command, introduction: string, demo: Demo, keepHelp?: string): Command {
  command.option('--json', 'summary as JSON');
  if (keepHelp !== undefined) command.option('--keep', keepHelp);
  return command.action(async (flags: DemoFlags) => {
    if (flags.json && flags.keep)
      command.error('error: --json and --keep exclude each other: use only one of them', { exitCode: exitCodes.usage });
    const clock = systemClock(machine.time);
    const print = (text: string) => void (flags.json || process.stdout.write(`${text}\n`));
    print(introduction);
    const lines = timedLines(print, clock.now);
    const summary = await interruptibly((signal) => demo({ ...flags, ...lines, program: thisProgram, clock, signal, print }));
    if (summary === undefined) return;
    process.exitCode = summary.ok ? exitCodes.done : exitCodes.failed;
    if (flags.json) process.stdout.write(`${JSON.stringify(summary)}\n`);
  });
}

/** Ctrl-C, other signals and a closed pipe stop the demo in order. A second signal has no effect, because the shutdown time is bounded. */
async function interruptibly<T>(demo: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const abort = () => controller.abort();
  for (const name of signals) process.on(name, abort);
  process.stdout.on('error', abort);
  try {
    return await demo(controller.signal);
  } finally {
    for (const name of signals) process.off(name, abort);
    process.stdout.off('error', abort);
  }
}
