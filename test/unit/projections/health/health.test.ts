/** Health status from check results: one row for each row of the truth table of `hysteresis.ts`, and the stored results. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EventOf } from '../../../../src/events/event.ts';
import { type BackendHealth, evolveHealth, forgetHealth, type Health, healthOf } from '../../../../src/projections/health/health.ts';
import type { Thresholds } from '../../../../src/projections/health/hysteresis.ts';
import { a, app, at, b, checked, events, failing } from '../../../support/given.ts';

interface Row {
  readonly name: string;
  /** `+` success, `-` failure, oldest first. */
  readonly results: string;
  readonly thresholds: Thresholds;
  readonly status: 'healthy' | 'unhealthy' | 'unknown';
  /** The results, counted from 1, that decided the status. */
  readonly decidedBy: readonly number[];
  /** The results that contradict it. */
  readonly against: readonly number[];
}

const threeAndTwo = { failure: 3, success: 2 };
const oneAndOne = { failure: 1, success: 1 };

const table: readonly Row[] = [
  { name: 'unknown, ok', results: '+', thresholds: threeAndTwo, status: 'healthy', decidedBy: [1], against: [] },
  { name: 'unknown, too few failures', results: '--', thresholds: threeAndTwo, status: 'unknown', decidedBy: [], against: [1, 2] },
  { name: 'unknown, enough failures', results: '---', thresholds: threeAndTwo, status: 'unhealthy', decidedBy: [1, 2, 3], against: [] },
  { name: 'unknown, one failure is enough', results: '-', thresholds: oneAndOne, status: 'unhealthy', decidedBy: [1], against: [] },
  { name: 'unknown, one success is enough', results: '--+', thresholds: threeAndTwo, status: 'healthy', decidedBy: [3], against: [] },
  { name: 'healthy, too few failures', results: '+--', thresholds: threeAndTwo, status: 'healthy', decidedBy: [1], against: [2, 3] },
  { name: 'healthy, enough failures', results: '+---', thresholds: threeAndTwo, status: 'unhealthy', decidedBy: [2, 3, 4], against: [] },
  {
    name: 'healthy, too few successes to clear the failures',
    results: '+--+',
    thresholds: threeAndTwo,
    status: 'healthy',
    decidedBy: [1],
    against: [2, 3],
  },
  {
    name: 'healthy, failures add up despite a success',
    results: '+--+-',
    thresholds: threeAndTwo,
    status: 'unhealthy',
    decidedBy: [2, 3, 5],
    against: [],
  },
  {
    name: 'healthy, consecutive successes clear the failures',
    results: '+--++',
    thresholds: threeAndTwo,
    status: 'healthy',
    decidedBy: [1],
    against: [],
  },
  {
    name: 'healthy, failures count from one after clearing',
    results: '+--++--',
    thresholds: threeAndTwo,
    status: 'healthy',
    decidedBy: [1],
    against: [6, 7],
  },
  {
    name: 'healthy, single successes do not clear the failures',
    results: '+-+-+',
    thresholds: threeAndTwo,
    status: 'healthy',
    decidedBy: [1],
    against: [2, 4],
  },
  {
    name: 'unhealthy, too few successes',
    results: '---+',
    thresholds: threeAndTwo,
    status: 'unhealthy',
    decidedBy: [1, 2, 3],
    against: [4],
  },
  { name: 'unhealthy, enough successes', results: '---++', thresholds: threeAndTwo, status: 'healthy', decidedBy: [4, 5], against: [] },
  {
    name: 'unhealthy, a failure clears the successes',
    results: '---+-',
    thresholds: threeAndTwo,
    status: 'unhealthy',
    decidedBy: [1, 2, 3],
    against: [],
  },
  {
    name: 'unhealthy, only consecutive successes count',
    results: '---+-+',
    thresholds: threeAndTwo,
    status: 'unhealthy',
    decidedBy: [1, 2, 3],
    against: [6],
  },
  { name: 'thresholds of one, failure', results: '+-', thresholds: oneAndOne, status: 'unhealthy', decidedBy: [2], against: [] },
  { name: 'thresholds of one, success', results: '-+', thresholds: oneAndOne, status: 'healthy', decidedBy: [2], against: [] },
  { name: 'unhealthy and healthy again', results: '+---++', thresholds: threeAndTwo, status: 'healthy', decidedBy: [5, 6], against: [] },
];

/** Applies one result per second, starting at 1,000, and returns the positions at which the status changed. */
function fold(results: string, thresholds: Thresholds): { readonly backend: BackendHealth; readonly changes: readonly number[] } {
  const health: Health = new Map();
  const changes: number[] = [];
  const moments = [...results].map((result, index) => at(1_000 * (index + 1), checked(a, result === '+' ? 'ok' : 'failed')));
  for (const event of events(...moments)) {
    if (evolveHealth(health, event as EventOf<'validation.recorded'>, thresholds)) changes.push(event.position);
  }
  return { backend: healthOf(health, app, a, 80) as BackendHealth, changes };
}

describe('health status', () => {
  for (const { name, results, thresholds, status, decidedBy, against } of table) {
    it(`${name}: ${results} is ${status}`, () => {
      const { backend } = fold(results, thresholds);
      assert.deepEqual({ status: backend.status, decidedBy: backend.decidedBy, against: backend.against }, { status, decidedBy, against });
      assert.equal(backend.since, 1_000 * (decidedBy.at(-1) ?? 1));
    });
  }

  it('reports the results that changed it', () => {
    assert.deepEqual(fold('+--+-++-', threeAndTwo).changes, [1, 5, 7]);
    assert.deepEqual(fold('----', threeAndTwo).changes, [1, 3], 'the first result changes it from unknown');
  });

  it('counts equal consecutive results', () => {
    const runs = ['+', '-', '++', '--+', '+---', '++--+++'].map((results) => fold(results, threeAndTwo).backend.run);
    assert.deepEqual(runs, [1, 1, 2, 1, 3, 3]);
  });

  it('has the last result, the last error and the last success', () => {
    const { backend } = fold('-+-+', threeAndTwo);
    assert.equal(backend.last.ok, true);
    assert.equal(backend.lastFailedAt, 3_000);
    assert.deepEqual([backend.lastAt, backend.lastPosition, backend.lastOkAt], [4_000, 4, 4_000]);
    assert.equal(backend.lastError, 'status 500');
    assert.equal(fold('+-', threeAndTwo).backend.lastError, 'status 500');
  });

  it('has no last success or error before the first one', () => {
    assert.equal(fold('--', threeAndTwo).backend.lastOkAt, null);
    assert.equal(fold('++', threeAndTwo).backend.lastError, null);
    assert.equal(fold('++', threeAndTwo).backend.lastFailedAt, null);
  });

  it('is separate for each port, and can be removed for one port', () => {
    const health: Health = new Map();
    const seen = events(at(0, checked(a, 'ok'), ...failing(a, { port: 81 }), checked(b, 'failed')));
    for (const event of seen) evolveHealth(health, event as EventOf<'validation.recorded'>, threeAndTwo);
    assert.equal(healthOf(health, app, a, 80)?.status, 'healthy');
    assert.equal(healthOf(health, app, a, 81)?.status, 'unhealthy');
    forgetHealth(health, app, a, 80);
    assert.equal(healthOf(health, app, a, 80), undefined);
    assert.equal(healthOf(health, app, a, 81)?.status, 'unhealthy');
  });

  it('is removed with the last server of a service, and unknown servers are ignored', () => {
    const health: Health = new Map();
    for (const event of events(at(0, checked(a, 'ok')))) evolveHealth(health, event as EventOf<'validation.recorded'>, threeAndTwo);
    forgetHealth(health, app, b, 80);
    assert.equal(health.size, 1);
    forgetHealth(health, app, a, 80);
    forgetHealth(health, app, a, 80);
    assert.equal(health.size, 0);
  });
});
