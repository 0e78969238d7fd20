import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseMoment } from '../../../src/history/moment.ts';

const now = Date.UTC(2026, 11, 23, 4, 30);

test('parses positions, times and times relative to now', () => {
  const cases: readonly (readonly [string, ReturnType<typeof parseMoment>])[] = [
    ['1200', { position: 1200 }],
    ['@1797995527.5', { at: Date.UTC(2026, 11, 23, 3, 12, 7, 500) }],
    ['now', { at: now }],
    ['-10m', { at: now - 600_000 }],
    ['10m', { at: now - 600_000 }],
    ['1h30m ago', { at: now - 5_400_000 }],
    ['2026-12-23', { at: Date.UTC(2026, 11, 23) }],
    ['2026-12-23T03:12', { at: Date.UTC(2026, 11, 23, 3, 12) }],
    ['2026-12-23 03:12:07.5Z', { at: Date.UTC(2026, 11, 23, 3, 12, 7, 500) }],
    ['2026-12-23T03:12+01:00', { at: Date.UTC(2026, 11, 23, 2, 12) }],
    ['03:12', { at: Date.UTC(2026, 11, 23, 3, 12) }],
    ['03:12:07.366Z', { at: Date.UTC(2026, 11, 23, 3, 12, 7, 366) }],
    ['04:35', { at: Date.UTC(2026, 11, 23, 4, 35) }],
    ['05:31', { at: Date.UTC(2026, 11, 22, 5, 31) }],
    ['23:12', { at: Date.UTC(2026, 11, 22, 23, 12) }],
  ];
  for (const [text, expected] of cases) assert.deepEqual(parseMoment(text, now), expected, text);
});

test('rejects everything else', () => {
  for (const text of [
    '',
    '0',
    '-5',
    'yesterday',
    '2026-13-01',
    '2026-02-30',
    '2026-04-31T10:00Z',
    '25:00',
    '10 m',
    '2026-12-23T99:00Z',
    '1e9',
    '@1797995527500',
  ]) {
    assert.equal(parseMoment(text, now), undefined, text);
  }
});
