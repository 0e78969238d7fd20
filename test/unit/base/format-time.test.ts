import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatTime } from '../../../src/base/format-time.ts';

test('formats a time in UTC, with milliseconds', () => {
  assert.equal(formatTime(0), '1970-01-01T00:00:00.000Z');
  assert.equal(formatTime(Date.UTC(2028, 1, 29, 3, 12, 0, 7)), '2028-02-29T03:12:00.007Z');
});

test('shows a number that is no date as it is', () => {
  assert.equal(formatTime(9e15), '9000000000000000');
});
