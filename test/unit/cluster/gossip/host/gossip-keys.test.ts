import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { GossipKeys } from '../../../../../src/cluster/gossip/host/gossip.ts';
import { changeKeys, type KeyTexts, keyViews, openStoredKeys, withStoredKeys } from '../../../../../src/cluster/gossip/host/gossip-keys.ts';
import { startGossip } from '../../../../../src/cluster/gossip/host/start-gossip.ts';
import { parseKey } from '../../../../../src/cluster/gossip/wire/key-ring.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const [one, two, three] = [1, 2, 3].map((byte) => Buffer.alloc(32, byte).toString('base64')) as [string, string, string];
const fingerprintOf = (key: string) => parseKey(key)?.fingerprint;

function storedFile(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-gossip-keys-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return join(folder, 'gossip.keys');
}

/** The keys of a running member. */
function runningKeys(first: string, ...others: readonly string[]): GossipKeys {
  let texts: KeyTexts = [first, ...others];
  const change = (action: 'install' | 'use' | 'remove') => async (key: string) => {
    const { texts: next, outcome } = changeKeys(texts, action, key);
    texts = next;
    return outcome;
  };
  return { list: async () => keyViews(texts), install: change('install'), use: change('use'), remove: change('remove') };
}

/** Rotates the key from one to two. */
async function rotate(file: string, { removesOld = false } = {}): Promise<void> {
  const keys = openStoredKeys(machine.files, file, one).of(runningKeys(one));
  await keys.install(two);
  await keys.use(two);
  if (removesOld) await keys.remove(one);
}

test('installs, uses and removes keys', () => {
  const rows: readonly (readonly ['install' | 'use' | 'remove', string, readonly string[] | RegExp])[] = [
    ['install', three, [one, two, three]],
    ['install', one, [one, two]],
    ['use', two, [two, one]],
    ['use', one, [one, two]],
    ['use', three, /^key \w+ is not installed; install it on every member first$/],
    ['remove', two, [one]],
    ['remove', three, [one, two]],
    ['remove', one, /^key \w+ is the primary key; use another key first$/],
  ];
  for (const [action, key, expected] of rows) {
    const { texts, outcome } = changeKeys(Object.freeze([one, two] as const), action, key);
    if (expected instanceof RegExp) assert.match('error' in outcome ? `${outcome.error.message}; ${outcome.error.remedy}` : '', expected);
    else assert.equal('changed' in outcome && outcome.changed, expected.join() !== [one, two].join());
    assert.deepEqual(texts, expected instanceof RegExp ? [one, two] : expected);
  }
});

test('limits the number of keys', () => {
  let texts: KeyTexts = [one];
  for (let byte = 11; byte < 18; byte += 1) ({ texts } = changeKeys(texts, 'install', Buffer.alloc(32, byte).toString('base64')));
  assert.equal(texts.length, 8);
  assert.deepEqual(changeKeys(texts, 'install', two).outcome, {
    error: { message: 'the key ring is full (8 keys)', remedy: 'remove a key that is no longer primary on any member' },
  });
});

test('starts with the stored keys unless another key was configured since', async (t) => {
  const rows: readonly (readonly [removesOld: boolean | undefined, configured: string, keys: readonly string[], warns: boolean])[] = [
    [undefined, one, [one], false],
    [false, one, [two, one], true],
    [true, one, [two], true],
    [false, two, [two, one], false],
    [true, two, [two], false],
    [false, three, [three], false],
  ];
  for (const [removesOld, configured, expected, warns] of rows) {
    const file = storedFile(t);
    if (removesOld !== undefined) await rotate(file, { removesOld });
    const stored = openStoredKeys(machine.files, file, configured);
    assert.deepEqual([stored.texts(), stored.mismatch !== undefined], [expected, warns], `${removesOld} ${fingerprintOf(configured)}`);
  }
});

test('uses a newly configured key from then on', async (t) => {
  const file = storedFile(t);
  await rotate(file);
  const keys = openStoredKeys(machine.files, file, two);
  await keys.of(runningKeys(two, one)).remove(one);
  assert.deepEqual(openStoredKeys(machine.files, file, two).texts(), [two]);
  assert.deepEqual(openStoredKeys(machine.files, file, one).texts(), [one], 'the old configuration starts again with its own key');
});

test('makes an installed key primary when it is configured', async (t) => {
  const file = storedFile(t);
  await rotate(file);
  await openStoredKeys(machine.files, file, one).of(runningKeys(two, one)).install(three);
  assert.deepEqual(openStoredKeys(machine.files, file, three).texts(), [three, two, one]);
});

test('reports only fingerprints, and makes the file private', async (t) => {
  const file = storedFile(t);
  await rotate(file);
  assert.deepEqual(openStoredKeys(machine.files, file, one).mismatch, { configured: fingerprintOf(one), primary: fingerprintOf(two) });
  if (process.platform !== 'win32') assert.equal(statSync(file).mode & 0o777, 0o600);
});

test('does not store rejected changes or changes without an effect', async (t) => {
  const file = storedFile(t);
  const stored = openStoredKeys(machine.files, file, one);
  const keys = stored.of(runningKeys(one));
  assert.ok('error' in (await keys.use(two)) && 'error' in (await keys.install('no key')) && 'error' in (await keys.remove(one)));
  assert.deepEqual(await keys.install(one), {
    keys: [{ fingerprint: fingerprintOf(one), primary: true }],
    fingerprint: fingerprintOf(one),
    changed: false,
  });
  assert.throws(() => statSync(file), { code: 'ENOENT' });
  assert.deepEqual(stored.texts(), [one]);
});

test('rejects a change that cannot be stored', async (t) => {
  const file = storedFile(t);
  mkdirSync(`${file}.new/in-the-way`, { recursive: true });
  const running = runningKeys(one);
  const outcome = await openStoredKeys(machine.files, file, one).of(running).install(two);
  assert.ok('error' in outcome);
  assert.match(outcome.error.message, /^cannot write .+gossip\.keys: /);
  assert.equal(outcome.error.remedy, 'make its folder writable for this user');
  assert.equal((await running.list()).length, 1);
});

test('rejects a damaged file', async (t) => {
  const file = storedFile(t);
  await rotate(file);
  const whole = readFileSync(file, 'utf8');
  for (const text of ['', 'x', whole.slice(0, -5), `${whole}nonsense\n`]) {
    writeFileSync(file, text);
    assert.throws(() => openStoredKeys(machine.files, file, one), {
      code: 'gossip-keys-unusable',
      message: `stored gossip keys are damaged: ${file}`,
      remedy: /gossip\.encryption_key .+ delete the file$/,
    });
  }
  rmSync(file);
  mkdirSync(file);
  assert.throws(() => openStoredKeys(machine.files, file, one), { code: 'gossip-keys-unusable', message: /EISDIR/ });
});

test('restarts gossip with the stored keys', async (t) => {
  const stored = openStoredKeys(machine.files, storedFile(t), one);
  const start = withStoredKeys(stored, (options) => startGossip(machine, options));
  const options = { name: 'a', bind: '127.0.0.1:0', key: one, preset: 'local', thread: false, listeners: {} } as const;
  const first = await start(options);
  await first.keys.install(two);
  await first.keys.use(two);
  await first.keys.remove(one);
  await first.close();
  const second = await start(options);
  t.after(() => second.close());
  assert.deepEqual(await second.keys.list(), [{ fingerprint: fingerprintOf(two), primary: true }]);
});

test('restarts gossip with both keys during a rotation', async (t) => {
  const start = withStoredKeys(openStoredKeys(machine.files, storedFile(t), one), (options) => startGossip(machine, options));
  const options = { name: 'a', bind: '127.0.0.1:0', key: one, preset: 'local', thread: false, listeners: {} } as const;
  const first = await start(options);
  await first.keys.install(two);
  await first.close();
  const second = await start(options);
  t.after(() => second.close());
  const expected = [
    { fingerprint: fingerprintOf(one), primary: true },
    { fingerprint: fingerprintOf(two), primary: false },
  ];
  assert.deepEqual(await second.keys.list(), expected);
});
