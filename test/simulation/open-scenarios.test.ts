/** Each scenario in `open` shows a fault of the product that is not mended yet. With its fix, it moves to `kept`. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { readScenario } from '../../src/simulation/read-scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { read } from '../house/source.ts';

const folder = 'test/simulation/open';

describe('open scenarios still violate their guarantee', () => {
  for (const file of readdirSync(folder)) {
    test(file, async () => {
      const { scenario, configuration, validate } = readScenario(`${folder}/${file}`);
      validate(configuration);
      const [, seed, guarantee] = /--seed (\d+)\n# violates (\S+)/.exec(read(`${folder}/${file}`));
      const { violations } = await simulate({ scenario, configuration, seed: Number(seed), commandLine: runCommandLine });
      const violated = violations.map((each) => each.guarantee);
      assert(violated.includes(guarantee), `it violates only [${violated}]. If the fault is mended, move the file to test/simulation/kept`);
    });
  }
});
