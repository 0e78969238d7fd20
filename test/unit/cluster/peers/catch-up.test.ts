import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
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
