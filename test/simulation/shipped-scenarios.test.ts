/** Every scenario of the package keeps the laws. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { readScenario, shippedScenarios } from '../../src/simulation/read-scenario.ts';
import { simulate } from '../../src/simulation/simulation.ts';

describe('scenarios of the package', () => {
  // The tests of fixed seeds run `random`.
  for (const name of shippedScenarios().filter((each) => each !== 'random')) {
    test(`${name}: all guarantees hold, and the description is not empty`, async () => {
      const { scenario, configuration: path, validate } = readScenario(name);
      assert.notEqual(scenario.description, '');
      const own = readConfiguration(machine, { path, environment: {}, hostProblems: () => [] }).configuration;
      validate(own);
      const { violations, timeline } = await simulate({ scenario, configuration: own, seed: 1, commandLine: runCommandLine });
      assert.deepEqual(violations, []);
      assert.ok(timeline.length > scenario.steps.length, 'something happens');
    });
  }
});
