import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Failover, summarizeFailover } from '../../../../src/demo/constellation/summary.ts';

const killedAt = 1_000;
const all = ['host1', 'host2', 'host3'] as const;
const rest = ['host2', 'host3'] as const;
const before = { leader: 'host1', routes: all, answers: all, records: all } as const;
const base: Failover = { killed: 'host1', killedAt, situations: [{ at: 900, ...before }], requests: {} };

/** One request each 50 ms. `x`: failed. */
const requests = (text: string) =>
  [...text].map((result, index) => ({
    ...({ kind: 'request', address: '127.30.0.1', direct: false } as const),
    startedAt: killedAt + index * 50,
    at: killedAt + index * 50 + 10,
    ...(result === 'x' ? { server: null, error: 'status 502' } : { server: 'host2', error: null }),
  }));

test('measures each change from the failure', () => {
  const situations = [
    { at: 900, ...before },
    { at: 1_100, ...before },
    { at: 2_000, ...before, leader: null, routes: null },
    { at: 3_000, ...before, leader: null, routes: rest },
    { at: 4_000, leader: 'host3', routes: rest, answers: rest, records: all },
    { at: 9_000, leader: 'host3', routes: rest, answers: rest, records: rest },
  ] as const;
  const { killed, leader, toLeaderMs, toRoutesMs, toAnswersMs, toRecordsMs } = summarizeFailover({ ...base, situations });
  assert.deepEqual([killed, leader], ['host1', 'host3']);
  assert.deepEqual([toLeaderMs, toRoutesMs, toAnswersMs, toRecordsMs], [3_000, 2_000, 3_000, 8_000]);
});

test('has no time for a change that did not happen', () => {
  const situations = [{ at: 5_000, ...before, records: null }] as const;
  const { leader, toLeaderMs, toRoutesMs, toRecordsMs } = summarizeFailover({ ...base, situations });
  assert.deepEqual([leader, toLeaderMs, toRoutesMs, toRecordsMs], [null, null, null, null]);
});

test('finds the longest row of failed requests since the failure', () => {
  const [earlier] = requests('x');
  const app = [{ ...earlier!, startedAt: 500, at: 1_100 }, ...requests('.xx.xxx.x.')];
  const summary = summarizeFailover({ ...base, requests: { app, notes: requests('..') } });
  assert.deepEqual(summary.requests, {
    app: { total: 10, failed: 6, longestFailedRow: { requests: 3, ms: 110 } },
    notes: { total: 2, failed: 0, longestFailedRow: { requests: 0, ms: 0 } },
  });
});
