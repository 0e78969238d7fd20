import assert from 'node:assert/strict';
import { test } from 'node:test';
import { a, b, oneDomain, order, settingOverride, unchecked } from '../../../../../support/given.ts';
import { runApi, start } from '../../../../../support/running-api.ts';

const configuration = oneDomain([a, b], {}, unchecked);

test('lists the present problems, and those of the log at a past moment', async (t) => {
  const { ask, engine, clock } = await runApi(t, { configuration, readiness: () => ({ dns: true, health: false }) });
  const codes = async (query = '') =>
    (await ask('GET', `/problems${query}`)).body.problems.map(({ code, severity }) => `${severity} ${code}`);
  const before = await codes();
  assert.equal(before[0], 'critical node-not-ready');
  await clock.moveTo(start + 60_000);
  await engine.execute(order(settingOverride(a, 'up')));
  await engine.execute(order(settingOverride(b, 'up')));
  assert.deepEqual(await codes(), ['critical node-not-ready', 'notice service-impaired']);
  assert.deepEqual(await codes('?at=-30s'), before.slice(1));
  assert.deepEqual(await codes('?at=now'), ['notice service-impaired']);
  assert.deepEqual(await codes('?limit=0'), []);
});

test('rejects a limit beyond its bound, and a moment on a monitor node', async (t) => {
  const { ask } = await runApi(t, { configuration, monitors: {} });
  assert.equal((await ask('GET', '/problems?limit=200')).status, 200);
  for (const [query, message] of [
    ['limit=201', /from 0 to 200/],
    ['limit=-1', /from 0 to 200/],
    ['at=-1m', /monitor node/],
  ]) {
    const { status, body } = await ask('GET', `/problems?${query}`);
    assert.equal(status, 400);
    assert.match(body.error, message);
  }
});
