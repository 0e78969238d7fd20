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

/** `countsRows`: whether the results say which rows of truth tables have run. That needs the source without faults. */
export function createSimulator({ countsRows = true } = {}) {
  let worker: ChildProcess | undefined;
  let played = 0;
  let loaded = '';

  async function restart(faults: readonly string[]): Promise<ChildProcess> {
    worker?.kill();
    loaded = String(faults);
    worker = fork(new URL('./worker.ts', import.meta.url), [String(countsRows), ...faults], {
      execArgv: [...process.execArgv, ...simulationFlags],
    });
    await nextResult(worker);
    assert(worker.connected, 'a process of the search starts');
    return worker;
  }

  return {
    /** `faults`: the names of the mended faults that the product has again. */
    async play(seed: number, faults: readonly string[] = []): Promise<SeedResult> {
      played += 1;
      const running = worker?.connected && played % seedsPerProcess !== 0 && loaded === String(faults) ? worker : await restart(faults);
      running.send(seed);
      return nextResult(running);
    },
    [Symbol.dispose]: () => void worker?.kill(),
  };
}
