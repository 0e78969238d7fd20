/** `PUT /servers/{id}/health-check`, which has no effect in the original. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { serverOf } from '../../../../../../src/projections/servers/registry.ts';
import { a, app, b, oneDomain } from '../../../../../support/given.ts';
import { runApi } from '../../../../../support/running-api.ts';

const path = `/servers/${app}:${a}:80/health-check`;

async function running(context: TestContext) {
  const { ask, engine } = await runApi(context, { configuration: oneDomain([{ address: a, health_check: { method: 'HEAD' } }, b]) });
  const put = (body: object, query = '') => ask<{ health_check: object; error: string }>('PUT', path + query, { body });
  return { ask, put, own: () => serverOf(engine.state.registry, app, a, 80)?.healthCheck };
}

test('stores the changed settings, and keeps the others inherited', async (context) => {
  const { ask, put, own } = await running(context);
  const { health_check: before } = (await ask<{ health_check: object }>('GET', path)).body;
  await put(before);
  assert.deepEqual(own(), { method: 'HEAD' });
  const wanted = { ...before, path: '/ready', interval: 7e9, unhealthy_threshold: 9 };
  assert.deepEqual((await put(wanted)).body.health_check, wanted);
  assert.deepEqual(own(), { method: 'HEAD', path: '/ready', interval: '7000ms', failure_threshold: 9 });
});

test('changes nothing in a dry run, or for settings that it cannot apply', async (context) => {
  const { put, own } = await running(context);
  assert.equal((await put({ path: '/ready' }, '?dry_run=true')).status, 200);
  for (const [body, error] of [
    [{ interval: 30 }, /nanoseconds/],
    [{ enabled: false }, /cannot be switched for one server/],
    [{ path: 'ready' }, /path/],
    [{ interval: 2e9, timeout: 3e9 }, /longer than the interval/],
  ] as const) {
    assert.match((await put(body)).body.error, error);
  }
  assert.deepEqual(own(), { method: 'HEAD' });
});
