/** The order in which test files start, and which of them share a process. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { listedFiles } from '../../../scripts/gates.mjs';
import { root } from '../../../scripts/ready.mjs';
import { processesOf } from '../../../scripts/test-files.mjs';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-shared-'));
after(() => rmSync(folder, { recursive: true }));
const below = (parent: string, groups: string[][]) => groups.map((names) => names.map((name) => join(parent, `${name}.test.ts`)));

test('starts long files first, the longest one before the others', () => {
  const files = listedFiles.filter(({ seconds }) => seconds > 1).sort((a, b) => a.seconds - b.seconds);
  const [short, long, longest] = ['test/a.test.ts', files[0].name, files.at(-1).name].map((name) => join(root, name));
  const modules = processesOf([short, long, longest], [], folder).map(({ module }) => module);
  assert.deepEqual(modules, [longest, long, short]);
});

test('simulations share a process, unless they are long or watch its resources', () => {
  const simulations = join(root, 'test', 'simulation');
  const expected = below(simulations, [['example', 'drift'], ['kept-scenarios'], ['getting-started']]);
  const found = processesOf(expected.flat(), [simulations], folder).map(({ paths }) => paths);
  assert.deepEqual(new Set(found), new Set(expected));
});

test('files that count for the coverage share no process with others', () => {
  const units = join(root, 'test', 'unit');
  const [counted, others] = below(units, [['dns/protocol/a', 'projections/b'], ['cli/c']]);
  const processes = (hasCoverage: boolean) =>
    processesOf([...counted, ...others], [units], folder, hasCoverage).map(({ paths, isCounted }) => [paths, isCounted]);
  assert.deepEqual(processes(true), [
    [counted, true],
    [others, false],
  ]);
  assert.deepEqual(processes(false), [[[...counted, ...others], false]]);
});
