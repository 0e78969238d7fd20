/** What a peer finds for a load balancer, and what its report does to the answers of an overwatch that bypasses it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decidingEvents } from '../../../../src/history/deciding-events.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { targetFailure } from '../../../../src/projections/explain/shift-reasons.ts';
import { checkResultsOf } from '../../../../src/projections/health/check-results.ts';
import { balancerResultsOf } from '../../../../src/projections/health/outside-checks.ts';
import {
  a,
  app,
  at,
  b,
  b6,
  checked,
  configured,
  failing,
  type Moment,
  oneDomain,
  overridden,
  restated,
  stateOf,
  times,
} from '../../../support/given.ts';
import { shifted, threeRegions } from '../../../support/traffic-moves.ts';

const minute = 60_000;
const up = (...addresses: readonly string[]) => addresses.flatMap((address) => times(2, checked(address, 'ok')));
const given = (servers: readonly string[], domain = {}) => at(0, ...configured(oneDomain(servers, domain)), ...up(...servers));
const reported = (...fails: string[]) => ({ type: 'balancer.reported', data: { service: app, address: a, port: 80, fails } }) as const;
const dead = at(minute, reported('ns2'));
const answered = (...moments: readonly Moment[]) =>
  [...new Set(answerOf(stateOf(...moments), app)?.families.A?.answerSet.variants.flatMap(({ addresses }) => addresses))].sort();

test('a peer finds a load balancer failing only between successes of another address of its family', () => {
  const resultOf = (...moments: readonly Moment[]) =>
    balancerResultsOf(stateOf(given([a, b, b6]), ...moments), new Set([a]), 0).map(({ result }) => result);
  const failed = at(minute, ...failing(a));
  assert.deepEqual(resultOf(), ['passing']);
  assert.deepEqual(resultOf(failed, at(2 * minute, ...up(b))), ['failing']);
  assert.deepEqual(resultOf(failed), ['undecided']);
  assert.deepEqual(resultOf(failed, at(2 * minute, ...up(b6))), ['undecided']);
  assert.deepEqual(resultOf(at(minute, checked(a, 'failed')), at(2 * minute, ...up(b))), ['undecided']);
  const regained = [at(minute, ...failing(a), checked(b, 'failed')), at(2 * minute, ...up(b))];
  assert.deepEqual(resultOf(...regained), ['undecided']);
  assert.deepEqual(resultOf(...regained, at(3 * minute, checked(a, 'failed'))), ['failing']);
});

test('a report removes a server that passes here, until it ends, also after a checkpoint', () => {
  const state = stateOf(given([a, b]), dead);
  for (const before of [[given([a, b]), dead], [at(minute, restated(state))]]) {
    assert.deepEqual(answered(...before, at(2 * minute, ...up(a, b))), [b]);
    assert.deepEqual(answered(...before, at(2 * minute, reported())), [a, b]);
  }
});

test('the explanation cites the report and its end', () => {
  for (const state of [stateOf(given([a, b]), dead), stateOf(given([a, b]), dead, at(2 * minute, reported()))])
    assert.ok(decidingEvents(state, answerOf(state, app)).includes(state.position));
});

test('peers receive no success of a check that bypasses a dead load balancer', () => {
  assert.deepEqual(
    checkResultsOf(stateOf(given([a, b]), dead), app, 0).map(({ result }) => result),
    ['undecided', 'passing'],
  );
});

for (const policy of ['last_healthy', 'servfail', 'nodata', 'all']) {
  test(`with ${policy}, a report removes a server only for one that works`, () => {
    const domain = { when_all_unhealthy: policy };
    assert.deepEqual(answered(given([a], domain), dead), [a]);
    assert.deepEqual(answered(given([a, b6], domain), dead), [a]);
    assert.deepEqual(answered(given([a, b], domain), dead, at(2 * minute, ...failing(b))), [a]);
    assert.deepEqual(answered(given([a, b], domain), dead, at(2 * minute, overridden(b, 'down'))), [a]);
    assert.deepEqual(answered(given([a, b], domain), dead, at(2 * minute, overridden(b, 'drain'))), [b]);
  });
}

test('with manual failback, the standby takes over after its next check, and stays', () => {
  const manual = given([a, b], { routing_algorithm: 'failover', failback: 'manual', when_all_unhealthy: 'servfail' });
  assert.deepEqual(answered(manual, dead), [a]);
  const takeover = at(minute + 100, checked(b, 'ok'));
  assert.deepEqual(answered(manual, dead, takeover), [b]);
  assert.deepEqual(answered(manual, dead, takeover, at(2 * minute, reported())), [b]);
});

test('a report aborts a shift to its server, unless it is from before the start', () => {
  const failureOf = (startedAt: number) => {
    const state = stateOf(at(0, ...configured(threeRegions({})), ...up(a, b)), dead, at(2 * minute, shifted('eu', { startedAt })));
    return targetFailure(state, state.shifts.get(app));
  };
  const reportedAt = stateOf(dead).at;
  assert.match(failureOf(reportedAt - 1), /its load balancer fails from ns2/);
  assert.equal(failureOf(reportedAt + 1), undefined);
});
