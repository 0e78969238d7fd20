/** Commands do not succeed with an incomplete, empty or differing result. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { version } from '../../src/platform/version.ts';
import { program } from '../e2e/overwatch-process.ts';

const fixture = 'test/fixtures/first-release/outage.ndjson';
let folder: string;
let differing: string;
/** The fixture, exported by this version. */
let exported: string;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), 'opengslb-results-'));
  differing = join(folder, 'differing.ndjson');
  exported = join(folder, 'exported.ndjson');
  assert.equal((await run(['log', 'import', fixture, join(folder, 'data')])).code, 0);
  assert.equal((await run(['log', 'export', join(folder, 'data'), '--output', exported])).code, 0);
  const withOtherDigest = readFileSync(exported, 'utf8').replace(/("type":"node\.attested".*?"answers":")[0-9a-f]{8}/, '$100000000');
  writeFileSync(join(folder, 'earlier.ndjson'), withOtherDigest);
  writeFileSync(differing, withOtherDigest.replace('"version":"0.1.0"', `"version":"${version}"`));
});
after(() => rmSync(folder, { recursive: true }));

async function run(args: readonly string[], stdout: 'pipe' | number = 'pipe') {
  const child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', stdout, 'pipe'] });
  child.stdout?.resume();
  const [stderr] = await Promise.all([text(child.stderr as NonNullable<typeof child.stderr>), once(child, 'close')]);
  return { code: child.exitCode, stderr };
}

for (const [name, args, code, message] of [
  ['a replay with other answers than the node recorded', () => ['replay', differing], 4, /^$/],
  ['a replay for an unknown service', () => ['replay', fixture, '--service', 'no.example.com'], 1, /the log has no name no\.example\.com/],
  ['an export without events', () => ['log', 'export', join(folder, 'data'), '--service', 'no.example.com'], 1, /no event matches/],
  ['a list for an unknown status', () => ['servers', 'list', '--status', 'helthy'], 2, /Allowed choices are healthy/],
] as const) {
  test(`${name} fails with ${code}`, async () => {
    const finished = await run(args());
    assert.equal(finished.code, code, finished.stderr);
    assert.match(finished.stderr, message);
  });
}

test('an export leaves no file if it fails, and never replaces one', async () => {
  const output = join(folder, 'export.ndjson');
  const exportData = (...options: string[]) => run(['log', 'export', join(folder, 'data'), '--output', output, ...options]);
  assert.equal((await exportData('--service', 'no.example.com')).code, 1);
  assert.equal((await exportData()).code, 0);
  assert.match((await exportData()).stderr, /export\.ndjson already exists\n {2}what to do: select another name/);
});

test('output that cannot be written fails with a sentence', async () => {
  const { code, stderr } = await run(['replay', exported], openSync('/dev/full', 'w'));
  assert.equal(code, 1);
  assert.match(stderr, /^opengslb: ENOSPC: no space left on device, write\n$/);
});

/** Runs a script in the folder of the test, with the command `opengslb`. */
function shell(script: string) {
  const start = `set -o pipefail; opengslb() { "${process.execPath}" "${program}" "$@"; };`;
  return spawnSync('bash', ['-c', start + script], {
    cwd: folder,
    encoding: 'utf8',
    env: { ...process.env, TMPDIR: folder },
    timeout: 60_000,
  });
}

test('an export reads times as UTC, and counts durations from the end of the log', () => {
  const { at } = JSON.parse(readFileSync(fixture, 'utf8').trim().split('\n').at(-2) ?? '');
  const time = new Date(at - 10_000).toISOString().slice(0, -1);
  const from = (moment: string) => shell(`TZ=Asia/Tokyo opengslb log export data --from ${moment}`).stdout;
  const expected = from(`${time}Z`);
  assert.notEqual(expected, '');
  assert.equal(from(time), expected);
  assert.equal(from('-10s'), expected);
});

test('an export to - is written to standard output', () => {
  assert.equal(shell('opengslb log export data --output -').stdout.replace(/^\{"end".*\n/m, ''), readFileSync(fixture, 'utf8'));
});

for (const [command, code] of [
  ['log verify differing.ndjson', 4],
  ['replay data --service no.example.com 2>&1', 1],
  ['log export data', 0],
  ['bundle --log data --output -', 0],
] as const) {
  test(`${command} exits with ${code} if the pipe is closed, and leaves no copy`, () => {
    const { status, stderr } = shell(`opengslb ${command} | true`);
    assert.deepEqual({ status, stderr }, { status: code, stderr: '' });
    assert.doesNotMatch(readdirSync(folder).join(), /log-copy/);
  });
}

test('output fails if only a part of the last write fits in the file', () => {
  const { status, stderr } = shell(`ulimit -f 1; opengslb replay exported.ndjson --json > short`);
  assert.equal(status, 1);
  assert.match(stderr, /^opengslb: EFBIG/);
});

for (const command of ['replay INPUT', 'log verify INPUT', 'log import INPUT "$(mktemp -d -p .)"']) {
  test(`${command} reads pipes, UTF-16 and gzip`, () => {
    const resultOf = (input: string) => {
      const { status, stdout, stderr } = shell(`opengslb ${command.replace('INPUT', input)} --json`);
      assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
      const { position, hash, digest } = JSON.parse(stdout);
      return [position, hash ?? digest];
    };
    const expected = resultOf('exported.ndjson');
    writeFileSync(join(folder, 'wide'), `\uFEFF${readFileSync(exported, 'utf8').replaceAll('\n', '\r\n')}`, 'utf16le');
    for (const input of ['- < wide', '<(gzip < wide)']) assert.deepEqual(resultOf(input), expected, input);
    assert.doesNotMatch(readdirSync(folder).join(), /opengslb-input/);
  });

  test(`${command} notes that an export does not state its end`, () => {
    const { status, stderr } = shell(`cat "${resolve(fixture)}" | opengslb ${command.replace('INPUT', '-')}`);
    assert.equal(status, 0);
    assert.match(stderr, /^note: the end of - cannot be checked/);
  });
}

for (const command of ['verify URL', 'export URL', 'repair URL', 'import URL never', 'import differing.ndjson URL']) {
  test(`log ${command} does not print the password`, () => {
    const { stderr } = shell(`opengslb log ${command.replace('URL', 'postgres://u:SECRET@127.0.0.1:1/db')}`);
    assert.match(stderr, /does not support this URL/);
    assert.doesNotMatch(stderr, /SECRET/);
  });
}

for (const command of ['replay', 'replay --from 20 --to 30', 'explain app.demo.local --at 30 --log', 'state --at 30 --log']) {
  test(`${command} marks answers that differ from those of an earlier version, and succeeds`, () => {
    const { stdout, stderr } = shell(`opengslb ${command} earlier.ndjson && echo done`);
    assert.match(stdout, /^recomputed.*: version 0\.1\.0 recorded other answers.*^done$/ms, stderr);
  });
}

test('a replay prints the servers that left and joined, and its digest only as JSON', () => {
  const { stdout } = shell(`opengslb replay ${exported}`);
  assert.match(stdout, /Z {2}3 -> 2 servers: 127\.0\.0\.22 left\n.*\n.*Z {2}2 -> 3 servers: 127\.0\.0\.22 joined\n/);
  assert.doesNotMatch(stdout, new RegExp(JSON.parse(shell(`opengslb replay ${exported} --json`).stdout).digest));
});
