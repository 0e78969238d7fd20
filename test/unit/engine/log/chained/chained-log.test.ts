/** The calls of the log to its store, and their order: the test store records them and can fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codec } from '../../../../../src/engine/log/batch-codec.ts';
import type { BatchStore } from '../../../../../src/engine/log/batch-store.ts';
import { openChainedLog } from '../../../../../src/engine/log/chained/chained-log.ts';
import type { StoredRecord } from '../../../../../src/engine/log/hash-chain.ts';
import { noHash } from '../../../../../src/engine/log/log.ts';
import type { NewEvent } from '../../../../../src/events/event.ts';
import { initialState } from '../../../../../src/projections/state.ts';
import { restated } from '../../../../support/given.ts';

const facts: readonly NewEvent[] = [{ type: 'node.stopped', data: { reason: 'x' } }];
const end = { position: 0, at: 0, hash: noHash };

function open(failing: { write?: boolean; sync?: boolean; early?: boolean; recover?: boolean } = {}, bufferBytesMax?: number) {
  const calls: string[] = [];
  /** The written records, and an action while deleted space is reclaimed. */
  const records = { written: [] as StoredRecord[], giveBack: () => {} };
  const full = new Error('the disk', { cause: new Error('no space left') });
  const later = () => new Promise((resolve) => setImmediate(resolve));
  const store: BatchStore = {
    async write(record, { position }, sync) {
      const { first } = record;
      calls.push(`write ${first}-${position}${sync ? ' sync' : ''}`);
      await later();
      if (failing.write) throw full;
      records.written.push(record);
      calls.push('written');
      return sync || failing.early === true;
    },
    async sync({ position }) {
      calls.push(`sync ${position}`);
      await later();
      if (failing.sync) throw full;
    },
    async recover({ position: from }, records, { position: to }) {
      calls.push(`recover ${from} ${records.map(({ first }) => first)} ${to}`);
      await later();
      if (failing.recover) throw full;
    },
    async *read(from) {
      yield records.written.filter(({ first }) => first >= from);
    },
    async recordStart({ position }) {
      calls.push(`begins ${position}`);
    },
    async remove(from, before) {
      calls.push(`remove ${from} ${before}`);
      return undefined;
    },
    async reclaim(from, before) {
      calls.push(`reclaim ${from} ${before}`);
      records.giveBack();
    },
    size: async () => 0,
    async close() {
      calls.push('close');
    },
  };
  return {
    calls,
    refusing: failing,
    records,
    log: openChainedLog({ store, node: 'ow-1', codec, end, ...(bufferBytesMax !== undefined && { bufferBytesMax }) }),
  };
}

test('syncs only if there is something to sync, and merges concurrent calls', async () => {
  const { calls, log } = open();
  await log.sync();
  await log.append(facts, 1, { sync: true });
  await log.sync();
  await log.append(facts, 1, { sync: false });
  await Promise.all([log.sync(), log.sync(), log.sync()]);
  await log.close();
  assert.deepEqual(calls, ['write 1-1 sync', 'written', 'write 2-2', 'written', 'sync 2', 'close']);
});

test('a sync waits for a running write', async () => {
  const { calls, log } = open();
  await Promise.all([log.append(facts, 1, { sync: false }), log.sync()]);
  assert.deepEqual(calls, ['write 1-1', 'written', 'sync 1']);
});

test('does not sync again after the store synced on its own', async () => {
  const { calls, log } = open({ early: true });
  await log.append(facts, 1, { sync: false });
  assert.equal(log.synced.position, 1);
  await log.sync();
  assert.deepEqual(calls, ['write 1-1', 'written']);
});

test('close syncs the remaining batches and closes the store once', async () => {
  const { calls, log } = open();
  const appended = log.append(facts, 1, { sync: false });
  await Promise.all([appended, log.close(), log.close()]);
  assert.deepEqual(calls, ['write 1-1', 'written', 'sync 1', 'close']);
});

test('rejects calls after close', async () => {
  const { calls, log } = open();
  const closing = log.close();
  await assert.rejects(log.append(facts, 1, { sync: true }), { code: 'log-closed' });
  await assert.rejects(log.sync(), { code: 'log-closed' });
  await closing;
  assert.deepEqual(calls, ['close']);
});

const unavailable = { name: 'LogError', code: 'log-unavailable', message: 'The log cannot be written: no space left.' };

test('a failed batch is not appended, and no other is written after it', async () => {
  const { calls, refusing: failing, log } = open({ write: true });
  await assert.rejects(log.append(facts, 1, { sync: true }), unavailable);
  assert.deepEqual([log.end, log.synced], [end, end]);
  failing.write = false;
  await assert.rejects(log.append(facts, 1, { sync: true }), unavailable);
  await assert.rejects(log.sync(), unavailable);
  await log.close();
  assert.deepEqual(calls, ['write 1-1 sync', 'close']);
});

test('close reports a failed sync and closes the store', async () => {
  const { calls, refusing: failing, log } = open({ sync: true });
  await log.append(facts, 1, { sync: false });
  await assert.rejects(log.sync(), unavailable);
  assert.deepEqual([log.end.position, log.synced.position], [1, 0]);
  failing.sync = false;
  await assert.rejects(log.append(facts, 1, { sync: false }), unavailable);
  await log.close();
  assert.deepEqual(calls, ['write 1-1', 'written', 'sync 1', 'close']);

  const other = open({ sync: true });
  await other.log.append(facts, 1, { sync: false });
  await assert.rejects(other.log.close(), unavailable);
  assert.equal(other.calls.at(-1), 'close');
});

test('deletion records the new beginning first, then removes batches, and syncs concurrent writes', async () => {
  const { calls, log, records } = open();
  await log.append(facts, 1, { sync: true });
  await log.append([restated(initialState())], 1, { sync: true });
  await log.append(facts, 1, { sync: false });
  calls.length = 0;
  records.giveBack = () => void log.append(facts, 1, { sync: false });
  await log.deleteBefore(2);
  await log.sync();
  assert.deepEqual(calls, ['begins 2', 'remove 1 2', 'sync 3', 'reclaim 1 2', 'write 4-4 sync', 'written']);
});

test('buffers batches during a disk failure with their final positions and hash', async () => {
  const { calls, refusing: failing, log } = open({ write: true });
  await assert.rejects(log.append(facts, 1, { sync: true }), unavailable);
  const held = [log.buffer(facts, 2), log.buffer([...facts, ...facts], 3)];
  assert.deepEqual([held[0]?.last, held[1]?.first, held[1]?.last, log.end.position, log.synced.position], [1, 2, 3, 3, 0]);
  await assert.rejects(log.append(facts, 3, { sync: true }), unavailable);
  assert.throws(() => log.buffer(facts, 2), /I2/);
  failing.write = false;
  await log.reopen();
  assert.deepEqual([log.synced, log.bufferedBytes], [log.end, 0]);
  const { last } = await log.append(facts, 3, { sync: true });
  assert.equal(last, 4);
  assert.deepEqual(calls, ['write 1-1 sync', 'recover 0 1,2 3', 'write 4-4 sync', 'written']);
});

test('writes unsynced batches again after a disk failure', async () => {
  const { calls, log } = open({ sync: true });
  await log.append(facts, 1, { sync: true });
  await log.append(facts, 1, { sync: false });
  await assert.rejects(log.sync(), unavailable);
  log.buffer(facts, 1);
  await log.reopen();
  assert.equal(calls.at(-1), 'recover 1 2,3 3');
});

test('keeps the buffer while reopening fails', async () => {
  const { refusing: failing, log } = open({ write: true, recover: true });
  await assert.rejects(log.append(facts, 1, { sync: true }), unavailable);
  log.buffer(facts, 1);
  await assert.rejects(log.reopen(), unavailable);
  assert.equal(log.synced.position, 0);
  log.buffer(facts, 1);
  failing.recover = false;
  await log.reopen();
  assert.equal(log.synced.position, 2);
});

test('buffers only during a disk failure, up to the limit', async () => {
  const { log } = open({ write: true });
  assert.throws(() => log.buffer(facts, 1), /buffered only while the disk fails/);
  await assert.rejects(log.append(facts, 1, { sync: true }), unavailable);
  await assert.rejects(async () => {
    const small = open({ write: true }, 120).log;
    await small.append(facts, 1, { sync: true }).catch(() => undefined);
    assert.ok(small.buffer(facts, 1) && small.buffer(facts, 1));
    assert.equal(small.buffer(facts, 1), undefined);
    assert.equal(small.end.position, 2);
    await small.append(facts, 1, { sync: true });
  }, unavailable);
});
