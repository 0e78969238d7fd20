import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Files } from '../../../../../src/platform/host/files.ts';
import { createDisk } from '../../../../../src/simulation/world/disk/disk.ts';
import { createLifetime } from '../../../../../src/simulation/world/lifetime.ts';
import { createScheduler } from '../../../../../src/simulation/world/scheduler.ts';
import { leftByPowerLoss, textIn } from '../../../../support/power-loss.ts';

function given(seed = 1) {
  const scheduler = createScheduler(1000);
  const disk = createDisk({ scheduler, seed, name: 'ns1' });
  const lifetime = createLifetime(scheduler);
  return { scheduler, disk, lifetime, files: disk.filesFor(lifetime) };
}

function sync(files: Files, path: string): void {
  files.fsyncSync(files.openSync(path, 'r'));
}

const withOld = (files: Files) => files.writeFileSync('/etc/a', 'old');
const namesIn = (files: Files) => ['/etc', '/root'].map((folder) => files.readdirSync(folder).join('')).join('|');

test('a power loss keeps, drops or tears what was appended, and never what was synced', async () => {
  const run = (files: Files) => {
    files.writeFileSync('/etc/a', '+', { flag: 'a', flush: true });
    for (const text of ['12', '3']) files.writeFileSync('/etc/a', text, { flag: 'a' });
  };
  const { afterwards } = await leftByPowerLoss({ given: withOld, run, look: textIn('/etc/a'), seeds: 200 });
  assert.deepEqual(afterwards, ['old+', 'old+\0\0', 'old+1', 'old+1\0', 'old+12', 'old+12\0', 'old+123']);
});

test('a power loss takes back an unsynced overwrite and truncation', async () => {
  const run = (files: Files) => {
    files.writeFileSync('/etc/a', 'X', { flag: 'r+' });
    files.truncateSync('/etc/a', 2);
  };
  assert.deepEqual((await leftByPowerLoss({ given: withOld, run, look: textIn('/etc/a') })).afterwards, ['\0ld', 'Xl', 'Xld', 'old']);
});

test('unsynced entries survive in their order, even those of synced files, and a rename is atomic', async () => {
  const run = (files: Files) => {
    files.writeFileSync('/etc/b', 'new', { flush: true });
    files.renameSync('/etc/a', '/root/a');
    files.rmSync('/etc/b');
  };
  assert.deepEqual((await leftByPowerLoss({ given: withOld, run, look: namesIn })).afterwards, ['ab|', 'a|', 'b|a', '|a']);
});

test('syncing a folder makes its own entries durable, and both sides of a rename', async () => {
  const create = (files: Files) => {
    for (const path of ['/etc/b', '/root/c']) files.writeFileSync(path, '');
    sync(files, '/root');
  };
  assert.deepEqual((await leftByPowerLoss({ run: create, look: namesIn })).afterwards, ['b|c', '|c']);
  const move = (files: Files) => {
    files.writeFileSync('/etc/b', '');
    files.renameSync('/etc/b', '/root/b');
    sync(files, '/root');
  };
  assert.deepEqual((await leftByPowerLoss({ run: move, look: namesIn })).afterwards, ['|b']);
});

test('permissions are durable once their file is synced', async () => {
  const run = (files: Files) => {
    files.chmodSync('/etc/a', 0o640);
    sync(files, '/etc/a');
    files.chmodSync('/etc/a', 0o644);
  };
  const look = (files: Files) => files.statSync('/etc/a').mode.toString(8);
  assert.deepEqual((await leftByPowerLoss({ given: withOld, run, look })).afterwards, ['100640', '100644']);
});

test('a rename without a sync of the file can leave neither the old nor the new content', async () => {
  const run = (files: Files) => {
    files.writeFileSync('/etc/a.new', 'new');
    files.renameSync('/etc/a.new', '/etc/a');
    sync(files, '/etc');
  };
  assert((await leftByPowerLoss({ given: withOld, run, look: textIn('/etc/a') })).afterwards.includes(''));
});

test('a power loss empties the folders that are in memory', () => {
  const { disk } = given();
  const paths = ['/run/a', '/tmp/a', '/dev/shm/a', '/var/lib/a', 'a'];
  for (const path of paths) disk.files.writeFileSync(path, 'a');
  disk.cutPower();
  assert.deepEqual(paths.filter(disk.files.existsSync), ['/var/lib/a', 'a']);
  assert.equal(disk.files.realpathSync('../etc/../root/./a'), '/root/a');
});

test('a process that has ended runs on without an error and without an effect', () => {
  const { disk, lifetime, files } = given();
  withOld(disk.files);
  const descriptor = files.openSync('/etc/a', 'a');
  lifetime.end('exit');
  disk.fill();
  disk.onOperation(() => assert.fail('an ended process is not reported'));
  files.writeSync(descriptor, '+');
  files.renameSync('/etc/a', '/etc/b');
  assert.equal(files.readFileSync('/etc/b', 'utf8'), 'old+');
  assert.equal(disk.files.readFileSync('/etc/a', 'utf8'), 'old');
  assert.equal(namesIn(disk.files), 'a|');
});

test('a full disk rejects what needs space until every period has ended', () => {
  const { disk, files } = given();
  withOld(files);
  const [first, second] = [disk.fill(), disk.fill()];
  first();
  assert.throws(() => files.writeFileSync('/etc/b', 'new'), { message: 'ENOSPC: no space left on device, write' });
  assert.throws(() => files.mkdirSync('/etc/c'), { code: 'ENOSPC' });
  files.renameSync('/etc/b', '/etc/c');
  files.rmSync('/etc/a');
  second();
  files.writeFileSync('/etc/b', 'new');
  assert.equal(namesIn(files), 'bc|');
});

test('an image stays as it was taken, and a wiped disk is new', () => {
  const { disk, files } = given();
  withOld(files);
  files.linkSync('/etc/a', '/etc/b');
  const image = disk.copy();
  for (let round = 0; round < 2; round += 1) {
    files.writeFileSync('/etc/a', 'new', { flag: 'r+' });
    assert.equal(files.readFileSync('/etc/b', 'utf8'), 'new');
    disk.restore(image);
    assert.equal(files.readFileSync('/etc/b', 'utf8'), 'old');
  }
  disk.wipe();
  assert.equal(namesIn(files), '|');
});

test('a call in the background takes effect in a later event of its process', async () => {
  const { scheduler, lifetime, files } = given();
  const resume = lifetime.pause();
  for (const text of ['a', 'b']) void files.promises.appendFile('/etc/a', text);
  await scheduler.runUntil(2000);
  assert(!files.existsSync('/etc/a'));
  resume();
  await scheduler.runUntil(3000);
  assert.equal(files.readFileSync('/etc/a', 'utf8'), 'ab');
  assert.equal(files.statSync('/etc/a').mtimeMs, 2000);
});

test('an option that the disk does not know is an error', () => {
  assert.throws(() => given().files.statSync('/etc', { bigint: true }), /does not support the option bigint/);
});

test('a call in the background waits until every hang has ended, and then for a slow disk', async () => {
  const { scheduler, disk, files } = given();
  void files.promises.appendFile('/etc/a', 'a');
  const ends = [disk.hang(), disk.hang()];
  disk.slow(500);
  void files.promises.appendFile('/etc/a', 'b');
  for (const end of ends) {
    await scheduler.runUntil(scheduler.now() + 1000);
    assert(!disk.files.existsSync('/etc/a'));
    end();
  }
  await scheduler.runUntil(4000);
  assert.equal(files.readFileSync('/etc/a', 'utf8'), 'ab');
  assert.equal(files.statSync('/etc/a').mtimeMs, 3501);
});

test('a synchronous call that would block a node fails, and is listed', () => {
  const { disk, lifetime } = given();
  const files = disk.filesFor(lifetime, () => true);
  const descriptor = files.openSync('/etc/a', 'w');
  const end = disk.hang();
  assert.throws(() => files.fsyncSync(descriptor), { code: 'ETIMEDOUT' });
  files.mkdirSync('/run/a');
  end();
  files.fsyncSync(descriptor);
  assert.deepEqual(disk.blockingCalls, [{ operation: 'fsyncSync', path: '/etc/a' }]);
});
