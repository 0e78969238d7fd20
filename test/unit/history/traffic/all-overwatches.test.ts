import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sumOverwatches } from '../../../../src/history/traffic/all-overwatches.ts';

test('may pause after each step of a history, because a step has a sum for each region', async () => {
  let [workedMs, pauses] = [0, 0];
  const time = {
    working: () => (workedMs += 100),
    nextSlice(run: () => void) {
      pauses += 1;
      queueMicrotask(run);
    },
  };
  const recorder = { read: async () => ({ stepMs: 10_000, series: { 'a:eu': [1, 2, 3] }, since: 0 }) };
  const parts = { node: 'test', recorder, clock: { now: () => 30_000 }, channel: { serve() {} }, peers: () => [] };
  const { steps } = await sumOverwatches(time as never, parts as never).history({ period: [0, 30_000], steps: 3 });
  assert.deepEqual([steps.map(({ regions }) => regions.eu), pauses], [[1, 2, 3], 3]);
});
