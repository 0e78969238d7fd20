/** Commands about the past, with recordings of others and with moments that a recording does not have. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { withCanonicalTimes } from '../../src/cli/terminal/moment-flag.ts';
import { bundleText } from '../../src/history/write-bundle.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { runProgram } from '../e2e/overwatch-process.ts';
import { app } from '../support/given.ts';
import { interruptedLog } from '../support/interrupted-log.ts';

const limits = { timeout: 60_000 };
let folder: string;
let file: string;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-past-'));
  file = join(folder, 'log.ndjson');
  await writeFile(file, bundleText(machine.randomness, await interruptedLog(), { version: '1', redact: false }));
});
after(() => rm(folder, { recursive: true }));

test('a period that ends before it begins is rejected', limits, async () => {
  const period = ['--from', '3', '--to', '2'];
  for (const words of [
    ['replay', file],
    ['replay', file, '--set', 'ttl=1'],
    ['bundle', '--log', file, '--redact', '--output', '-'],
  ]) {
    const { code, stderr } = await runProgram(...words, ...period);
    assert.equal(code, 2);
    assert.match(stderr, /the period ends before it begins: position 3 to position 2\n {2}what to do: exchange the two moments/);
  }
});

test('a moment that the recording does not have is not shown as if nothing had existed', limits, async () => {
  const after = /is after the end of .*: its last event is #7 of 1970-01-01T00:00:29\.000Z/;
  for (const at of ['8', '1970-01-01T00:01']) {
    for (const words of [
      ['state', '--at', at],
      ['explain', app, '--at', at],
      ['diff', '--from', at],
    ]) {
      const { code, stderr } = await runProgram(...words, '--log', file);
      assert.deepEqual([code, after.test(stderr)], [1, true], stderr);
    }
  }
  const begin = '1970-01-01T00:00';
  assert.match((await runProgram('state', '--at', begin, '--log', file)).stdout, /^1970-01-01 00:00:00\.000Z before the first event /);
  assert.match((await runProgram('diff', '--from', begin, '--log', file)).stdout, /00:00:00\.000Z is before the first event$/m);
  const { stderr } = await runProgram('replay', file, '--to', begin);
  assert.match(stderr, /no events in this time; .* is from 1970-01-01T00:00:01\.000Z to 1970-01-01T00:00:29\.000Z/);
});

test('days and ages are counted from the end of a recording', limits, async () => {
  for (const at of ['today 0:00:09', 'Jan  1 01:00:09 CET', 'now-20s', '20 seconds ago'])
    assert.match((await runProgram('state', '--at', at, '--log', file)).stdout, /^1970-01-01 00:00:09\.000Z /, at);
  const { code, stderr } = await runProgram('state', '--at', '01/02/1970', '--log', file);
  assert.deepEqual([code, /write 1970-01-02 or 1970-02-01/.test(stderr)], [2, true], stderr);
});

test('the times of a database URL are read like other moments', () => {
  const url = (query: string) => `postgres://reader@db/history?${query}&sslmode=require`;
  assert.equal(
    withCanonicalTimes(machine.time, url('from=2026-12&to=2026-12-23T04:12+01:00')),
    url('from=2026-12-01T00:00:00.000Z&to=2026-12-23T03:12:00.000Z'),
  );
  assert.throws(() => withCanonicalTimes(machine.time, url('from=2026-02-30')), /February 2026 has no day 30/);
});

test('text in a recording cannot control the terminal', limits, async () => {
  const title = '\u001b]0;title\u0007';
  let text = '';
  for await (const part of bundleText(machine.randomness, await interruptedLog(), { version: title, redact: false })) text += part;
  const path = join(folder, 'hostile.ndjson');
  await writeFile(path, `${text.replace(/"digest":"\w+"\}\}\n$/, `"digest":"${'0'.repeat(64)}"}}\n`)}${title}\n`);
  const { stdout, stderr } = await runProgram('replay', path, '--skip-bad');
  assert.match(stderr, /the state differs from that in the bundle, which version \\u\{1b\}\]0;title/);
  assert.match(stdout, /1 invalid lines skipped/);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what must not be there.
  assert.doesNotMatch(stdout + stderr, /[\u0000-\u0009\u000b-\u001f]/);
});
