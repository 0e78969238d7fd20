/**
 * Puts the mended faults back, and plays seeds until each has broken a law that holds without it. A seed first runs with all faults that are
 * still hidden, and only one that fails runs again with each half of them, down to a single fault. So most seeds run once.
 */
import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { mendedFaults } from './mended-faults.ts';
import { createSimulator } from './simulator.ts';

/** A fault that needs a rare combination of steps can escape a short search. */
const foundShareMin = 0.8;

export async function findFaults({ firstSeed, seeds, only, onStep }) {
  const known = Object.keys(mendedFaults);
  const names: readonly string[] = only?.split(',') ?? known;
  assert(new Set(names).isSubsetOf(new Set(known)), `--fault is a list of ${known.join(',')}`);

  const hidden = new Set(names);
  let nextSeed = firstSeed;

  async function work(): Promise<void> {
    using simulator = createSimulator();
    const violationWith = async (seed: number, faults: readonly string[]) => (await simulator.play(seed, faults)).violations[0];
    async function search(seed: number, suspects: readonly string[]): Promise<void> {
      const faults = suspects.filter((name) => hidden.has(name));
      const violation = faults.length > 0 ? await violationWith(seed, faults) : undefined;
      if (violation === undefined) return;
      if (faults.length > 1) {
        for (const half of [faults.slice(0, faults.length >> 1), faults.slice(faults.length >> 1)]) await search(seed, half);
      } else if ((await violationWith(seed, [])) !== undefined) {
        onStep(`opengslb simulate --scenario random --seed ${seed} fails without a fault`);
      } else if (hidden.delete(String(faults))) {
        onStep(`${faults} is found by the seed ${seed}, number ${seed - firstSeed + 1}: ${violation}`);
      }
    }
    while (hidden.size > 0 && nextSeed < firstSeed + seeds) await search(nextSeed++, names);
  }

  await Promise.all(Array.from({ length: availableParallelism() }, work));
  for (const name of hidden) onStep(`${name} is not found in ${seeds} seeds: ${mendedFaults[name].effect}`);
  const found = names.length - hidden.size;
  assert(found >= foundShareMin * names.length, `the search finds only ${found} of ${names.length} faults`);
  return { faults: names.length, found };
}
