/** The order in which test files start. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { root } from '../../../scripts/ready.mjs';
import { processesOf } from '../../../scripts/test-files.mjs';

const long = readFileSync(join(root, 'test/long-files.txt'), 'utf8')
  .trim()
  .split(/\r?\n/)
  .map((name) => join(root, name));

test('lists only files that exist as long', () => {
  assert.deepEqual(
    long.filter((path) => !existsSync(path)),
    [],
  );
});

test('starts long files first, in the order of their list', () => {
  const short = join(root, 'test/a.test.ts');
  const modules = processesOf([short, long[1], long[0]], [], tmpdir()).map(({ module }) => module);
  assert.deepEqual(modules, [long[0], long[1], short]);
});
