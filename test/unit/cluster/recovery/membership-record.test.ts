import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { overwatchPaths } from '../../../../src/cluster/identity/node-identity.ts';
import { openIdentity, rotateIdentity } from '../../../../src/cluster/identity/own-certificate.ts';
import {
  isOfAnotherHost,
  readMembership,
  recordPath,
  restoreIdentity,
  writeMembership,
} from '../../../../src/cluster/recovery/membership-record.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const now = Date.UTC(2026, 11, 1);
const logger = { warn() {} };

async function recorded(test: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-record-'));
  test.after(() => rmSync(folder, { recursive: true }));
  const paths = overwatchPaths(join(folder, 'secrets'), 'ns1');
  const first = openIdentity(machine, paths, now);
  const older = [paths.certPath, paths.keyPath].map((path) => [path, readFileSync(path)] as const);
  const { fingerprint } = rotateIdentity(machine, paths, first, now).certificate;
  await writeMembership(machine.files, folder, { node: 'ns1', position: 7, members: [] });
  function afterStart() {
    restoreIdentity(machine.files, folder, readMembership(machine.files, folder, 'ns1', logger) ?? assert.fail());
    return openIdentity(machine, paths, now);
  }
  return { folder, paths, older, fingerprint, afterStart };
}

it('brings back each lost file of the identity', async (test) => {
  const { paths, fingerprint, afterStart } = await recorded(test);
  for (const path of [paths.keyPath, paths.certPath, `${paths.certPath}.previous`]) {
    rmSync(path);
    const { certificate, rotation } = afterStart();
    assert.deepEqual([certificate.fingerprint, rotation !== null], [fingerprint, true]);
  }
});

it('lets only the owner read the private keys that it brings back', {
  skip: process.platform === 'win32' && 'needs Linux',
}, async (test) => {
  const { folder, paths } = await recorded(test);
  const keys = [paths.keyPath, `${paths.keyPath}.earlier`];
  for (const path of keys) rmSync(path);
  // Another mask would hide a wrong mode.
  const mask = process.umask(0o022);
  test.after(() => process.umask(mask));
  restoreIdentity(machine.files, folder, readMembership(machine.files, folder, 'ns1', logger) ?? assert.fail());
  assert.deepEqual(
    keys.map((path) => statSync(path).mode & 0o777),
    [0o600, 0o600],
  );
});

it('replaces the identity of a backup from before its renewal, and keeps any other', async (test) => {
  const { paths, older, fingerprint, afterStart } = await recorded(test);
  for (const [path, content] of older) writeFileSync(path, content);
  assert.equal(afterStart().certificate.fingerprint, fingerprint);
  for (const [path] of older) rmSync(path);
  const other = openIdentity(machine, paths, now).certificate.fingerprint;
  assert.equal(afterStart().certificate.fingerprint, other);
});

it('ignores the record of another node, but not a damaged one', async (test) => {
  const { folder } = await recorded(test);
  assert.equal(readMembership(machine.files, folder, 'ns2', logger), undefined);
  writeFileSync(recordPath(folder), '{"version":1,');
  assert.equal(readMembership(machine.files, folder, 'ns1', logger)?.position, 0);
});

it('tells a backup from before a renewal from one of a replaced host', async (test) => {
  const [{ folder, older }, replaced] = [await recorded(test), await recorded(test)];
  assert.equal(isOfAnotherHost(machine.files, folder, replaced.folder), true);
  for (const [path, content] of older) writeFileSync(path.replace(folder, replaced.folder), content);
  assert.equal(isOfAnotherHost(machine.files, folder, replaced.folder), false);
});
