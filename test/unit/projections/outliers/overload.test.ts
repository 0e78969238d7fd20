import assert from 'node:assert/strict';
import { test } from 'node:test';
import { a, a6, b } from '../../../support/given.ts';
import { illName } from '../../../support/ill-servers.ts';

test('a slow host with the only IPv6 address is no overload, so its IPv4 address leaves', () => {
  const name = illName([a, a6, b]);
  name.play(60, { [a]: 's', [a6]: 's' });
  assert.deepEqual([name.answered(), name.comparison().recoveringUntil], [[b, a6], null]);
});

test('two slow hosts are an overload, although one has no IPv6 address', () => {
  const name = illName([a, a6, b]);
  name.play(60, { [a]: 's', [a6]: 's', [b]: 's' });
  assert.deepEqual([name.answered(), name.comparison().recoveringUntil > name.state.at], [[a, b, a6], true]);
});
