/** Monitor nodes in their own processes, from the built program. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';
import { until } from '../support/until.ts';
import { program } from './overwatch-process.ts';

export interface MonitorProcess {
  readonly child: ChildProcess;
  /** The log output. */
  readonly lines: readonly Readonly<Record<string, unknown>>[];
  /** Its messages. */
  readonly messages: readonly string[];
}

/** Runs until the test ends. `environment` is all that it gets. */
export function startMonitorProcess(
  context: TestContext,
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): MonitorProcess {
  return followProcess(context, process.execPath, [program, 'monitor', ...args], environment);
}

/** Runs another command that ends as a monitor node. */
export function followProcess(
  context: TestContext,
  file: string,
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
): MonitorProcess {
  const child = spawn(file, args, { env: { PATH: process.env.PATH, ...environment }, stdio: ['ignore', 'pipe', 'inherit'] });
  const lines: Record<string, unknown>[] = [];
  const messages: string[] = [];
  let rest = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    const texts = (rest + text).split('\n');
    rest = texts.pop() ?? '';
    lines.push(...texts.map((line) => JSON.parse(line)));
    messages.push(...lines.slice(messages.length).map(({ msg }) => String(msg)));
  });
  context.after(() => child.kill('SIGKILL'));
  return { child, lines, messages };
}

/** Returns the exit code. */
export async function stop({ child }: MonitorProcess, signal: NodeJS.Signals): Promise<number | null> {
  const exit = once(child, 'exit');
  child.kill(signal);
  await exit;
  return child.exitCode;
}

/** Waits until it has logged this message. */
export const saying = ({ messages }: MonitorProcess, text: string) => until(text, () => messages.includes(text));
