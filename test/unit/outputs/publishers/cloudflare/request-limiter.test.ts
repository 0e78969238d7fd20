/** The rate of requests to Cloudflare, with time that the test moves. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createRequestLimiter } from '../../../../../src/outputs/publishers/cloudflare/request-limiter.ts';
import { virtualClock } from '../../../../../src/platform/clock.ts';

it('starts at most four requests within a second', async () => {
  const clock = virtualClock(0);
  const limiter = createRequestLimiter(clock);
  const starts: number[] = [];
  const request = () => limiter.turn(new AbortController().signal).then(() => void starts.push(clock.now()));
  const all = Array.from({ length: 10 }, request);
  await setImmediate();
  await clock.moveTo(5_000);
  await Promise.all([...all, request()]);
  assert.deepEqual(starts, [0, 0, 0, 0, 1_050, 1_050, 1_050, 1_050, 2_100, 2_100, 5_000]);
});

it('ends a wait when the node stops', async () => {
  const limiter = createRequestLimiter(virtualClock(0));
  const stopping = new AbortController();
  const turns = Array.from({ length: 5 }, () => limiter.turn(stopping.signal));
  stopping.abort();
  const outcomes = await Promise.allSettled(turns);
  assert.deepEqual(
    outcomes.map(({ status }) => status),
    ['fulfilled', 'fulfilled', 'fulfilled', 'fulfilled', 'rejected'],
  );
});
