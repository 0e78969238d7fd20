import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRequestQueue } from '../../../../src/simulation/world/request-queue.ts';

test('nothing waits up to the capacity', () => {
  const queue = createRequestQueue(10);
  queue.setLoad(10, 5_000);
  assert.deepEqual([queue.waitMs(60_000), queue.rejected(60_000)], [0, 0]);
});

test('above the capacity, the wait rises to three seconds, and then the excess is rejected', () => {
  const queue = createRequestQueue(10);
  queue.setLoad(15, 1_000);
  assert.deepEqual([queue.waitMs(5_000), queue.rejected(5_000)], [2_000, 0]);
  assert.deepEqual([queue.waitMs(17_000), queue.rejected(17_000)], [3_000, 50]);
});

test('a full queue empties with the spare capacity, and keeps its count', () => {
  const queue = createRequestQueue(10);
  queue.setLoad(20, 0);
  queue.setLoad(5, 10_000);
  assert.deepEqual([queue.waitMs(12_000), queue.waitMs(60_000), queue.rejected(60_000)], [2_000, 0, 70]);
});
