/** Shared parts of the demo commands: program start, output and interruption. */
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { DemoServer } from '../../../demo/servers.ts';
import { canRedraw, type DemoScreen, liveScreen, plainScreen } from './demo-screen.ts';

/** The `opengslb` entry file: next to this one, in TypeScript or JavaScript like this one. */
export const thisProgram = fileURLToPath(new URL(`../../main${extname(import.meta.url)}`, import.meta.url));

/**
 * Ctrl-C, other signals and a closed pipe stop the demo in order. A second signal has no effect, because the shutdown time is
 * bounded. Closes the screen at the end.
 */
export async function interruptibly<T>(screen: Pick<DemoScreen, 'close'>, demo: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
  const abort = () => controller.abort();
  for (const name of signals) process.on(name, abort);
  process.stdout.on('error', abort);
  try {
    return await demo(controller.signal);
  } finally {
    screen.close();
    for (const name of signals) process.off(name, abort);
    process.stdout.off('error', abort);
  }
}

export const noScreen: DemoScreen<unknown> = { show: () => {}, note: () => {}, close: () => {} };

export function chooseScreen(now: () => number, demoServers: readonly DemoServer[]): DemoScreen {
  const { stdout } = process;
  return canRedraw(stdout) ? liveScreen(stdout, now, demoServers) : plainScreen((line) => stdout.write(`${line}\n`), now, demoServers);
}
