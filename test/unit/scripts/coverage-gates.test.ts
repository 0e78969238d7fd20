/** When the coverage of a folder is enough. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeFolder } from '../../../scripts/coverage-gates.mjs';

const file = (name: string, branches: number, functions: number, isLoaded = true) => ({
  name,
  isLoaded,
  branches: { covered: branches, total: 10_000 },
  functions: { covered: functions, total: 100 },
});
const faultsOf = (...files: object[]) => judgeFolder('src/a', files).faults;

test('requires 95 % of branches and of functions, in the sum of the files below the folder', () => {
  assert.deepEqual(faultsOf(file('src/a/one.ts', 9_000, 90), file('src/a/b/two.ts', 10_000, 100), file('src/ab/other.ts', 0, 0)), []);
  assert.deepEqual(faultsOf(file('src/a/one.ts', 9_499, 100)), ['src/a has only 94.9 % of 10000 branches, below 95 %']);
  assert.deepEqual(faultsOf(file('src/a/one.ts', 10_000, 94)), ['src/a has only 94.0 % of 100 functions, below 95 %']);
});

test('fails for a file that was never loaded, and for a folder without files', () => {
  assert.deepEqual(faultsOf(file('src/a/one.ts', 10_000, 100, false)), ['no test loads src/a/one.ts']);
  assert.equal(faultsOf().length, 2);
});
