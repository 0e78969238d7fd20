/** Each dated release of the changelog has a complete recording, and the rolling upgrade starts from the newest release. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { read } from '../house/source.ts';
import { newestRelease } from '../releases/programs.ts';
import { parts, releases } from '../releases/recorded-releases.ts';

const firstRelease = '5d6005b';
const changelog = read('CHANGELOG.md');
const headings = changelog.match(/^## .*/gm) ?? [];
const commitOf = (heading: string) => /^## \d+\.\d+\.\d+ of \d{4}-\d\d-\d\d \(([\da-f]{7,40})\)$/.exec(heading)?.[1];
/** The newest release is the first. The earliest ones have only a row in a table. */
const commits = [...headings.flatMap((heading) => commitOf(heading) ?? []), ...(changelog.match(/(?<= \| )[\da-f]{7,40}(?= \|$)/gm) ?? [])];
const remedy = 'See "Record a release" in CONTRIBUTING.md.';

test('every version of the changelog but the first has a date and a commit', () => {
  const versions = headings.filter((heading) => /\d\.\d/.test(heading));
  const undated = versions.filter((heading, index) => commitOf(heading) === undefined && !(index === 0 && /^## [\d.]+$/.test(heading)));
  assert.deepEqual(undated, [], 'Write the heading of a release as "## 0.5.0 of 2027-01-02 (af05b093)".');
});

test('every dated release has a recording, and every recording a dated release', () => {
  assert.deepEqual(releases.map(({ name }) => name).sort(), [...commits].sort(), `test/releases and CHANGELOG.md differ. ${remedy}`);
});

test('every recording is of the commit in its name, and has all files', () => {
  for (const { name, commit, folder } of releases) {
    assert(commit.startsWith(name), `test/releases/${name} is a recording of ${commit}`);
    const files = ['data.tar.gz', ...(name === firstRelease ? [] : ['layouts.json', 'tables.txt'])];
    for (const file of files) assert(existsSync(join(folder, file)), `test/releases/${name} has no ${file}. ${remedy}`);
  }
});

test('only the newest release has a recorded interface', () => {
  for (const { name, folder } of releases) {
    const recorded = parts.filter((part) => existsSync(join(folder, `${part}.txt`)));
    assert.deepEqual(recorded, name === newestRelease ? parts : [], `test/releases/${name} has the wrong files. ${remedy}`);
  }
});

test('newestRelease is the newest dated release', () => {
  assert.equal(newestRelease, commits[0], `Set newestRelease in test/releases/programs.ts to ${commits[0]}. ${remedy}`);
});
