import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DataOf, NewEvent } from '../../../../src/events/event.ts';
import { digest } from '../../../../src/projections/digest.ts';
import { decayOf, drainsKeptMax } from '../../../../src/projections/traffic-moves/drain-decay.ts';
import { a, app, applied, at, configurationOf, configured, oneDomain, restated, stateOf, times } from '../../../support/given.ts';

function measured(p50Ms: number, p95Ms: number | null, p99Ms: number | null, words: Partial<DataOf<'drain.measured'>> = {}): NewEvent {
  const data = { service: app, servers: 1, ttlSeconds: 30, perMinute: 600, observedMs: 90_000, ceased: true };
  return { type: 'drain.measured', data: { ...data, p50Ms, p95Ms, p99Ms, ...words } };
}

const given = (...facts: readonly NewEvent[]) => stateOf(at(1_000, ...configured(oneDomain([a])), ...facts));
const figures = (...facts: readonly NewEvent[]) => {
  const { p50Seconds, p95Seconds, p99Seconds, notReachedInSeconds } = decayOf(given(...facts), app) ?? assert.fail();
  return [p50Seconds, p95Seconds, p99Seconds, notReachedInSeconds];
};

test('gives the longest of the last drains', () => {
  const [slow, fast] = [measured(20_000, 60_500, null), measured(10_000, 20_000, 30_000)];
  assert.deepEqual(figures(slow), [20, 61, null, null]);
  assert.deepEqual(figures(slow, fast), [20, 61, 61, null]);
  assert.deepEqual(figures(slow, ...times(drainsKeptMax, fast)), [10, 20, 30, null]);
});

test('does not replace a figure that one drain never reached by that of another', () => {
  const lasting = measured(10_000, 20_000, null, { ceased: false, observedMs: 3_600_000 });
  assert.deepEqual(figures(lasting, measured(10_000, 20_000, 30_000)), [10, 20, null, 3_600]);
});

test('keeps drains in a checkpoint, and removes them with their domain', () => {
  const drain = measured(10_000, 20_000, 30_000);
  assert.equal(decayOf(stateOf(at(1_000, restated(given(drain)))), app)?.drains, 1);
  assert.notEqual(digest(given(drain)), digest(given(measured(10_000, 20_000, null))));
  assert.equal(decayOf(given(drain, applied(configurationOf({}))), app), undefined);
});
