/** Retries move clients to a better server, but take neither the last address nor the role of a manual primary. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { a, a6, app, at, b, checked, configured, oneDomain, restated, stateOf } from '../../../support/given.ts';

const settings = { overwatch: { validation: { retry_interval: '2s' } } };
const start = 100_000;
const failsAt = (address, ...seconds) => seconds.map((second) => at(start + 1_000 * second, checked(address, 'failed')));
const passesAt = (address, ...seconds) => seconds.map((second) => at(start + 1_000 * second, checked(address, 'ok')));

/** The interval is 30 s, and the threshold is 3. */
function stateAfter(servers, domain, ...moments) {
  const passing = servers.map((address) => checked(address, 'ok'));
  const inOrder = moments.flat().sort((one, other) => one.at - other.at);
  return stateOf(at(0, ...configured(oneDomain(servers, domain, settings)), ...passing), ...inOrder);
}

function answered(state, family = 'A') {
  const { variants } = answerOf(state, app).families[family].answerSet;
  return [...new Set(variants.flatMap(({ addresses, cname }) => cname ?? addresses))];
}

describe('the last address', () => {
  const both = [failsAt(a, 0, 2, 4), failsAt(b, 1, 3, 5)].flat();

  for (const policy of ['servfail', 'nodata']) {
    it(`stays until the written interval and threshold say: ${policy}`, () => {
      const after = (...more) => answered(stateAfter([a, b], { when_all_unhealthy: policy }, both, ...more));
      assert.deepEqual([after(), after(failsAt(b, 31, 58)), after(failsAt(b, 31, 61))], [[b], [b], []]);
    });
  }

  it('stays across a checkpoint', () => {
    const state = stateAfter([a, b], {}, both);
    const restored = (...more) => answered(stateOf(at(state.at, restated(state)), ...more));
    assert.deepEqual([restored(), restored(...failsAt(b, 61))], [[b], []]);
  });

  it('stays between its first and its second success', () => {
    assert.deepEqual(answered(stateAfter([a], {}, failsAt(a, 0, 2, 4, 30), passesAt(a, 60))), [a]);
  });

  it('gets the same time in its next outage', () => {
    assert.deepEqual(answered(stateAfter([a], {}, failsAt(a, 0, 2, 4), passesAt(a, 6, 8), failsAt(a, 90, 92, 94))), [a]);
  });

  it('leaves at once for a better server, or for fallback_cname', () => {
    assert.deepEqual(answered(stateAfter([a, b], {}, failsAt(a, 0, 2, 4))), [b]);
    assert.deepEqual(answered(stateAfter([a, b], { fallback_cname: 'sorry.example.net' }, both)), ['sorry.example.net']);
  });

  it('of IPv4 stays beside a working IPv6 address, and IPv6 leaves for IPv4', () => {
    assert.deepEqual(answered(stateAfter([a, a6], {}, failsAt(a, 0, 2, 4))), [a]);
    assert.deepEqual(answered(stateAfter([a, a6], {}, failsAt(a, 0, 2, 4, 60))), []);
    assert.deepEqual(answered(stateAfter([a, a6], {}, failsAt(a6, 0, 2, 4)), 'AAAA'), []);
  });
});

describe('a manual primary', () => {
  const manual = { routing_algorithm: 'failover', failback: 'manual' };
  const every2s = (from, to) => Array.from({ length: (to - from) / 2 + 1 }, (_, index) => from + 2 * index);
  const after = (domain, ...moments) => answered(stateAfter([a, b], { ...manual, ...domain }, ...moments, passesAt(b, 70)));

  it('keeps its role for 18 s of failure, and loses it after 20 s', () => {
    assert.deepEqual([after({}, failsAt(a, ...every2s(0, 18))), after({}, failsAt(a, ...every2s(0, 20)))], [[a], [b]]);
  });

  it('keeps its role if a success interrupts the failures, until the threshold at the written interval', () => {
    const interrupted = [failsAt(a, 0, 2, 4), passesAt(a, 6), failsAt(a, 30, 32, 34), passesAt(a, 36)].flat();
    assert.deepEqual([after({}, interrupted), after({}, interrupted, failsAt(a, 60))], [[a], [b]]);
  });

  it('loses its role sooner with a short interval', () => {
    const domain = { health_check: { interval: '5s' } };
    assert.deepEqual([after(domain, failsAt(a, 0, 2, 4, 5, 7, 9)), after(domain, failsAt(a, 0, 2, 4, 5, 7, 10))], [[a], [b]]);
  });

  it('stays in the answer while its standby fails too', () => {
    assert.deepEqual(answered(stateAfter([a, b], manual, failsAt(a, ...every2s(0, 30)), failsAt(b, ...every2s(5, 31)))), [a]);
  });
});
