import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideRestart } from '../../../../../src/inputs/discovery/docker/restart-budget.ts';

test('restarts at once, then after a doubling delay, and not more often than the limit', () => {
  const limits = { max: 3, windowMs: 10_000, backoffMs: 100 };
  const cases: readonly (readonly [readonly number[], number, ReturnType<typeof decideRestart>])[] = [
    [[], 5_000, { decision: 'restart' }],
    [[5_000], 5_099, { decision: 'wait', until: 5_100 }],
    [[5_000], 5_100, { decision: 'restart' }],
    [[5_000, 5_100], 5_200, { decision: 'wait', until: 5_300 }],
    [[5_000, 5_100, 5_300], 9_000, { decision: 'exhausted', until: 15_000 }],
    // The oldest has left the window.
    [[5_000, 5_100, 5_300], 15_000, { decision: 'restart' }],
  ];
  for (const [restarts, now, expected] of cases)
    assert.deepEqual(decideRestart(restarts, limits, now), expected, JSON.stringify([restarts, now]));
});
