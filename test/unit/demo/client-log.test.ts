import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ClientEntry, createClientLog } from '../../../src/demo/client-log.ts';

function entryAt(at: number): ClientEntry {
  return { kind: 'no-answer', by: 'client', queriedAt: at, at, error: 'none' };
}

test('keeps entries in order and calls listeners until they are removed', () => {
  const log = createClientLog();
  const received: number[] = [];
  const unfollow = log.follow(({ at }) => received.push(at));
  log.add(entryAt(1));
  log.add(entryAt(2));
  unfollow();
  log.add(entryAt(3));
  assert.deepEqual(
    log.entries.map(({ at }) => at),
    [1, 2, 3],
  );
  assert.deepEqual(received, [1, 2]);
});

test('deletes the oldest half of the entries at the limit', () => {
  const log = createClientLog();
  for (let at = 1; at <= 100_001; at += 1) log.add(entryAt(at));
  assert.equal(log.entries.length, 50_001);
  assert.deepEqual([log.entries[0]?.at, log.entries.at(-1)?.at], [50_001, 100_001]);
});
