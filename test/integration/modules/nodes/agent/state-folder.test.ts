import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, beforeEach, describe, it, test } from 'node:test';
import { z } from 'zod';
import { IdentityError } from '../../../../../src/cluster/identity/own-certificate.ts';
import { countBoot, openPins, openStateFolder } from '../../../../../src/nodes/agent/state-folder.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';

const root = mkdtempSync(join(tmpdir(), 'opengslb-state-'));
after(() => rmSync(root, { recursive: true }));
const schema = z.strictObject({ count: z.int() });

test('creates folder and files with access for this user only', () => {
  const folder = openStateFolder(machine, join(root, 'made/agent'));
  folder.write('count.json', { count: 1 });
  assert.equal(statSync(folder.path).mode & 0o777, 0o700);
  assert.equal(statSync(join(folder.path, 'count.json')).mode & 0o777, 0o600);
});

test('reads the last written value after a restart', () => {
  const folder = openStateFolder(machine, join(root, 'kept'));
  assert.equal(folder.read('count.json', schema), undefined);
  folder.write('count.json', { count: 1 });
  folder.write('count.json', { count: 2 });
  assert.deepEqual(openStateFolder(machine, join(root, 'kept')).read('count.json', schema), { count: 2 });
  assert.deepEqual(readdirSync(folder.path), ['count.json']);
});

test('ignores an incomplete file of a killed process', () => {
  const folder = openStateFolder(machine, join(root, 'unfinished'));
  folder.write('count.json', { count: 1 });
  writeFileSync(join(folder.path, 'count.json.new'), '{"cou');
  assert.deepEqual(folder.read('count.json', schema), { count: 1 });
  folder.write('count.json', { count: 2 });
  assert.deepEqual(folder.read('count.json', schema), { count: 2 });
});

test('rejects a folder that other users can read, with the chmod command', () => {
  const path = join(root, 'open');
  mkdirSync(path);
  chmodSync(path, 0o750);
  assert.throws(() => openStateFolder(machine, path), {
    code: 'state-exposed',
    message: /mode 750/,
    remedy: new RegExp(`^chmod 700 ${path}; `),
  });
});

test('rejects a file in place of the folder, and a folder in place of a file', () => {
  writeFileSync(join(root, 'file'), '');
  assert.throws(() => openStateFolder(machine, join(root, 'file')), { code: /state-unavailable|state-damaged/ });
  const folder = openStateFolder(machine, join(root, 'nested'));
  mkdirSync(join(folder.path, 'count.json'));
  assert.throws(() => folder.read('count.json', schema), { code: 'state-unavailable', message: /count\.json cannot be used/ });
});

for (const [name, text] of [
  ['invalid JSON', '{"count": 1'],
  ['JSON of another schema', '{"count": "one"}'],
  ['no text', ''],
  ['too much text', `{"count": 1}${' '.repeat(2_000_000)}`],
] as const) {
  test(`rejects a file with ${name}, and does not change it`, () => {
    const folder = openStateFolder(machine, join(root, `damaged-${name}`));
    writeFileSync(join(folder.path, 'count.json'), text);
    assert.throws(() => folder.read('count.json', schema), { code: 'state-damaged', remedy: /backup/ });
    assert.equal(readFileSync(join(folder.path, 'count.json'), 'utf8'), text);
  });
}

test('keeps the pin of an overwatch over restarts, and rejects another certificate under its name', () => {
  const [one, other] = ['1'.repeat(64), '2'.repeat(64)];
  const pins = openPins(openStateFolder(machine, join(root, 'pins')));
  assert.equal(pins.fingerprintOf('o1'), undefined);
  assert.deepEqual(
    [pins.pin('o1', one), pins.pin('o1', one), pins.pin('o1', other), pins.pin('__proto__', other)],
    ['pinned', 'known', 'refused', 'pinned'],
  );
  const again = openPins(openStateFolder(machine, join(root, 'pins')));
  assert.deepEqual(
    [again.fingerprintOf('o1'), again.fingerprintOf('__proto__'), again.fingerprintOf('constructor')],
    [one, other, undefined],
  );
});

test('replaces the pin of the previous certificate only', () => {
  const [one, two, three] = ['1'.repeat(64), '2'.repeat(64), '3'.repeat(64)];
  const pins = openPins(openStateFolder(machine, join(root, 'rotated')));
  pins.pin('o1', one);
  assert.deepEqual([pins.pin('o1', three, two), pins.pin('o1', two, one), pins.pin('o1', one)], ['refused', 'pinned', 'refused']);
  assert.equal(openPins(openStateFolder(machine, join(root, 'rotated'))).fingerprintOf('o1'), two);
});

test('limits the number of pins', () => {
  const pins = openPins(openStateFolder(machine, join(root, 'many')));
  const outcomes = Array.from({ length: 300 }, (_, index) => pins.pin(`o${index}`, 'a'.repeat(64)));
  assert.deepEqual(outcomes.filter((outcome) => outcome === 'pinned').length, 256);
  assert.equal(pins.fingerprintOf('o299'), undefined);
  assert(existsSync(join(root, 'many')));
});

describe('boot number', () => {
  const now = 1_800_000_000_999;
  let folder = '';
  let path = '';
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-boot-'));
    path = join(folder, 'state', 'boot');
  });
  afterEach(() => {
    chmodSync(folder, 0o700);
    rmSync(folder, { recursive: true });
  });

  const writeBootFile = (text: string) => {
    mkdirSync(join(folder, 'state'), { recursive: true });
    writeFileSync(path, text);
  };

  const rows = [
    ['no file', undefined, 1_800_000_000],
    ['an empty file', '', 1_800_000_000],
    ['a truncated number', '18000', 1_800_000_000],
    ['other text', 'boot\n', 1_800_000_000],
    ['a higher number', '1900000000\n', 1_900_000_001],
    ['the current second', '1800000000\n', 1_800_000_001],
    ['a lower number', '1700000000\n', 1_800_000_000],
  ] as const;
  for (const [what, text, boot] of rows) {
    it(`${what}: ${boot}`, () => {
      if (text !== undefined) writeBootFile(text);
      assert.equal(countBoot(machine.files, path, now), boot);
      assert.equal(readFileSync(path, 'utf8'), `${boot}\n`);
    });
  }

  it('increases when the clock stands still or is set back', () => {
    assert.deepEqual(
      [countBoot(machine.files, path, now), countBoot(machine.files, path, now), countBoot(machine.files, path, 0)],
      [1_800_000_000, 1_800_000_001, 1_800_000_002],
    );
    assert.deepEqual(readdirSync(join(folder, 'state')), ['boot']);
    assert.equal(statSync(path).mode & 0o777, 0o600);
    assert.equal(statSync(join(folder, 'state')).mode & 0o777, 0o700);
  });

  it('throws an error with the path if the file is not accessible', () => {
    mkdirSync(path, { recursive: true });
    assert.throws(
      () => countBoot(machine.files, path, now),
      (error) => error instanceof IdentityError && error.code === 'identity-unavailable' && error.message.includes(path),
    );
  });
});
