/** The search for broken laws: the printing of a scenario, and the shrinking of a failure. `kept-scenarios.test.ts` has the failures of the past. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { runCommandLine } from '../../src/cli/command-line.ts';
import { configuration as configurationSchema } from '../../src/events/settings/configuration.ts';
import { readScenario } from '../../src/simulation/read-scenario.ts';
import { reportText } from '../../src/simulation/report-text.ts';
import { scenarioText, scenario as schema } from '../../src/simulation/scenario.ts';
import { randomScenario } from '../../src/simulation/search/random-scenario.ts';
import { firstFailureIn, shrink } from '../../src/simulation/search/shrink.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { mistypedPath } from '../../src/simulation/world/servers.ts';

const run = (trial) => simulate({ ...trial, commandLine: runCommandLine });
const { scenario: random } = readScenario('random');
const folder = 'test/simulation/kept';

test('a name with the fallback SERVFAIL keeps an address while a dead server returns late', async () => {
  const { scenario, configuration } = readScenario(`${folder}/dead-server-returns-late.yaml`);
  const dns = { ...configuration.dns, return_last_healthy: false };
  const text = reportText(await run({ scenario, configuration: { ...configuration, dns }, seed: 1 }));
  assert.match(text, /10\.0\.1\.2 -> 10\.0\.1\.1 10\.0\.1\.2/);
  assert.doesNotMatch(text, /SERVFAIL/);
});

test('a manual primary leaves a closed host as soon as the other host has recovered', async () => {
  const { scenario, configuration } = readScenario(`${folder}/manual-primary-returns-to-a-closed-host.yaml`);
  const { clients, from } = await run({ scenario, configuration, seed: 1 });
  // The other host is up after 75 s. Three checks, one poll of the peer and one TTL follow.
  assert.ok(clients[0].lastFailure - from <= 90_000, `requests fail until ${clients[0].lastFailure - from} ms`);
});

test('a printed scenario is the scenario', () => {
  for (let seed = 0; seed < 100; seed += 1) {
    const { scenario } = randomScenario(random, undefined, seed);
    assert.deepEqual(schema.parse(parse(scenarioText(scenario))), JSON.parse(JSON.stringify(scenario)), `seed ${seed}`);
  }
});

test('a failure shrinks to its step and one overwatch', async () => {
  const servers = ['10.0.0.1', '10.0.0.2'].map((address) => ({ service: 'app.example.com', address }));
  const regions = [{ name: 'eu', health_check: { interval: '3s' }, servers }];
  const configuration = configurationSchema.parse({
    regions,
    domains: [{ name: 'app.example.com', regions: ['eu'], when_all_unhealthy: 'servfail' }],
  });
  // Nothing protects against a slip that is forced.
  const cause = { at: '20s', run: { on: 'ow-1', command: `regions set eu health_check.path=${mistypedPath} --force --reason typo` } };
  const steps = [
    { at: '5s', for: '2s', down: 'any' },
    { at: '10s', for: '2s', crash: 'ow-2' },
    cause,
    { at: '50s', for: '5s', down: 'all' },
  ];
  const trial = { scenario: schema.parse({ duration: '1m', steps }), configuration, seed: 1 };
  const { scenario } = (await shrink(firstFailureIn(trial, await run(trial)), run)).trial;
  assert.deepEqual([scenario.overwatches, scenario.steps], [1, schema.parse({ steps: [cause] }).steps]);

  const withLaterStep = { ...trial, scenario: schema.parse({ duration: '1m', overwatches: 1, steps: steps.slice(2) }) };
  const shortened = await shrink(firstFailureIn(withLaterStep, await run(withLaterStep)), run);
  assert.deepEqual(shortened.trial.scenario.steps, scenario.steps);
});
