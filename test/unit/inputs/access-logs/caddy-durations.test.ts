import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCaddyDurations } from '../../../../src/inputs/access-logs/caddy-durations.ts';

for (const [what, earlier, written, expected] of [
  ['seconds', [0.02], 2.5, 2_500],
  ['whole seconds', [0.02], 10, 10_000],
  ['a short wait in milliseconds', [20], 300, 300],
  ['a long wait in milliseconds', [20], 10_002, 10_002],
  ['milliseconds after responses of less than one', [0], 10_002, 10_002],
  ['milliseconds after one very long response', [20, 3_600_000], 10_002, 10_002],
  ['milliseconds after a change of the format', [0.02, 20, 21], 300, 300],
  ['nanoseconds', [2_089_922], 3e9, 3_000],
  ['few nanoseconds', [2_089_922], 500_000, 0.5],
  ['0 in seconds', [0.02], 0, 'aborted'],
  ['0 in nanoseconds', [2_089_922], 0, 'aborted'],
  ['0 in milliseconds', [20], 0, 0],
  ['a text with hours', [], '1h0m2.5s', 3_602_500],
  ['a text with milliseconds', [], '6.31ms', 6.31],
  ['a text with microseconds', [], '631.2µs', 0],
] as const)
  test(`reads ${what}`, () => {
    const durations = createCaddyDurations();
    for (const duration of earlier) durations(duration, 200);
    assert.equal(durations(written, 0), expected);
  });
