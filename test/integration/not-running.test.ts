/** Commands about the past name the time when the node was not running, as text and as JSON. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { bundleText } from '../../src/history/write-bundle.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { runProgram } from '../e2e/overwatch-process.ts';
import { app } from '../support/given.ts';
import { interruptedLog } from '../support/interrupted-log.ts';

const gap = { since: '1970-01-01T00:00:03.000Z', until: '1970-01-01T00:00:26.000Z' };
const sentence = 'the node was not running from 1970-01-01 00:00:03.000Z (its last event) until 1970-01-01 00:00:26.000Z';
const within = '1970-01-01T00:00:09Z';

let folder: string;
let file: string;

before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-gap-'));
  file = join(folder, 'log.ndjson');
  await writeFile(file, bundleText(machine.randomness, await interruptedLog(), { to: { position: 7 }, version: '1', redact: false }));
});
after(() => rm(folder, { recursive: true }));

const commands = {
  explain: { words: () => ['explain', app, '--at', within, '--log', file], found: (shown: Shown) => shown.answers?.not_running },
  state: { words: () => ['state', '--at', within, '--log', file], found: (shown: Shown) => shown.not_running },
  diff: { words: () => ['diff', '--from', '2', '--to', within, '--log', file], found: (shown: Shown) => shown.to?.not_running },
  replay: {
    words: () => ['replay', file],
    found: ({ notRunning: [first] = [] }: Shown) =>
      first && { since: new Date(first.since).toISOString(), until: new Date(first.until).toISOString() },
  },
} as const;

interface Shown {
  readonly not_running?: object;
  readonly answers?: { readonly not_running?: object };
  readonly to?: { readonly not_running?: object };
  readonly notRunning?: readonly { readonly since: number; readonly until: number }[];
}

for (const [name, { words, found }] of Object.entries(commands)) {
  test(name, { timeout: 60_000 }, async () => {
    const text = await runProgram(...words());
    assert(text.stdout.includes(sentence), text.stdout + text.stderr);
    const json = await runProgram(...words(), '--json');
    assert.deepEqual(found(JSON.parse(json.stdout)), gap);
  });
}

test('replay of a period that ends meanwhile', { timeout: 60_000 }, async () => {
  assert((await runProgram('replay', file, '--to', within)).stderr.includes(sentence));
  assert(!(await runProgram('replay', file, '--to', gap.since)).stderr.includes(sentence));
});
