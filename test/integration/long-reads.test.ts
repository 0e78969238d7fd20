/** Reads of the log of a large node leave its main thread free, and have the same results as those of a small one. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { manyEntries, openLongRead } from '../../src/api/stream/long-reads.ts';
import { followPast } from '../../src/api/stream/past-changes.ts';
import { codec } from '../../src/engine/log/batch-codec.ts';
import { openLevelLog } from '../../src/engine/log/level-log.ts';
import type { EventLog } from '../../src/engine/log/log.ts';
import { openMemoryLog } from '../../src/engine/log/memory-log.ts';
import { openStoredLog } from '../../src/engine/log/stored-log.ts';
import { newestMoment } from '../../src/history/moments/moment.ts';
import { stateAt } from '../../src/history/past-state.ts';
import { BundleError } from '../../src/history/write-bundle.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { a, app, cleared, configured, manyDomains, overridden, started } from '../support/given.ts';

/** Only the read without a thread may decode events here. */
async function largeNode(t: TestContext) {
  const log = openMemoryLog({ node: 'test' });
  await log.append(configured(manyDomains(Math.ceil(manyEntries / 3))), 1_000, { sync: true });
  await log.append([overridden(a, 'down')], 2_000, { sync: true });
  const engine = { state: await stateAt(log, newestMoment) };
  const onlyBytes = { oldest: log.oldest, stored: log.stored } as EventLog;
  const inThread = openLongRead({ host: machine, log: onlyBytes, engine }, () => undefined);
  t.after(inThread.close);
  return { log, inThread, here: openLongRead({ host: { ...machine, hasThreads: false }, log, engine }, () => undefined) };
}

async function textOf(parts: AsyncIterable<string>): Promise<string> {
  let text = '';
  for await (const part of parts) text += part;
  return text;
}

test('writes the same bundle in a thread, and rejects a period without events', async (t) => {
  const { inThread, here } = await largeNode(t);
  for (const from of [undefined, { at: 1_500 }]) {
    const question = { from, redact: false, version: '1' };
    assert.equal(await textOf(inThread.bundle(question)), await textOf(here.bundle(question)));
  }
  await assert.rejects(textOf(inThread.bundle({ from: { at: 9_000 }, redact: false, version: '1' })), BundleError);
});

test('derives the same changes in a thread, also of events that are appended meanwhile', async (t) => {
  const { log, inThread, here } = await largeNode(t);
  const pasts = [inThread, here].map(({ changes }) => followPast(changes, { from: 1, service: undefined }));
  const changesOf = (position: number) => Promise.all(pasts.map((past) => past.changesOf(position)));
  for (let position = 1; position <= log.end.position; position += 1) {
    const [found, expected] = await changesOf(position);
    assert.deepEqual(found, expected);
    // The changes of a batch follow its last event.
    if (position === log.end.position) assert.notEqual(found.after.length, 0);
  }
  const { first } = await log.append([cleared(a)], 3_000, { sync: true });
  const [found, expected] = await changesOf(first);
  assert.deepEqual([found, JSON.parse(found?.after[0]?.text ?? '').change.service], [expected, app]);
});

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const found: T[] = [];
  for await (const item of items) found.push(item);
  return found;
}

test('lets the event loop run while a log reads a large batch, and decodes it once for a question', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-large-'));
  const log = await openLevelLog({ directory: join(folder, 'log'), node: 'test' });
  t.after(() => log.close().then(() => rm(folder, { recursive: true })));
  const appended = [];
  for (const events of [[started()], configured(manyDomains(1_500)), [started()]])
    appended.push(await log.append(events, 1, { sync: true }));
  const batches = log.read()[Symbol.asyncIterator]();
  await batches.next();
  let turns = 0;
  let next = setImmediate(function turn() {
    turns += 1;
    next = setImmediate(turn);
  });
  const { value: large } = await batches.next();
  clearImmediate(next);
  await batches.return?.();
  assert.deepEqual([large, turns >= 10], [appended[1], true]);
  const [, stored] = await all(log.readStored());
  assert.deepEqual([stored?.events, stored?.previousHash], [appended[1]?.events, new Uint8Array(appended[0]?.hash ?? [])]);
  assert.deepEqual((await all(log.readTimes(9))).flat()[0], { position: 2, last: large.last, at: 1 });
  const ofQuestion = openStoredLog(log.stored(), codec);
  assert.equal((await all(ofQuestion.read()))[1]?.events, (await all(ofQuestion.read()))[1]?.events);
});
