/** Puts each mended fault back, and plays seeds until one breaks a law that holds without the fault. */
import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { mendedFaults } from './mended-faults.ts';
import { createSimulator } from './simulator.ts';

/** A fault that needs a rare combination of steps can escape a short search. */
const foundShareMin = 0.8;

export async function findFaults({ firstSeed, seeds, only, onStep }) {
  const names = Object.keys(mendedFaults).filter((name) => only === undefined || name === only);
  assert(names.length > 0, `--fault is one of ${Object.keys(mendedFaults).join(', ')}`);

  async function isFound(name: string): Promise<boolean> {
    using faulty = createSimulator(name);
    using mended = createSimulator();
    for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
      const { violations } = await faulty.play(seed);
      if (violations.length === 0 || (await mended.play(seed)).violations.length > 0) continue;
      onStep(`${name} is found by the seed ${seed}, number ${seed - firstSeed + 1}: ${violations[0]}`);
      return true;
    }
    onStep(`${name} is not found in ${seeds} seeds: ${mendedFaults[name].effect}`);
    return false;
  }

  const waiting = names.values();
  let found = 0;
  async function work(): Promise<void> {
    for (const name of waiting) if (await isFound(name)) found += 1;
  }
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  assert(found >= foundShareMin * names.length, `the search finds only ${found} of ${names.length} faults`);
  return { faults: names.length, found };
}
