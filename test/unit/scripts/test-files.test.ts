/** The order in which test files start, and which of them share a process. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { root } from '../../../scripts/ready.mjs';
import { longTests } from '../../../scripts/shares.mjs';
import { processesOf } from '../../../scripts/test-files.mjs';

test('starts long files first, the longest one before the others', () => {
  const files = longTests.filter(({ name }) => name.startsWith('test/')).sort((a, b) => a.seconds - b.seconds);
  const [short, long, longest] = ['test/a.test.ts', files[0].name, files.at(-1).name].map((name) => join(root, name));
  const modules = processesOf([short, long, longest], [], tmpdir()).map(({ module }) => module);
  assert.deepEqual(modules, [longest, long, short]);
});

test('can start a shorter file first, if the weights are random', () => {
  const [longer, shorter] = longTests.filter(({ name }) => name.startsWith('test/e2e/')).map(({ name }) => join(root, name));
  let weight = 1;
  const modules = processesOf([longer, shorter], [], tmpdir(), () => (weight *= 10)).map(({ module }) => module);
  assert.deepEqual(modules, [shorter, longer]);
});

test('simulations share a process, unless they are long or watch its resources', (context) => {
  const [simulations, folder] = [join(root, 'test', 'simulation'), mkdtempSync(join(tmpdir(), 'opengslb-shared-'))];
  context.after(() => rmSync(folder, { recursive: true }));
  const expected = [['example', 'drift'], ['search'], ['getting-started']].map((names) =>
    names.map((name) => join(simulations, `${name}.test.ts`)),
  );
  const found = processesOf(expected.flat(), [simulations], folder).map(({ paths }) => paths);
  assert.deepEqual(found, expected);
});
