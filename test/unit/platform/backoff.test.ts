import assert from 'node:assert/strict';
import { it } from 'node:test';
import { backoffMs } from '../../../src/platform/backoff.ts';

const backoff = { firstMs: 1_000, maxMs: 5_000 };

it('doubles the delay up to the maximum', () => {
  const delays = [0, 1, 2, 3, 5_000].map((retries) => backoffMs(backoff, retries));
  assert.deepEqual(delays, [1_000, 2_000, 4_000, 5_000, 5_000]);
});

it('selects 50 to 100 % of the delay, also at the maximum', () => {
  const delays = (retries: number) => [0, 0.5, 1].map((random) => backoffMs(backoff, retries, random));
  assert.deepEqual(delays(0), [500, 750, 1_000]);
  assert.deepEqual(delays(9), [2_500, 3_750, 5_000]);
});

it('keeps a delay of 0 after any number of retries', () => {
  assert.equal(backoffMs({ firstMs: 0, maxMs: Infinity }, 5_000), 0);
});
