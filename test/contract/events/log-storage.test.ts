/** The behaviour of every storage of logs: LevelDB on the machine, and the plain files of the simulated world. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import type { EventLog } from '../../../src/engine/log/log.ts';
import type { LogStorage } from '../../../src/engine/log/log-storage.ts';
import { machineLogs } from '../../../src/engine/log/machine/machine-logs.ts';
import { type Files, machineFiles } from '../../../src/platform/host/files.ts';
import { initialState } from '../../../src/projections/state.ts';
import { restated } from '../../support/given.ts';
import { asNode, simulatedStorage } from '../../support/simulated-storage.ts';

const stopped = [{ type: 'node.stopped', data: { reason: 'test' } }] as const;
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');

async function contentOf(log: EventLog) {
  const batches: string[] = [];
  for await (const { first, hash } of log.read()) batches.push(`${first} ${hex(hash)}`);
  return { node: log.node, oldest: log.oldest, end: { ...log.end, hash: hex(log.end.hash) }, batches };
}

async function contentAndClose(opening: Promise<EventLog>) {
  const log = await opening;
  return contentOf(log).finally(log.close);
}

function simulated() {
  const { disk, startProcess } = simulatedStorage();
  return { logs: startProcess().logs, files: disk.files, parent: '/var/lib' };
}

for (const [name, makeStorage] of [
  ['of the machine', () => ({ logs: machineLogs, files: machineFiles, parent: tmpdir() })],
  ['of the simulated world', simulated],
] as const) {
  describe(`the logs ${name}`, () => {
    let logs: LogStorage;
    let files: Files;
    let folder: string;
    let directory: string;
    let log: EventLog;
    beforeEach(async () => {
      const storage = makeStorage();
      ({ logs, files } = storage);
      folder = files.mkdtempSync(join(storage.parent, 'opengslb-storage-'));
      directory = join(folder, 'log');
      log = await logs.openOwn(directory, asNode('ow-1'));
      for (const at of [100, 200]) await log.append(stopped, at, { sync: false });
      await log.append([restated(initialState())], 300, { sync: true });
    });
    afterEach(async () => {
      await log.close();
      files.rmSync(folder, { recursive: true });
    });

    test('keep their node, events and beginning, also in a moved directory', async () => {
      await log.deleteBefore(3);
      await log.append(stopped, 400, { sync: true });
      const before = await contentOf(log);
      assert.deepEqual([before.oldest, before.batches.length], [{ position: 3, at: 300 }, 2]);
      await log.close();
      files.renameSync(directory, join(folder, 'moved'));
      assert.deepEqual(await contentAndClose(logs.openOwn(join(folder, 'moved'), asNode('other'))), before);
    });

    test('reject another name only if it is explicit, and stay usable', async () => {
      await log.close();
      await assert.rejects(logs.openOwn(directory, asNode('other', true)), { code: 'log-of-another-node' });
      log = await logs.openOwn(directory, asNode('ow-1', true));
    });

    test('are in use until they are closed', { skip: process.platform !== 'linux' }, async () => {
      await assert.rejects(logs.openStopped(directory), { code: 'log-in-use', message: /by a running node/ });
      await assert.rejects(logs.rejectOpen(directory), { code: 'log-in-use' });
      await assert.rejects(logs.openOwn(directory, asNode('ow-1')), { code: 'log-in-use', message: /by another process/ });
      await log.close();
      await logs.rejectOpen(directory);
    });

    test('can be locked while no node has them, also if they are missing', async () => {
      await log.close();
      const unlock = await logs.lock(directory);
      assert(unlock !== undefined);
      await unlock();
      log = await logs.openOwn(directory, asNode('ow-1'));
      assert.notEqual(await logs.lock(join(folder, 'missing')), undefined);
      assert.deepEqual(files.readdirSync(folder), ['log']);
    });

    test('are not changed by reading them after a stop', async () => {
      const before = await contentOf(log);
      await log.close();
      const bytes = () => files.readdirSync(directory).map((file) => [file, hex(files.readFileSync(join(directory, file)))]);
      const stored = bytes();
      assert.deepEqual(await contentAndClose(logs.openStopped(directory)), before);
      assert.deepEqual(bytes(), stored);
    });

    test('can be read as they were at a moment, while their node appends and deletes', async () => {
      const before = await contentOf(log);
      const live = await logs.openLive(directory);
      await log.append(stopped, 400, { sync: true });
      await log.deleteBefore(3);
      assert.deepEqual(await contentOf(live).finally(live.close), before);
    });

    test('are created from the batches of another log, but not over one', async () => {
      await log.deleteBefore(3);
      const { node, start, end, read } = log.stored();
      const copy = join(folder, 'copy');
      const writer = await logs.create(copy, node, start);
      for await (const records of read(3)) for (const record of records) await writer.write(record, end);
      await writer.close();
      assert.deepEqual(await contentAndClose(logs.openStopped(copy)), await contentOf(log));
      await assert.rejects(logs.create(copy, node, start), { code: 'log-in-use', message: /already contains a log/ });
    });

    test('report a directory without a log', async () => {
      for (const open of [logs.openStopped, logs.openLive]) await assert.rejects(open(folder), { code: 'log-closed' });
    });

    test('report damage, and the loss of synced batches', async () => {
      // LevelDB tells damage from a torn write only by a later block of its file.
      await log.append(Array(5_000).fill(stopped[0]), 400, { sync: true });
      await log.append(stopped, 500, { sync: true });
      await log.close();
      const path = join(directory, files.readdirSync(directory).find((file) => file.endsWith('.log')) ?? 'CURRENT');
      const bytes = files.readFileSync(path);
      files.writeFileSync(path, bytes.subarray(0, -10));
      await assert.rejects(logs.openOwn(directory, asNode('ow-1')), { code: 'log-tail-lost' });
      bytes.write('T', bytes.indexOf('test'));
      files.writeFileSync(path, bytes);
      await assert.rejects(logs.openOwn(directory, asNode('ow-1')), { code: 'log-broken' });
    });
  });
}
