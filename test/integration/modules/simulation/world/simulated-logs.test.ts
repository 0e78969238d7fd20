/** Simulated logs under the faults of their disk and their process. `test/contract/events` compares the rest with LevelDB. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EventLog } from '../../../../../src/engine/log/log.ts';
import { asNode, simulatedStorage } from '../../../../support/simulated-storage.ts';

const directory = '/var/lib/opengslb/log';
const stopped = [{ type: 'node.stopped', data: { reason: 'test' } }] as const;

async function timesIn(log: EventLog): Promise<number[]> {
  const times: number[] = [];
  for await (const { at } of log.read()) times.push(at);
  return times;
}

test('a power loss keeps the synced batches, and a beginning of the others', async () => {
  const lengths = new Set<number>();
  for (let seed = 1; seed <= 30; seed += 1) {
    const { disk, startProcess } = simulatedStorage(seed);
    const { lifetime, logs } = startProcess();
    const log = await logs.openOwn(directory, asNode('ow-1'));
    for (const at of [1, 2, 3, 4, 5]) await log.append(stopped, at, { sync: at === 2 });
    lifetime.end('power-loss');
    disk.cutPower();
    const next = await startProcess().logs.openOwn(directory, asNode('ow-1'));
    const { position } = next.end;
    await next.append(stopped, 9, { sync: true });
    assert.deepEqual(await timesIn(next), [...[1, 2, 3, 4, 5].slice(0, position), 9]);
    lengths.add(position);
  }
  assert.deepEqual([...lengths].sort(), [2, 3, 4, 5]);
});

test('a lock moves with its directory, and ends with its process, which loses no written batch', async () => {
  const { disk, startProcess } = simulatedStorage();
  const [node, { logs }] = [startProcess(), startProcess()];
  await (await node.logs.openOwn(directory, asNode('ow-1'))).append(stopped, 1, { sync: false });
  disk.files.renameSync(directory, '/var/lib/moved');
  assert.equal(await logs.lock('/var/lib/moved'), undefined);
  node.lifetime.end('exit');
  const unlock = await logs.lock('/var/lib/moved');
  await assert.rejects(logs.openOwn('/var/lib/moved', asNode('ow-1')), { code: 'log-in-use' });
  await unlock?.();
  assert.deepEqual(await timesIn(await logs.openOwn('/var/lib/moved', asNode('ow-1'))), [1]);
});

for (const [moment, before] of [
  ['before the first start', []],
  ['before a later start', [1]],
  ['while the node runs', [1]],
] as const) {
  test(`a disk that fills ${moment} gets the buffered batches once it has space`, async () => {
    const { disk, startProcess } = simulatedStorage();
    const open = () => startProcess().logs.openOwn(directory, asNode('ow-1'));
    let log = before.length === 0 ? undefined : await open();
    await log?.append(stopped, 1, { sync: true });
    if (moment === 'before a later start') log = await log?.close().then(() => undefined);
    const free = disk.fill();
    log ??= await open();
    await assert.rejects(log.append(stopped, 2, { sync: true }), { code: 'log-unavailable' });
    log.buffer(stopped, 3);
    await assert.rejects(log.reopen(), { code: 'log-unavailable' });
    assert.deepEqual(await timesIn(log), before);
    free();
    await log.reopen();
    await log.append(stopped, 4, { sync: true });
    await log.close();
    disk.cutPower();
    assert.deepEqual(await timesIn(await open()), [...before, 3, 4]);
  });
}
