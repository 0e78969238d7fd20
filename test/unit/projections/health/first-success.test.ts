/** DNS publishes only the services that an event names, so a check that changes an answer must name its service. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import * as given from '../../../support/given.ts';
import { a, app, at, b, checked, failing, registered } from '../../../support/given.ts';

it('names the service at the first success of an unhealthy server that an agent added', () => {
  const configured = given.configured(given.oneDomain([a], { when_all_unhealthy: 'all' }));
  const before = at(0, ...configured, given.started(), registered(b, { source: 'agent' }), ...failing(a), ...failing(b));
  const state = given.stateOf(before);
  const answered = () => answerOf(state, app).candidates.flatMap(({ address, answers }) => (answers ? address : []));
  assert.deepEqual(answered(), [a]);
  const [success] = given.events(before, at(1_000, checked(b, 'ok'))).slice(-1);
  assert.deepEqual([evolve(state, success), answered()], [[app], [a, b]]);
});
