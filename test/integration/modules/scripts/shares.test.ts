/** Every test file and every long stage has its turn in `.ci/run`. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { filesBelow, root } from '../../../../scripts/ready.mjs';
import { longTests, shareOf, shareOfCommit, shares } from '../../../../scripts/shares.mjs';
import { isInShare, withSlashes } from '../../../../scripts/test-files.mjs';

const read = (path: string) => readFileSync(join(root, path), 'utf8');
const script = read('.ci/run');
const files: string[] = filesBelow(join(root, 'test'))
  .map(withSlashes)
  .filter((name) => name.endsWith('.test.ts'));
const stages = Array.from(script.matchAll(/^ *stage:([a-z-]+)\) long_stage \1 /gm), ([, key]) => `stage:${key}`);
const numbers = shares.map((_, index) => index + 1);

test('lists only files and stages that exist, each once, and every long stage', () => {
  const names = longTests.map(({ name }) => name);
  assert.deepEqual(
    names.filter((name, index) => ![...files, ...stages].includes(name) || names.indexOf(name) !== index),
    [],
  );
  assert.deepEqual(
    stages.filter((stage) => !shares.some((share) => share.names.includes(stage))),
    [],
  );
});

test('always runs the tests without real processes, the guards of the releases, and the commands of the README', () => {
  const ofKinds = files.filter((name) => /^test\/(?:lint|unit|contract|property|simulation|integration\/modules)\//.test(name));
  const guards = files.filter((name) => /^test\/releases\/(?:stored-data|stored-files|interface|newest-release)\b/.test(name));
  assert(guards.length === 4 && files.includes('test/e2e/readme.test.ts'));
  assert.deepEqual(
    [...ofKinds, ...guards, 'test/e2e/readme.test.ts'].filter((name) => shareOf(name) !== 'fixed'),
    [],
  );
});

test('runs each file either in the fixed part or in one of at most eight shares', () => {
  assert(numbers.length <= 8);
  for (const name of files) {
    const parts = ['fixed', ...numbers.map(String)].filter((share) => isInShare(join(root, name), share));
    assert.equal(parts.length, 1, name);
    assert.equal(isInShare(join(root, name), 'all'), parts[0] !== 'fixed', name);
  }
});

test('has every test file in a folder that .ci/run runs', () => {
  const { scripts } = JSON.parse(read('package.json'));
  const called = Array.from(
    `${script}\n${scripts.lint}`.matchAll(/npm (?:run --silent )?(test(?::\w+)?) --/g),
    ([, name]) => scripts[name],
  );
  const folders = Array.from([script, ...called].join('\n').matchAll(/--folders (\S+)/g), ([, list]) => list.split(',')).flat();
  assert.deepEqual(
    files.filter((name) => !folders.some((folder) => name.startsWith(`${folder}/`))),
    [],
  );
});

test('has no share of more than 13 minutes', () => {
  for (const { seconds } of shares)
    assert.ok(seconds <= 780, `a share takes ${seconds} s: shorten the longest files of test/long-files.txt`);
});

test('gives each share to one of as many consecutive commits', (context) => {
  const cwd = mkdtempSync(join(tmpdir(), 'opengslb-shares-'));
  context.after(() => rmSync(cwd, { recursive: true }));
  const settings = ['user.name=test', 'user.email=test@example.com', 'commit.gpgsign=false'].flatMap((each) => ['-c', each]);
  const git = (...words: string[]) => execFileSync('git', [...settings, ...words], { cwd, stdio: 'pipe' });
  git('init');
  const turns = numbers.map(() => {
    git('commit', '--allow-empty', '--message', 'next');
    return shareOfCommit(cwd);
  });
  assert.deepEqual(new Set(turns), new Set(numbers));
});
