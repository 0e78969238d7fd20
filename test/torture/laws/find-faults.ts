/**
 * Puts the mended faults back, and plays seeds until each has broken a law that holds without it. A seed first runs with all faults that are
 * still hidden, and only one that fails with them alone runs again with each half, down to a single fault. So most seeds run once.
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
    // A process loads its faults once, and the first seeds of a process are slow.
    using withAll = createSimulator({ countsRows: false });
    using withNone = createSimulator({ countsRows: false });
    using withSome = createSimulator({ countsRows: false });
    const violationWith = async (simulator, seed: number, faults: readonly string[]) => (await simulator.play(seed, faults)).violations[0];

    /** The seed has this violation with all of these faults. */
    async function narrow(seed: number, faults: readonly string[], violation: string): Promise<void> {
      if (faults.length === 1) {
        if (hidden.delete(String(faults))) onStep(`${faults} is found by the seed ${seed}, number ${seed - firstSeed + 1}: ${violation}`);
        return;
      }
      for (const half of [faults.slice(0, faults.length >> 1), faults.slice(faults.length >> 1)]) {
        const own = await violationWith(withSome, seed, half);
        if (own !== undefined) return narrow(seed, half, own);
      }
    }

    while (hidden.size > 0 && nextSeed < firstSeed + seeds) {
      const [seed, faults] = [nextSeed++, [...hidden]];
      const violation = await violationWith(withAll, seed, faults);
      if (violation === undefined) continue;
      const own = await violationWith(withNone, seed, []);
      if (own === undefined) await narrow(seed, faults, violation);
      else onStep(`opengslb simulate --scenario random --seed ${seed} fails without a fault: ${own}`);
    }
  }

  await Promise.all(Array.from({ length: availableParallelism() }, work));
  for (const name of hidden) onStep(`${name} is not found in ${seeds} seeds: ${mendedFaults[name].effect}`);
  const found = names.length - hidden.size;
  assert(found >= foundShareMin * names.length, `the search finds only ${found} of ${names.length} faults`);
  return { faults: names.length, found };
}
