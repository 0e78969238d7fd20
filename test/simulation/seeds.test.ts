/** Twenty seeds of the search for broken laws. `npm run torture -- laws` plays any number of others. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { readScenario } from '../../src/simulation/read-scenario.ts';
import { randomScenario } from '../../src/simulation/search/random-scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';

const { scenario: random } = readScenario('random');

describe('a seed breaks no law', () => {
  for (let seed = 1; seed <= 20; seed += 1)
    test(`seed ${seed}`, async () => {
      const { violations } = await simulate({ ...randomScenario(random, undefined, seed), commandLine: runCommandLine });
      assert.deepEqual(violations, []);
    });
});
