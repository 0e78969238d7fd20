/**
 * Ends starts of real nodes at random moments, by one or two signals. A node may end with its exit code or by a signal that was sent to it,
 * but by no other, and must end. The seed repeats the choices, not the timing.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { collectOutput, program, runProgram } from '../e2e/overwatch-process.ts';
import { type Mode, prepareNode } from '../e2e/threaded-nodes.ts';
import { type Draws, drawsFrom } from './chance.ts';

interface Scenario {
  readonly mode: Mode;
  /** Another program has this port, so the start fails. */
  readonly taken?: 'dns' | 'api' | 'gossip' | 'metrics';
  /** The start is that of a running node with a backup. */
  readonly isRestore?: boolean;
}

/** Played in turn. Most threads are those of an overwatch. */
const scenarios: readonly Scenario[] = [
  { mode: 'overwatch' },
  { mode: 'overwatch', taken: 'api' },
  { mode: 'agent' },
  { mode: 'overwatch', isRestore: true },
  { mode: 'monitor' },
  { mode: 'overwatch', taken: 'dns' },
  { mode: 'overwatch' },
  { mode: 'agent', taken: 'metrics' },
  { mode: 'overwatch', taken: 'gossip' },
  { mode: 'overwatch' },
];
const endWithinMs = 60_000;

/** `startMs`: how long a whole start took. */
type Prepared = Awaited<ReturnType<typeof prepareNode>> & { readonly startMs: number };

const backupOf = ({ folder }: Prepared) => join(folder, 'backup.tar.gz');

async function prepare(mode: Mode): Promise<Prepared> {
  const node = await prepareNode(mode, { dnsWorkers: 3 });
  const begun = performance.now();
  const running = node.start();
  try {
    await running.started();
    return { ...node, startMs: performance.now() - begun };
  } finally {
    running.child.kill('SIGTERM');
    await running.ended;
  }
}

/** Returns how the node ended. */
async function endStart(node: Prepared, { taken, isRestore }: Scenario, draws: Draws): Promise<string> {
  const signals = Array.from({ length: draws.happens(0.25) ? 2 : 1 }, () => draws.pick(['SIGTERM', 'SIGINT'] as const));
  // A start that fails gets the time to fail by itself. A restore loads no program.
  const spanMs = node.startMs * (taken === undefined ? 1.2 : 3);
  const waitsMs = [draws.fraction() * (isRestore ? spanMs / 2 : spanMs), draws.fraction() * 50];
  const other = taken && createServer().listen(node.ports[taken], '127.0.0.1');
  if (other) await once(other, 'listening');
  const running = node.start();
  let restore: ReturnType<typeof spawn> | undefined;
  try {
    if (isRestore) {
      await running.started();
      restore = spawn(process.execPath, [program, 'restore', backupOf(node), '--config', node.configFile, '--force']);
      await running.logs('restarting with backup');
    }
    for (const [index, signal] of signals.entries()) {
      await Promise.race([sleep(waitsMs[index], undefined, { ref: false }), running.ended]);
      running.child.kill(signal);
    }
    const ended = await Promise.race([running.ended, sleep(endWithinMs, undefined, { ref: false })]);
    assert(ended !== undefined, `the node does not end: ${running.output()}`);
    const codes = taken === undefined && signals.length === 1 ? [0] : [0, 1];
    const isOrderly = ended.signal === null ? codes.includes(ended.code as number) : signals.some((sent) => sent === ended.signal);
    assert(isOrderly, `ended by ${ended.signal ?? ended.code} after ${signals.join(', ')}: ${running.output()}`);
    return ended.signal ?? `code ${ended.code}`;
  } finally {
    running.child.kill('SIGKILL');
    restore?.kill('SIGTERM');
    other?.close();
    await Promise.all([running.ended, restore && collectOutput(restore)]);
  }
}

/** Returns how often the nodes ended in each way. */
export async function endStarts({ starts, seed, onStep }: { starts: number; seed: number; onStep?: (sentence: string) => void }) {
  const draws = drawsFrom(seed);
  const nodes = { overwatch: await prepare('overwatch'), monitor: await prepare('monitor'), agent: await prepare('agent') };
  const endings: Record<string, number> = {};
  try {
    const backup = await runProgram('backup', backupOf(nodes.overwatch), '--config', nodes.overwatch.configFile);
    assert.equal(backup.code, 0, backup.stderr);
    for (let start = 0; start < starts; start += 1) {
      const scenario = scenarios[start % scenarios.length] as Scenario;
      const ending = await endStart(nodes[scenario.mode], scenario, draws).catch((cause) => {
        throw new Error(`start ${start} of seed ${seed}: ${JSON.stringify(scenario)}`, { cause });
      });
      endings[ending] = (endings[ending] ?? 0) + 1;
      if ((start + 1) % 50 === 0) onStep?.(`${start + 1} starts: ${JSON.stringify(endings)}`);
    }
    return endings;
  } finally {
    for (const node of Object.values(nodes)) node.remove();
  }
}
