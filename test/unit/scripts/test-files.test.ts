/** The order in which test files start. */
import assert from 'node:assert/strict';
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
