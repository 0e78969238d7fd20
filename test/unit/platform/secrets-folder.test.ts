import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { machine } from '../../../src/platform/host/machine.ts';
import { openSecretsFolder, SecretsError, type SecretsErrorCode } from '../../../src/platform/secrets-folder.ts';
import { newFolder } from '../inputs/configuration/folder.ts';

const modeOf = (path: string) => statSync(path).mode & 0o777;

function refused(code: SecretsErrorCode, remedy: RegExp): (error: unknown) => boolean {
  return (error) => error instanceof SecretsError && error.code === code && remedy.test(error.remedy);
}

test('creates the folder and the key with permissions for this user only', (t) => {
  const folder = join(newFolder(t), 'data', 'secrets');
  const opened = openSecretsFolder(machine, folder);
  assert.equal(opened.path, folder);
  assert.equal(opened.redactionKey.length, 32);
  assert.equal(modeOf(folder), 0o700);
  assert.equal(modeOf(join(folder, 'redaction.key')), 0o600);
  assert.deepEqual(readdirSync(folder), ['redaction.key']);
});

test('returns the same key again, and another key for another folder', (t) => {
  const folder = join(newFolder(t), 'secrets');
  const { redactionKey } = openSecretsFolder(machine, folder);
  assert.deepEqual(openSecretsFolder(machine, folder).redactionKey, redactionKey);
  assert.notDeepEqual(openSecretsFolder(machine, join(newFolder(t), 'secrets')).redactionKey, redactionKey);
  assert.deepEqual(new Uint8Array(readFileSync(join(folder, 'redaction.key'))), redactionKey);
});

test('replaces an incomplete key after a crash', (t) => {
  const folder = join(newFolder(t), 'secrets');
  mkdirSync(folder, { mode: 0o700 });
  writeFileSync(join(folder, 'redaction.key.new'), 'half', { mode: 0o666 });
  assert.equal(openSecretsFolder(machine, folder).redactionKey.length, 32);
  assert.deepEqual(readdirSync(folder), ['redaction.key']);
  assert.equal(modeOf(join(folder, 'redaction.key')), 0o600);
});

test('rejects a folder that other users can access', (t) => {
  const folder = join(newFolder(t), 'secrets');
  openSecretsFolder(machine, folder);
  chmodSync(folder, 0o750);
  assert.throws(() => openSecretsFolder(machine, folder), refused('secrets-exposed', /^chmod 700 .*secrets; on a mount/));
});

test('rejects a key that other users can read', (t) => {
  const folder = join(newFolder(t), 'secrets');
  openSecretsFolder(machine, folder);
  chmodSync(join(folder, 'redaction.key'), 0o640);
  assert.throws(() => openSecretsFolder(machine, folder), refused('secrets-exposed', /^chmod 600 .*redaction\.key; on a mount/));
});

for (const [what, content] of [
  ['short', Buffer.alloc(31)],
  ['long', Buffer.alloc(33)],
  ['empty', Buffer.alloc(0)],
] as const) {
  test(`rejects a ${what} key and does not replace it`, (t) => {
    const folder = join(newFolder(t), 'secrets');
    mkdirSync(folder, { mode: 0o700 });
    writeFileSync(join(folder, 'redaction.key'), content, { mode: 0o600 });
    assert.throws(() => openSecretsFolder(machine, folder), refused('secrets-damaged', /restore it/));
    assert.deepEqual(readFileSync(join(folder, 'redaction.key')), content);
  });
}

test('rejects a file or link in place of the folder or the key', (t) => {
  const folder = newFolder(t);
  writeFileSync(join(folder, 'file'), '');
  assert.throws(() => openSecretsFolder(machine, join(folder, 'file')), SecretsError);
  assert.throws(() => openSecretsFolder(machine, join(folder, 'file', 'secrets')), refused('secrets-unavailable', /data_dir/));

  const real = join(folder, 'real');
  openSecretsFolder(machine, real);
  symlinkSync(real, join(folder, 'link'));
  assert.throws(() => openSecretsFolder(machine, join(folder, 'link')), refused('secrets-damaged', /move it/));

  const other = join(folder, 'other');
  mkdirSync(other, { mode: 0o700 });
  symlinkSync(join(real, 'redaction.key'), join(other, 'redaction.key'));
  assert.throws(() => openSecretsFolder(machine, other), SecretsError);
});
