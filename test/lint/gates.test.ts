/** Together, `.ci/run` and `.ci/release` run every test file, and each has the tests that belong there. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { entryOf, isInGate, listedFiles } from '../../scripts/gates.mjs';
import { filesBelow, root } from '../../scripts/ready.mjs';
import { withSlashes } from '../../scripts/test-files.mjs';
import { read } from '../house/source.ts';

const files: string[] = filesBelow(join(root, 'test'))
  .map(withSlashes)
  .filter((name) => name.endsWith('.test.ts'));

test('test/gates.txt lists only files that exist, each once', () => {
  const names = listedFiles.map(({ name }) => name);
  assert.deepEqual(
    names.filter((name, index) => !files.includes(name) || names.indexOf(name) !== index),
    [],
  );
});

test('every test file is in exactly one folder that the gates run', () => {
  const { scripts } = JSON.parse(read('package.json'));
  const commands = [read('.ci/stages.sh'), scripts.test, scripts['test:lint']].join('\n');
  const folders = Array.from(commands.matchAll(/--folders (\S+)/g), ([, list]) => list.split(',')).flat();
  assert.deepEqual(
    files.filter((name) => folders.filter((folder) => name.startsWith(`${folder}/`)).length !== 1),
    [],
  );
});

test('.ci/run has all tests of single modules, and one real test for each border', () => {
  const ownLogic = files.filter((name) => /^test\/(?:lint|unit|integration\/modules)\//.test(name));
  const borders = [
    'e2e/readme',
    'e2e/documents',
    'e2e/demo-sites',
    'integration/dnssec-unbound',
    'e2e/kill-rounds',
    'e2e/ordinary-clients',
    'e2e/dashboard-path',
    'releases/interface',
    'releases/newest-release',
    'releases/stored-data',
  ].map((name) => `test/${name}.test.ts`);
  assert.deepEqual(
    [...ownLogic, ...borders].filter((name) => !files.includes(name) || entryOf(name).gate !== 'run'),
    [],
  );
});

test('.ci/release repeats a property only if it has further tries', () => {
  const gatesOf = (name: string) => ['run', 'release'].filter((gate) => isInGate(`test/property/${name}.test.ts`, gate));
  assert.deepEqual([gatesOf('failover'), gatesOf('cited-events')], [['run', 'release'], ['run']]);
});
