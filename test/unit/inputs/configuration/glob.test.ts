import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { isPattern, matchesName, matchFiles } from '../../../../src/inputs/configuration/glob.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { folderWith } from './folder.ts';

const files = Object.fromEntries(
  [
    'b.yaml',
    'a.yaml',
    'c.yml',
    '.hidden.yaml',
    'x/a.yaml',
    'x/y/a.yaml',
    'x/y/z/deep.yaml',
    '.git/a.yaml',
    'v1/one.yaml',
    'v22/two.yaml',
  ].map((name) => [name, '']),
);

const rows: readonly (readonly [pattern: string, found: readonly string[]])[] = [
  ['a.yaml', ['a.yaml']],
  ['none.yaml', []],
  ['x', []],
  ['*.yaml', ['a.yaml', 'b.yaml']],
  ['./*.yaml', ['a.yaml', 'b.yaml']],
  ['?.y?ml', ['a.yaml', 'b.yaml']],
  ['*', ['a.yaml', 'b.yaml', 'c.yml']],
  ['.*.yaml', ['.hidden.yaml']],
  ['*/a.yaml', ['x/a.yaml']],
  ['v?/*.yaml', ['v1/one.yaml']],
  ['**/a.yaml', ['a.yaml', 'x/a.yaml', 'x/y/a.yaml']],
  ['x/**/*.yaml', ['x/a.yaml', 'x/y/a.yaml', 'x/y/z/deep.yaml']],
  ['x/**', ['x/a.yaml', 'x/y/a.yaml', 'x/y/z/deep.yaml']],
  ['**/y/**/*.yaml', ['x/y/a.yaml', 'x/y/z/deep.yaml']],
  ['x/../b.yaml', ['b.yaml']],
  ['[ab].yaml', []],
  ['', []],
];

for (const [pattern, found] of rows) {
  test(`"${pattern}" finds ${found.length} files`, (t) => {
    const folder = folderWith(t, files);
    const matches = matchFiles(machine.files, pattern, folder);
    assert.deepEqual(
      matches.files.map((file) => relative(folder, file)),
      found,
    );
    assert.equal(matches.isTruncated, false);
  });
}

test('accepts an absolute pattern', (t) => {
  const folder = folderWith(t, files);
  assert.deepEqual(matchFiles(machine.files, join(folder, '*.yml'), '/nowhere').files, [join(folder, 'c.yml')]);
});

test('** does not follow symbolic links', (t) => {
  const folder = folderWith(t, { 'x/a.yaml': '' });
  mkdirSync(join(folder, 'x', 'y'));
  symlinkSync(folder, join(folder, 'x', 'y', 'up'));
  assert.deepEqual(matchFiles(machine.files, '**/*.yaml', folder).files, [join(folder, 'x/a.yaml')]);
});

test('matches complete names in bounded time', () => {
  assert.equal(matchesName('*a*b', 'xxaxxb'), true);
  assert.equal(matchesName('*a*b', 'xxaxxbx'), false);
  assert.equal(matchesName('a?c', 'a\u{1F600}c'), true);
  assert.equal(matchesName('**', 'anything'), true);
  const before = performance.now();
  assert.equal(matchesName('*a'.repeat(40), 'a'.repeat(255).concat('b')), false);
  assert.ok(performance.now() - before < 5_000);
});

test('recognizes patterns by * and ?', () => {
  assert.deepEqual(['a*', 'a?', 'a[b]', 'a{b}', 'a'].map(isPattern), [true, true, false, false, false]);
});
