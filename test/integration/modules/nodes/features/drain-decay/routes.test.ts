import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '../../../../../../src/cli/client/client.ts';
import { decayText, fetchDecays } from '../../../../../../src/cli/client/drain-decay.ts';
import { machineIo } from '../../../../../../src/cli/machine-io.ts';
import { a, app, oneDomain } from '../../../../../support/given.ts';
import { runApi } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

test('lists measured drains beside the TTL, by service and by region', async (t) => {
  const { engine, port } = await runApi(t, { configuration: oneDomain([a], { ttl: 5 }) });
  const client = createClient(machineIo, { endpoint: `http://127.0.0.1:${port}`, timeoutMs: 10_000 });
  assert.deepEqual(await fetchDecays(client, { service: app }), []);
  const figures = { p50Ms: 4_000, p95Ms: 25_000, p99Ms: null };
  engine.observe({
    type: 'drain.measured',
    data: { service: app, servers: 1, ttlSeconds: 5, perMinute: 60, observedMs: 3_600_000, ceased: false, ...figures },
  });
  await until('it is recorded', () => engine.state.measuredDrains.size > 0);
  assert.deepEqual((await fetchDecays(client, { region: 'eu' })).map(decayText), [
    'clients left in the last measured drain: 50 % after 4 s, 95 % after 25 s, 99 % after more than 3600 s; the TTL is 5 s',
  ]);
  assert.deepEqual(await fetchDecays(client, { region: 'us' }), []);
  await assert.rejects(fetchDecays(client, { service: 'other.example.com' }), { reason: 'unknown-service' });
});
