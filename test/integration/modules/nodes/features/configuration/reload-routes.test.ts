/** POST /config/reload returns the outcome of the reload and passes the actor to it. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Reload, ReloadOutcome } from '../../../../../../src/inputs/configuration/reload/reload.ts';
import { a, oneDomain, unchecked } from '../../../../../support/given.ts';
import { assertError, bearer, runApi } from '../../../../../support/running-api.ts';

const configuration = oneDomain([a], {}, unchecked);
const tokens = (['operator', 'admin'] as const).map((role) => ({ name: role, role, kind: 'tool', token: `${role}-0123456789` }) as const);
const admin = bearer('admin-0123456789');

function reloading(outcome: ReloadOutcome) {
  const asked: Parameters<Reload>[0][] = [];
  const reload: Reload = async (question) => {
    asked.push(question);
    return outcome;
  };
  return { asked, reload };
}

it('returns the outcome of a reload', async (test) => {
  const { asked, reload } = reloading({
    applied: true,
    position: 17,
    replaced: ['name a.test: x'],
    needRestart: ['api.tls'],
    variables: ['TOKEN'],
  });
  const { ask, logged } = await runApi(test, { configuration, tokens, reload });
  const answer = await ask('POST', '/config/reload?force=true&reason=x', { headers: { ...admin, 'idempotency-key': 'k' } });
  const body = {
    applied: true,
    position: 17,
    replaced_changes: ['name a.test: x'],
    restart_required: ['api.tls'],
    environment_variables: ['TOKEN'],
  };
  assert.deepEqual([answer.status, answer.body], [200, body]);
  await ask('POST', '/config/reload', { headers: admin });
  assert.equal((await ask('POST', '/config/reload?force=true', { headers: admin })).status, 400);
  const actor = { kind: 'tool', name: 'admin', address: '127.0.0.1' };
  assert.deepEqual(asked, [
    { actor, token: actor.name, force: true, idempotencyKey: 'k', reason: 'x' },
    { actor, token: actor.name, force: false },
  ]);
  assert.equal(logged.length, 1, 'only the forced reload is logged');
  assert.match(logged[0] ?? '', /"name":"admin".*"reason":"x".*configuration applied with force/);
});

it('returns the error of a rejected configuration', async (test) => {
  const { reload } = reloading({ applied: false, error: 'line 3 is wrong', remedy: 'mend it' });
  const { ask } = await runApi(test, { configuration, reload });
  assertError(await ask('POST', '/config/reload'), 422, 'configuration-inconsistent', 'line 3 is wrong', 'mend it');
});

it('requires the admin role', async (test) => {
  const { asked, reload } = reloading({ applied: true, position: null, replaced: [], needRestart: [], variables: [] });
  const { ask } = await runApi(test, { configuration, tokens, reload });
  const error = 'role admin required, token operator has role operator';
  const answer = await ask('POST', '/config/reload', { headers: bearer('operator-0123456789') });
  assertError(answer, 403, 'role-insufficient', error, 'use a token with role admin');
  assert.deepEqual(asked, []);
});
