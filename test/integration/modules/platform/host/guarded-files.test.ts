/** Opening a named pipe hangs until its other end is opened, as a call does on a disk that hangs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { createGuardedFiles } from '../../../../../src/platform/host/guarded-files.ts';
import { diskRemedyOf, isDiskHung } from '../../../../../src/platform/synced-files.ts';
import { until } from '../../../../support/until.ts';

const options = { skip: process.platform !== 'linux' && 'needs Linux', timeout: 30_000 };

function hangingFile(context: TestContext) {
  const folder = mkdtempSync(`${tmpdir()}/opengslb-hung-`);
  const path = `${folder}/pipe`;
  execFileSync('mkfifo', [path]);
  let otherEnd: number | undefined;
  const thaw = () => (otherEnd ??= openSync(path, 'r+'));
  context.after(() => {
    closeSync(thaw());
    rmSync(folder, { recursive: true });
  });
  return { files: createGuardedFiles(), folder, path, thaw };
}

test('a synchronous write that hangs fails, later ones are not begun, and reads continue', options, async (context) => {
  const { files, folder, path, thaw } = hangingFile(context);
  assert.throws(() => files.openSync(path, 'w'), { code: 'ETIMEDOUT', path });
  assert.throws(
    () => files.mkdirSync(`${folder}/rejected`),
    (error) => /does not respond/.test(diskRemedyOf(error)),
  );
  assert.equal(files.statSync(path).mtime.getTime() > 0, true);
  thaw();
  await until(() =>
    Promise.resolve()
      .then(() => files.mkdirSync(`${folder}/later`, { recursive: true }))
      .catch(() => undefined),
  );
  assert.deepEqual(files.readdirSync(folder), ['later', 'pipe']);
});

test('while a read hangs, no file counts as missing', options, (context) => {
  const { files, path } = hangingFile(context);
  assert.throws(() => files.openSync(path, 'r'), isDiskHung);
  assert.throws(() => files.existsSync(path), isDiskHung);
  assert.match(files.readFileSync('/proc/meminfo', 'utf8'), /MemTotal/);
});

test('writes that hang in the background leave threads for reads and for zlib', options, async (context) => {
  const { files, folder, path, thaw } = hangingFile(context);
  const writes = Array.from({ length: 64 }, () => files.promises.appendFile(path, 'a'));
  assert.deepEqual(await files.promises.readdir(folder), ['pipe']);
  await promisify(gzip)('a');
  thaw();
  await Promise.all(writes);
});
