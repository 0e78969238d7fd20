/** Every test file and every long stage has its turn in `.ci/run`. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { filesBelow, root } from '../../../../scripts/ready.mjs';
import { longTests, runsIn, shareOfCommit, shares } from '../../../../scripts/shares.mjs';
import { withSlashes } from '../../../../scripts/test-files.mjs';

const read = (path: string) => readFileSync(join(root, path), 'utf8');
const script = read('.ci/run');
const files: string[] = filesBelow(join(root, 'test'))
  .map(withSlashes)
  .filter((name) => name.endsWith('.test.ts'));
const stages = Array.from(script.matchAll(/^ *long_stage ([a-z-]+) /gm), ([, key]) => `stage:${key}`);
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

test('runs a long file in exactly one share, and any other file in all', () => {
  const inTurn = longTests.filter(({ isAlways }) => !isAlways).map(({ name }) => name);
  for (const name of files) {
    assert.equal(numbers.filter((share) => runsIn(share, name)).length, inTurn.includes(name) ? 1 : numbers.length, name);
  }
  assert.deepEqual(
    inTurn.filter((name) =>
      /^test\/(?:lint\/|unit\/|integration\/modules\/|property\/|simulation\/(?:scenarios|search|judge)\.)/.test(name),
    ),
    [],
    'lint, unit tests, tests of modules, properties and the tests of the laws always run',
  );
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

test('has no share of more than 6 minutes, which the fixed part leaves of 40', () => {
  for (const { seconds } of shares) assert.ok(seconds <= 360, `a share takes ${seconds} s: increase shareCount in scripts/shares.mjs`);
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
