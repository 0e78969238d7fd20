/** Freezes as shared changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { freezeEffects } from '../../../../src/commands/freezes/freezes.ts';
import { endFreeze, freeze } from '../../../support/freezes.ts';
import * as given from '../../../support/given.ts';
import { other, overwatchState, threeRegions } from '../../../support/traffic-moves.ts';
import { answeredAt } from '../../projections/answers/answered-at.ts';

const { a, agent1, app, b, c, checked, failing } = given;
function overwatch(node = 'fra') {
  const made = overwatchState(threeRegions({}), node);
  made.record(...[a, b, c].map((address) => checked(address, 'ok')));
  return made;
}

test('each peer holds its own statuses, and all expire', () => {
  const [fra, ams] = [overwatch(), overwatch('ams')];
  ams.record(...failing(c));
  assert.deepEqual([fra.execute(freeze()), ams.mergeFrom(fra.state)], [['freeze.started'], ['freeze.started']]);
  for (const { record } of [fra, ams]) record(...failing(a));
  const answers = () => [fra, ams].map(({ state }) => answeredAt(state).A);
  assert.deepEqual(answers(), [
    [a, b, c],
    [a, b],
  ]);
  for (const { wait } of [fra, ams]) wait(1_800_000);
  assert.deepEqual(answers(), [[b, c], [b]]);
  assert.deepEqual([fra.execute({ kind: 'resumeIntent' }), overwatch('sin').state.freezes.size], [[], 0]);
});

test('an undo ends a freeze, and that of an end restores its expiry', () => {
  const { state, execute, undo, wait } = overwatch();
  execute(freeze({ services: [app] }));
  assert.deepEqual([undo(), undo()], [['freeze.ended'], ['freeze.started']]);
  wait(1_000);
  assert.deepEqual([execute(endFreeze()), execute(endFreeze()), undo()], [['freeze.ended'], [], ['freeze.started']]);
  assert.equal(state.freezes.get(app).until, 1_801_000);
});

test('rejects unknown services, and an exception to the freeze of all', () => {
  const { execute } = overwatch();
  const unknown = ['no.example.com'];
  assert.deepEqual([execute(freeze({ services: unknown })), execute(endFreeze(unknown))], ['unknown-service', 'unknown-service']);
  execute(freeze());
  execute(freeze({ services: [other] }));
  assert.deepEqual([execute(endFreeze([app])), execute(endFreeze())], ['configuration-inconsistent', ['freeze.ended', 'freeze.ended']]);
});

test('suspends an entry that would outlast the maximum, as from a clock that is ahead', () => {
  const { state, execute } = overwatch();
  execute(freeze());
  const [entry] = state.intent.get('freeze').get('*');
  state.intent.get('freeze').set('*', [{ ...entry, until: 3 * 86_400_000 }]);
  assert.match(freezeEffects('*', state), /longer than .* compare the clocks/);
});

test('the guard does not count servers that only the freeze keeps healthy', () => {
  const { execute, record } = overwatch();
  execute(freeze());
  record(...failing(b), ...failing(c));
  assert.equal(execute(given.settingOverride(a, 'drain')), 'would-empty-service');
  assert.deepEqual(execute(given.settingOverride(b, 'drain')), ['override.set']);
});

test('the servers of a stale agent are removed only after the freeze', () => {
  const { execute, record, wait } = overwatchState(given.oneDomain([b], {}, given.believing));
  record(...given.joined(agent1, a), checked(b, 'ok'));
  execute(freeze({ forMs: 86_400_000 }));
  wait(86_000_000);
  const forget = { kind: 'forgetAgent', agent: agent1 };
  assert.deepEqual([execute(forget), execute(endFreeze()), execute(forget)], [[], ['freeze.ended'], ['server.deregistered']]);
});
