/** The documents about guarantees and simulations agree with the code. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { guarantees } from '../../../src/cli/simulation/guarantees.ts';
import { shippedScenarios } from '../../../src/cli/simulation/read-scenario.ts';
import { actionNames } from '../../../src/cli/simulation/scenario.ts';
import { read } from '../../house/source.ts';

const rowsOf = (path: string) => [...read(path).matchAll(/^\| (.*) \|$/gm)].map(([, row = '']) => row.split(' | '));

test('guarantees.md lists every guarantee with its sentence, and cites each in a failure with its scenario', () => {
  const rows = rowsOf('docs/guarantees.md');
  const ids = guarantees.map(({ id }) => id);
  const listed = rows.filter((row) => row.length === 2 && row[0]?.startsWith('`'));
  assert.deepEqual(
    listed,
    guarantees.map(({ id, sentence }) => [`\`${id}\``, sentence]),
  );
  const failures = rows.filter((row) => row.length === 3 && row[2]?.includes('config/scenarios/'));
  const cited = failures.flatMap(([, holds = '']) => [...holds.matchAll(/`([a-z]+-[a-z-]+)`/g)].map(([, id = '']) => id));
  assert.deepEqual(new Set([...cited, 'replay-agrees']), new Set(ids));
  const scenarios = failures.map(([, , link = '']) => /^\[([\w-]+)\]\(\.\.\/config\/scenarios\/\1\.yaml\)$/.exec(link)?.[1]);
  assert.deepEqual(scenarios.toSorted(), shippedScenarios());
});

test('simulation.md lists every action', () => {
  const listed = rowsOf('docs/simulation.md').flatMap(([action = '']) => /^`([a-z_]+):/.exec(action)?.[1] ?? []);
  assert.deepEqual(listed, actionNames);
});
