/** Runs code on a simulated disk, cuts the power at each of its operations and after its end, and collects what is left. */

import type { Io } from '../../src/cli/io.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import type { Files } from '../../src/platform/host/files.ts';
import { createDisk } from '../../src/simulation/world/disk/disk.ts';
import { createLifetime } from '../../src/simulation/world/lifetime.ts';
import { createScheduler } from '../../src/simulation/world/scheduler.ts';

interface Trial {
  /** What it writes is synced. */
  readonly given?: (files: Files) => unknown;
  readonly run: (files: Files) => unknown;
  /** Describes the disk after the power loss. */
  readonly look: (files: Files) => string;
  readonly seeds?: number;
}

export const textIn = (path: string) => (files: Files) => (files.existsSync(path) ? files.readFileSync(path, 'utf8') : 'missing');

/** The command line of the machine, on another disk. */
export function ioWith(files: Files): Io {
  return { ...machineIo, files, removeAtExit: (path) => async () => files.rmSync(path, { force: true }) };
}

/** The different descriptions, sorted. */
export async function leftByPowerLoss(trial: Trial): Promise<{ meanwhile: string[]; afterwards: string[] }> {
  const [meanwhile, afterwards] = [new Set<string>(), new Set<string>()];
  for (let seed = 1; seed <= (trial.seeds ?? 40); seed += 1) {
    for (let operations = 0, isComplete = false; !isComplete; operations += 1) {
      const outcome = await cutAfter(operations, seed * 1000 + operations, trial);
      isComplete = outcome.isComplete;
      (isComplete ? afterwards : meanwhile).add(outcome.left);
    }
  }
  return { meanwhile: [...meanwhile].sort(), afterwards: [...afterwards].sort() };
}

async function cutAfter(operations: number, seed: number, { given, run, look }: Trial) {
  const scheduler = createScheduler(0);
  const disk = createDisk({ scheduler, seed, name: 'ns1' });
  const lifetime = createLifetime(scheduler);
  await given?.(disk.files);
  let count = 0;
  disk.onOperation(() => {
    if (count++ !== operations) return;
    lifetime.end('power-loss');
    disk.cutPower();
  });
  const running = run(disk.filesFor(lifetime));
  if (running instanceof Promise) await scheduler.runUntil(60_000);
  const isComplete = !lifetime.isEnded();
  if (isComplete) {
    await running;
    disk.cutPower();
  }
  return { isComplete, left: look(disk.files) };
}
