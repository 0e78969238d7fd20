import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { startCatchUp } from '../../../../src/cluster/peers/catch-up.ts';
import { exchangeLimits } from '../../../../src/cluster/peers/intent-protocol.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

test('does not count the time in which the start keeps the thread busy as silence of the peers', async () => {
  let respond = () => {};
  const responded = new Promise<void>((resolve) => (respond = resolve));
  // The first comparison has failed.
  const start = () => ({ responded: Promise.resolve(), merged: Promise.resolve() });
  const exchange = { start, syncNow: () => responded, views: () => [], isPublished: () => true };
  const { mayAnswer } = startCatchUp(machine.time, exchange, false, true);
  const answering = mayAnswer().then(() => 'answers');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, exchangeLimits.firstResponseMsMax + 50);
  assert.equal(await Promise.race([answering, setTimeout(10, 'waits')]), 'waits');
  respond();
  assert.equal(await answering, 'answers');
});

test('opens DNS only when the table has what a peer has sent', async () => {
  let isPublished = false;
  const done = async () => {};
  const start = () => ({ responded: done(), merged: done() });
  const exchange = { start, syncNow: done, views: () => [{ connection: 'connected' }], isPublished: () => isPublished };
  const answering = startCatchUp(machine.time, exchange, false, true)
    .mayAnswer()
    .then(() => 'answers');
  assert.equal(await Promise.race([answering, setTimeout(50, 'waits')]), 'waits');
  isPublished = true;
  assert.equal(await answering, 'answers');
});

/** Returns the time at which DNS opens, on a clock that each pause advances. A peer is connected until `peerMs`. */
async function openingWith({ mergeMs = 0, tableMs = 0, peerMs = Infinity }): Promise<number> {
  let now = 0;
  const sleep = (ms: number) => setImmediate().then(() => void (now += ms));
  const start = () => ({ responded: Promise.resolve(), merged: Promise.resolve() });
  const views = () => [{ connection: now < peerMs ? 'connected' : 'unreachable', syncedAt: now < mergeMs ? null : mergeMs }];
  const exchange = { start, syncNow: () => new Promise(() => {}), views, isPublished: () => now >= tableMs };
  const { caughtUp, hasPeerTime, mayAnswer } = startCatchUp({ sleep }, exchange, false, true);
  await Promise.all([caughtUp, hasPeerTime, setImmediate()]);
  now = 0;
  await mayAnswer();
  return now;
}

for (const [what, durations, expectedMs] of [
  ['a slow merge has ended', { mergeMs: 9_000 }, 9_000],
  ['a slow table is built', { mergeMs: 1_000, tableMs: 20_000 }, 20_000],
  ['the peer is lost during the merge', { mergeMs: Infinity, peerMs: 3_000 }, 3_000],
  ['the peer is lost while the table is built', { tableMs: Infinity, peerMs: 3_000 }, 3_000],
  ['a merge hangs for 15 s', { mergeMs: Infinity }, 15_000],
  ['a table is not built within a minute', { tableMs: Infinity }, 60_000],
] as const)
  test(`opens DNS when ${what}`, async () => assert.equal(await openingWith(durations), expectedMs));
