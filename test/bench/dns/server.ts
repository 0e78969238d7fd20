/** A measured server: its port and process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { encode } from 'dns-packet';
import { until } from '../../support/until.ts';
import { exchange } from './exchange.ts';

export interface BenchServer {
  readonly name: string;
  readonly port: number;
  readonly pid: number;
  end(): Promise<void>;
}

export const endChild = async (child: ChildProcess) => {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = once(child, 'exit');
  // A stopped process does not react to SIGTERM.
  child.kill('SIGCONT');
  child.kill('SIGTERM');
  const killTimer = setTimeout(() => child.kill('SIGKILL'), 3_000);
  await gone;
  clearTimeout(killTimer);
};

/** Starts a program that prints its port. */
export async function startPrinting(name: string, [file = '', ...args]: readonly string[]): Promise<BenchServer> {
  const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const early = once(child, 'exit').then(([code]) => Promise.reject(new Error(`${name} exited early with ${code}`)));
  const [port] = (await Promise.race([once(createInterface({ input: child.stdout }), 'line'), early])) as [string];
  early.catch(() => {});
  return { name, port: Number(port), pid: child.pid as number, end: () => endChild(child) };
}

/** Starts a program with a given port, and waits until it answers for this name. */
export async function startAnswering(
  name: string,
  [file = '', ...args]: readonly string[],
  port: number,
  asked: string,
): Promise<BenchServer> {
  const child = spawn(file, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      said = (said + text).slice(-2_000);
    });
  }
  try {
    await until(
      `${name} answers`,
      async () => {
        if (child.exitCode !== null || child.signalCode !== null) throw new Error(`${name} exited early: ${said.trim()}`);
        const reply = await exchange(port, encode({ type: 'query', id: 1, questions: [{ type: 'A', name: asked }] }), 200);
        return reply !== undefined && (reply.readUInt8(3) & 15) === 0;
      },
      { withinMs: 60_000 },
    );
  } catch (error) {
    await endChild(child);
    throw error;
  }
  return { name, port, pid: child.pid as number, end: () => endChild(child) };
}
