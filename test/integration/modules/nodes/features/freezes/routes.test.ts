/** Freezes over HTTP: responses, previews, validation and limited tokens. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { a, app, b, c, checked, failing } from '../../../../../support/given.ts';
import { bearer, runApi } from '../../../../../support/running-api.ts';
import { other, threeRegions } from '../../../../../support/traffic-moves.ts';
import { until } from '../../../../../support/until.ts';

const body = { expires_in: '30m' };

test('starts, lists, previews and ends a freeze', async (context) => {
  const { ask, engine } = await runApi(context, { configuration: threeRegions({}), intent: true });
  const record = async (...facts) => {
    for (const fact of facts) engine.observe(fact);
    await until(() => engine.waiting.observations === 0, { pause: 0 });
  };
  await record(...[a, b, c].map((address) => checked(address, 'ok')));
  assert.deepEqual((await ask('POST', '/freezes?dry_run=true', { body })).body.changes, []);
  assert.deepEqual((await ask('GET', '/freezes')).body.freezes, []);
  const { body: started } = await ask('POST', '/freezes', { body });
  assert.deepEqual([started.freezes[0].expires_at, started.freezes[0].change], ['2026-11-21T03:42:00.000Z', started.change.id]);
  await record(...failing(a));
  const [{ held_back: held }] = (await ask('GET', '/freezes')).body.freezes;
  assert.deepEqual(
    held.map(({ service, address, status, observed }) => [service, address, status, observed.status]),
    [[app, a, 'healthy', 'unhealthy']],
  );
  const { changes } = (await ask('DELETE', '/freezes?dry_run=true')).body;
  assert.deepEqual([changes.length, changes[0].service], [1, app]);
  assert.deepEqual((await ask('DELETE', '/freezes')).body.freezes, []);
});

test('requires a duration of at most a day', async (context) => {
  const { ask } = await runApi(context, { configuration: threeRegions(), intent: true });
  const statusOf = async (sent) => (await ask('POST', '/freezes', { body: sent })).status;
  assert.deepEqual([await statusOf({}), await statusOf({ expires_in: '25h' }), await statusOf({ expires_in: '24h' })], [400, 400, 200]);
});

test('a limited token freezes only its own names', async (context) => {
  const tokens = [
    { name: 'team', role: 'operator', kind: 'tool', token: 'the-token-of-the-team', services: [app] },
    { name: 'deploy', role: 'operator', kind: 'tool', token: 'the-token-of-a-deployment', actions: ['drains'] },
  ];
  const { ask } = await runApi(context, { configuration: threeRegions(), tokens, intent: true });
  const [team, deploy] = tokens.map(({ token }) => bearer(token));
  const start = async (headers, services) => (await ask('POST', '/freezes', { headers, body: { ...body, services } })).status;
  const end = async (query) => (await ask('DELETE', `/freezes${query}`, { headers: team })).status;
  assert.deepEqual(
    [await start(team), await start(team, [app, other]), await start(deploy, [app]), await start(team, [app])],
    [403, 403, 403, 200],
  );
  assert.deepEqual([await end(''), await end(`?services=${app}`)], [403, 200]);
});
