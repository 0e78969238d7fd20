/** A log directory that another thread reads has the same content, and the same errors, as one that this thread reads. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Worker } from 'node:worker_threads';
import { ClassicLevel } from 'classic-level';
import { openLevelLog } from '../../../src/engine/log/level-log.ts';
import { keyOfPosition } from '../../../src/engine/log/level-records.ts';
import { type EventLog, LogError } from '../../../src/engine/log/log.ts';
import { openThreadedLog } from '../../../src/engine/log/threaded-log.ts';
import type { Event } from '../../../src/events/event.ts';
import { a, checked } from '../../support/given.ts';

const batches = 5_000;
const threadAfter = 500;
let directory: string;
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'opengslb-threaded-'));
  const log = await openLevelLog({ directory, node: 'ow-1' });
  for (let index = 1; index <= batches; index += 1) await log.append([checked(a, 'ok'), checked(a, 'failed')], index, { sync: false });
  await log.close();
});
after(() => rm(directory, { recursive: true }));

async function contentOf(log: EventLog) {
  const { node, oldest, end } = log;
  const events = [];
  try {
    for await (const group of log.readEvents()) events.push(...group);
  } finally {
    await log.close();
  }
  return { node, oldest, end: { ...end, hash: Buffer.from(end.hash).toString('hex') }, events };
}

const isBroken = (error: unknown) => error instanceof LogError && error.code === 'log-broken' && error.remedy !== '';

test('has the same content', async () => {
  const expected = await contentOf(await openLevelLog({ directory, createIfMissing: false }));
  assert.equal(expected.events.length, 2 * batches);
  assert.deepEqual(await contentOf(await openThreadedLog(directory, threadAfter)), expected);
});

test('starts a thread only for a long read, and ends it with the read', async (t) => {
  const log = await openThreadedLog(directory, threadAfter);
  t.after(() => log.close());
  const workers: Worker[] = [];
  process.on('worker', (worker) => workers.push(worker));
  for await (const _ of log.readEvents()) break;
  for await (const _ of log.readEvents({ from: 2 * batches - 2 * threadAfter + 1 }));
  assert.equal(workers.length, 0);
  // Before the thread takes over, and after it.
  for (const last of [threadAfter, batches]) {
    for await (const events of log.readEvents()) if (events.some(({ position }) => position === last)) break;
  }
  assert.deepEqual(
    workers.map(({ threadId }) => threadId),
    [-1, -1],
  );
});

test('can be read from any position, by several readers, and closed before their end', async () => {
  const log = await openThreadedLog(directory, 1);
  const readers = [];
  for (const from of [1, batches + 1]) {
    const reader = log.readEvents({ from })[Symbol.asyncIterator]();
    const events: Event[] = [...(await reader.next()).value, ...(await reader.next()).value];
    assert(events.every(({ position }, index) => position === from + index));
    readers.push(reader);
  }
  await log.close();
  await log.close();
  for (const reader of readers) await assert.rejects(reader.next(), { code: 'log-closed' });
});

test('is rejected with the complete error if it is damaged', async () => {
  const database = new ClassicLevel<Buffer, Buffer>(directory, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  const [[key, record] = []] = await database.iterator({ lte: keyOfPosition(batches), reverse: true, limit: 1 }).all();
  assert.ok(key !== undefined && record !== undefined);
  await database.put(key, Buffer.from(record).fill(0, record.length - 1));
  await database.close();
  await assert.rejects(contentOf(await openThreadedLog(directory, threadAfter)), isBroken);
  const again = new ClassicLevel<Buffer, Buffer>(directory, { keyEncoding: 'buffer', valueEncoding: 'buffer' });
  await again.put(keyOfPosition(2 * batches - 1), Buffer.from('no batch'));
  await again.close();
  await assert.rejects(openThreadedLog(directory, threadAfter), isBroken);
});
