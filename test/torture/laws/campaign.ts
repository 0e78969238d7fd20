/** The search for broken laws: `opengslb simulate --scenario random` for seed after seed, with one process for each core. */
import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import { guarantees, type Judgements, rareStates } from '../../../src/simulation/judge/laws.ts';
import { excusedLines } from '../../../src/simulation/report-text.ts';
import { setUpOf, setUps } from '../../../src/simulation/search/set-ups.ts';
import { createSimulator } from './simulator.ts';

/** Fewer seeds need not reach every state. */
const longRunSeeds = 500;

export async function searchLaws({ firstSeed, seeds, seconds, setUp, onStep }) {
  assert(setUp === undefined || setUps.includes(setUp), `--set-up is one of ${setUps.join(', ')}`);
  const until = Date.now() + 1_000 * seconds;
  const counts = Object.fromEntries([...rareStates, ...Object.keys(guarantees)].map((state) => [state, 0]));
  const failed: number[] = [];
  const rows = new Map<string, boolean>();
  const allJudgements: Judgements = {};
  let played = 0;
  let nextSeed = firstSeed;

  const isWanted = (seed: number): boolean => setUp === undefined || setUpOf(seed) === setUp;
  const missed = (): string[] => [...Object.entries(counts), ...rows].flatMap(([name, reached]) => (reached ? [] : name));

  async function work(): Promise<void> {
    using simulator = createSimulator();
    while (played < seeds && Date.now() < until) {
      while (!isWanted(nextSeed)) nextSeed += 1;
      const seed = nextSeed++;
      played += 1;
      if (played % 100 === 0) onStep(`${played} seeds, of which ${failed.length} failed; not reached yet: ${JSON.stringify(missed())}`);
      const { violations, reached, rows: ownRows, judgements = {} } = await simulator.play(seed);
      addJudgements(allJudgements, judgements);
      for (const state of reached) counts[state] += 1;
      for (const [row, hasRun] of Object.entries(ownRows)) rows.set(row, rows.get(row) || hasRun);
      if (violations.length > 0) failed.push(seed);
      if (violations.length > 0) onStep(`opengslb simulate --scenario random --seed ${seed}\n${violations.join('\n')}`);
    }
  }

  await Promise.all(Array.from({ length: availableParallelism() }, work));
  onStep(`seeds that reached each state, of ${played}: ${JSON.stringify(counts)}`);
  onStep([`${[...rows.values()].filter(Boolean).length} of ${rows.size} rows of truth tables were reached`, ...missed()].join('\n  not: '));
  onStep(['judgements that the exceptions of docs/guarantees.md excused:', ...excusedLines(allJudgements)].join('\n'));
  assert.deepEqual(failed, [], 'seeds that break a law');
  if (played >= longRunSeeds && setUp === undefined) assert.deepEqual(missed(), [], 'states and rows that no seed has reached');
  return { seeds: played };
}

function addJudgements(sum: Judgements, more: Judgements): void {
  for (const [guarantee, counts] of Object.entries(more)) {
    const own = (sum[guarantee] ??= {});
    for (const [outcome, count] of Object.entries(counts)) own[outcome] = (own[outcome] ?? 0) + count;
  }
}
