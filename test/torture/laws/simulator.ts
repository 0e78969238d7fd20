/** Simulates seeds, one at a time, in a process of its own (`worker.ts`). */
import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { simulationFlags } from '../../../scripts/simulation-flags.mjs';
import type { Judgements } from '../../../src/simulation/judge/laws.ts';

/** A process keeps a few megabytes of each simulation, and would reach the limit of its heap in a long run. */
const seedsPerProcess = 100;

interface SeedResult {
  violations: string[];
  reached: string[];
  rows: Record<string, boolean>;
  judgements?: Judgements;
}

/** A node that throws or breaks an invariant ends its process, which counts as a failure of the seed. */
function nextResult(worker: ChildProcess): Promise<SeedResult> {
  return new Promise((resolve) => {
    const ended = (code: number) => resolve({ violations: [`the simulation ended with the exit code ${code}`], reached: [], rows: {} });
    worker.once('exit', ended).once('message', (result) => {
      worker.off('exit', ended);
      resolve(Object(result));
    });
  });
}

/** `fault`: the name of a mended fault that the product has again. */
export function createSimulator(fault?: string) {
  let worker: ChildProcess | undefined;
  let played = 0;

  async function restart(): Promise<ChildProcess> {
    worker?.kill();
    const execArgv = [...process.execArgv, ...simulationFlags];
    worker = fork(new URL('./worker.ts', import.meta.url), fault === undefined ? [] : [fault], { execArgv });
    await nextResult(worker);
    assert(worker.connected, 'a process of the search starts');
    return worker;
  }

  return {
    async play(seed: number): Promise<SeedResult> {
      played += 1;
      const running = worker?.connected && played % seedsPerProcess !== 0 ? worker : await restart();
      running.send(seed);
      return nextResult(running);
    },
    [Symbol.dispose]: () => void worker?.kill(),
  };
}
