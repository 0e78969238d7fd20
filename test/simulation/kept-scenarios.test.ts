/** Each scenario in `kept` once broke a law. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { readScenario } from '../../src/simulation/read-scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { read } from '../house/source.ts';

const folder = 'test/simulation/kept';

describe('kept scenarios break no law', () => {
  for (const file of readdirSync(folder)) {
    test(file, async () => {
      const { scenario, configuration, validate } = readScenario(`${folder}/${file}`);
      validate(configuration);
      const seed = Number(/--seed (\d+)/.exec(read(`${folder}/${file}`))?.[1]);
      assert.deepEqual((await simulate({ scenario, configuration, seed, commandLine: runCommandLine })).violations, []);
    });
  }
});
