/** `dns.return_drained`: whether a drained server is a fallback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answerOf, type ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import { answerProblems } from '../../../../src/projections/problems/service-problems.ts';
import {
  a,
  app,
  applied,
  at,
  b,
  checked,
  cleared,
  configurationOf,
  configured,
  failing,
  oneDomain,
  overridden,
  registered,
  restated,
  stateOf,
} from '../../../support/given.ts';
import { addressDrained } from '../../../support/traffic-moves.ts';
import { answeredAt } from './answered-at.ts';

const file = (returns?: boolean) => oneDomain([a, b], {}, { dns: { return_drained: returns } });
const given = (returns?: boolean) => at(0, ...configured(file(returns)), checked(a, 'ok'), checked(b, 'ok'));
const drained = (moment: number, address: string) => at(moment, overridden(address, 'drain'));

test('by default, a drained server is answered again when the others fail', () => {
  assert.deepEqual(answeredAt(stateOf(given(), drained(1, a), at(2, ...failing(b)))), { tier: 'draining', A: [a] });
});

test('without it, the server stays out until its drain ends, also after a checkpoint', () => {
  const left = [given(false), drained(1, a)];
  const restored = at(2, restated(stateOf(...left)));
  for (const before of [left, [restored]]) {
    assert.deepEqual(answeredAt(stateOf(...before, at(3, ...failing(b)))), { tier: undefined, A: [] });
    assert.deepEqual(answeredAt(stateOf(...before, at(3, ...failing(b), cleared(a)))), { tier: 'healthy', A: [a] });
  }
});

test('a name without a healthy server names the drained one that could serve it', () => {
  const texts = (returns?: boolean) => {
    const state = stateOf(given(returns), drained(1, a), at(2, ...failing(b)));
    return answerProblems(state, answerOf(state, app) as ServiceAnswer).map(({ text }) => text);
  };
  const hint = `${a} is drained, and no fallback: if it still runs, end its drain to use it`;
  assert.deepEqual([texts(false).includes(hint), texts().includes(hint)], [true, false]);
});

test('a drain of the last server leaves only that one in the answers', () => {
  assert.deepEqual(answeredAt(stateOf(given(false), drained(1, a), drained(2, b))), { tier: 'draining', A: [b] });
});

test('a new name does not answer with a drained address that was registered before it', () => {
  const without = applied(configurationOf({ dns: { return_drained: false } }));
  const state = stateOf(at(0, without, registered(a), addressDrained(a)), at(1, applied(file(false))));
  assert.deepEqual(answeredAt(state), { tier: undefined, A: [] });
});

test('switching the setting empties no name', () => {
  const state = stateOf(given(), drained(1, a), drained(2, b), at(3, applied(file(false))));
  assert.deepEqual(answeredAt(state), { tier: 'draining', A: [a, b] });
});

test('an address that leaves the last healthy ones by its drain has left the answers, and does not return when it recovers', () => {
  const settings = oneDomain([a, b], {}, { dns: { return_drained: false, return_last_healthy: true } });
  const blind = at(0, ...configured(settings), checked(a, 'ok'), checked(b, 'ok'), ...failing(a), ...failing(b));
  const recovered = at(2, checked(a, 'ok'), checked(a, 'ok'));
  assert.deepEqual(answeredAt(stateOf(blind, drained(1, a), recovered)), { tier: 'unhealthy', A: [b] });
});
