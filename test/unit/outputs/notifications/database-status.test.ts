import assert from 'node:assert/strict';
import { test } from 'node:test';
import { followDatabase, receivesDatabase } from '../../../../src/outputs/notifications/database-status.ts';

test('reports neither a short failure nor a short recovery', () => {
  const statusAt = followDatabase();
  for (const [seconds, failure, expected] of [
    [0, undefined, undefined],
    [20, undefined, 'up 0'],
    [21, 'refused', undefined],
    [30, undefined, undefined],
    [31, 'refused', undefined],
    [41, 'timeout', 'degraded 31000'],
    [50, undefined, undefined],
    [69, undefined, undefined],
    [70, undefined, 'up 50000'],
  ] as const) {
    const current = statusAt(failure, 1_000 * seconds);
    assert.equal(current && `${current.status} ${current.since}`, expected, `at ${seconds} s`);
  }
});

test('a webhook that selects monitors receives the database only if no other does', () => {
  const [all, team] = [{}, { labels: { team: 'shop' } }];
  assert.deepEqual(
    [receivesDatabase(all, [all, team]), receivesDatabase(team, [all, team]), receivesDatabase(team, [team])],
    [true, false, true],
  );
});
