/** The installations that seeds select. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readScenario } from '../../../src/simulation/read-scenario.ts';
import { randomScenario } from '../../../src/simulation/search/random-scenario.ts';
import { setUpOf, setUps } from '../../../src/simulation/search/set-ups.ts';

const seeds = Array.from({ length: 200 }, (_, seed) => seed);

function keysIn(value: unknown, path: string): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => keysIn(item, path));
  if (typeof value !== 'object' || value === null) return [path];
  return Object.entries(value).flatMap(([key, inner]) => keysIn(inner, path === '' ? key : `${path}.${key}`));
}

test('every second seed has a written file that says what is served, and tunes nothing', () => {
  const { scenario: random } = readScenario('random');
  const scenarios = seeds.filter((seed) => seed % 2 === 0).map((seed) => randomScenario(random, undefined, seed).scenario);
  assert.deepEqual(new Set(scenarios.map(({ installation }) => installation)), new Set(['file']));
  assert.deepEqual([...new Set(scenarios.flatMap(({ configuration }) => keysIn(configuration, '')))].sort(), [
    'dns.zones.name',
    'dns.zones.nameservers.address',
    'dns.zones.nameservers.name',
    'domains.failback',
    'domains.name',
    'domains.regions',
    'domains.routing_algorithm',
    'regions.name',
    'regions.servers.address',
    'regions.servers.service',
  ]);
});

test('the other seeds have each of the other set-ups', () => {
  assert.deepEqual(new Set(seeds.filter((seed) => seed % 2 === 1).map(setUpOf)), new Set(setUps.filter((each) => each !== 'defaults')));
});
