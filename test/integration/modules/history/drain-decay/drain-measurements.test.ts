/** One row for each row of the table of `drain-measurements.ts`, with a report and a collection each second. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../../../../src/base/steps.ts';
import type { NewEvent } from '../../../../../src/events/event.ts';
import { createDrainMeasurements } from '../../../../../src/history/drain-decay/drain-measurements.ts';
import type { ServerConnections } from '../../../../../src/inputs/connections/server-connections.ts';
import { advance, evolve } from '../../../../../src/projections/evolve.ts';
import {
  a,
  app,
  at,
  b,
  c,
  cleared,
  configurationOf,
  configured,
  events,
  overridden,
  stateOf,
  unchecked,
} from '../../../../support/given.ts';

const other = 'other.example.com';
const drainedAt = 60;

interface Story {
  /** New connections of each server in this second after the drain. */
  readonly after: (second: number) => number;
  readonly before?: number;
  readonly drain?: readonly NewEvent[];
  /** By second after the drain. */
  readonly later?: Readonly<Record<number, NewEvent>>;
  /** Changes the report; null: there is none. */
  readonly report?: (second: number) => Partial<ServerConnections> | null;
  /** TTL of another name with the first server. */
  readonly sharedTtl?: number;
  readonly seconds?: number;
}

function measured({
  after,
  before = 100,
  drain = [overridden(a, 'drain')],
  later = {},
  report = () => ({}),
  sharedTtl,
  seconds = 400,
}: Story) {
  const servers = [a, b, c].map((address) => ({ service: app, address }));
  const others = [sharedTtl === undefined ? c : a, '192.0.2.9'].map((address) => ({ service: other, address }));
  const domains = [
    { name: app, regions: ['eu'], ttl: 10 },
    { name: other, regions: ['eu'], ttl: sharedTtl ?? 10 },
  ];
  const configuration = configurationOf({ ...unchecked, regions: [{ name: 'eu', servers: [...servers, ...others] }], domains });
  const state = stateOf(at(0, ...configured(configuration)));
  const { onReport, collect } = createDrainMeasurements(state);
  const results = [];
  for (let second = -drainedAt; second <= seconds; second += 1) {
    const now = 1_000 * (drainedAt + second);
    advance(state, now);
    const changed = report(second);
    const times = { measured_at: new Date(now).toISOString(), counting_since: new Date(0).toISOString() };
    for (const server of changed === null ? [] : servers)
      onReport({ ...server, port: 80, state: 'measured', ...times, ...changed } as ServerConnections, second > 0 ? after(second) : before);
    for (const event of events(at(now, ...(second === 0 ? drain : [later[second] ?? []].flat()))))
      evolve(state, { ...event, position: state.position + 1 });
    results.push(...runSteps(collect(now)));
  }
  return results;
}

const figures = (story: Story) => measured(story).map(({ p50Ms, p95Ms, p99Ms }) => [p50Ms, p95Ms, p99Ms].map((ms) => ms && ms / 1_000));
/** Most clients leave within the TTL, 10 % after five TTLs, and 2 % after eight. */
const usual = (second: number) => {
  if (second <= 9) return 105 - 10 * second;
  if (second <= 50) return 10;
  return second <= 80 ? 2 : 0;
};

test('records one measurement with the times until 50, 95 and 99 % have left', () => {
  const whole = { servers: 1, ttlSeconds: 10, perMinute: 6_000, observedMs: 88_000, ceased: true };
  assert.deepEqual(measured({ after: usual }), [{ service: app, ...whole, p50Ms: 5_000, p95Ms: 50_000, p99Ms: 80_000 }]);
});

test('is misled neither by pauses of remaining clients nor by a single late connection', () => {
  const after = (second: number) => {
    if (second <= 5) return 100;
    if (second <= 40 && second % 5 === 0) return 50;
    return second === 45 ? 1 : 0;
  };
  assert.deepEqual(figures({ after }), [[5, 40, 40]]);
});

test('measures servers that leave together as one', () => {
  const [only, ...more] = measured({ after: usual, drain: [overridden(a, 'drain'), overridden(b, 'drain')] });
  assert.deepEqual([only?.servers, only?.perMinute, only?.p95Ms, more], [2, 12_000, 50_000, []]);
});

test('gives no figure from too few connections', () => {
  assert.deepEqual(figures({ before: 0.3, after: () => 0 }), []);
  assert.deepEqual(figures({ before: 0.5, after: (second) => (second <= 8 ? 0.5 : 0) }), [[8, 8, null]]);
});

test('gives no figure from a drain that is interrupted while clients still come', () => {
  const after = (second: number) => (second > 20 ? 0 : usual(second));
  assert.deepEqual(figures({ after }), [[5, 20, 20]], 'what each of these would record');
  assert.deepEqual(figures({ after, later: { 20: cleared(a) } }), [], 'ended');
  assert.deepEqual(figures({ after, report: (second) => (second > 20 ? { state: 'not_visible' } : {}) }), [], 'stopped');
  assert.deepEqual(figures({ after, report: (second) => (second > 20 ? null : {}) }), [], 'agent silent');
  assert.deepEqual(figures({ after, report: (second) => (second > 20 ? { counting_since: 'later' } : {}) }), [], 'agent restarted');
});

test('keeps what is known when a server stops after its clients have left', () => {
  const story = { before: 10, after: (second: number) => (second <= 8 ? 10 : 0) };
  assert.deepEqual(figures({ ...story, report: (second) => (second > 18 ? { state: 'not_visible' } : {}) }), [[8, 8, null]]);
});

test('does not measure a drained server that is still answered', () => {
  assert.deepEqual(figures({ after: usual, drain: [overridden(b, 'down'), overridden(c, 'down'), overridden(a, 'drain')] }), []);
});

test('measures a shared backend only if the other name leaves too, with the same TTL', () => {
  const drain = [overridden(a, 'drain'), overridden(a, 'drain', { service: other })];
  assert.deepEqual(figures({ after: usual, sharedTtl: 10 }), []);
  assert.deepEqual(figures({ after: usual, sharedTtl: 60, drain }), []);
  assert.deepEqual(figures({ after: usual, sharedTtl: 10, drain }), [[5, 50, 80]]);
});

test('records after an hour that some clients have not left', () => {
  const [{ ceased, p95Ms, p99Ms, observedMs } = assert.fail()] = measured({ after: (second) => (second <= 9 ? 100 : 3), seconds: 3_700 });
  assert.deepEqual({ ceased, p95Ms, p99Ms, observedMs }, { ceased: false, p95Ms: 9_000, p99Ms: null, observedMs: 3_600_000 });
});
