/**
 * A complete overwatch with the algorithm `latency` and two web servers, one of which responds slowly: DNS returns the fast one, also
 * immediately after a restart, and both again when both are fast.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { api, resolve } from '../e2e/overwatch-process.ts';
import { app, configurationOf } from '../support/given.ts';
import { until } from '../support/until.ts';

const [fast, slow] = ['127.0.0.21', '127.0.0.22'];

/** A web server whose responses take `delayMs`. */
async function webServer(context: TestContext, address: string) {
  const server = { delayMs: 0, port: 0 };
  const http = createServer((_, response) => void setTimeout(() => response.end('ok'), server.delayMs)).listen(0, address);
  await once(http, 'listening');
  context.after(() => http.close());
  server.port = (http.address() as AddressInfo).port;
  return server;
}

test('DNS returns the servers that respond fastest to health checks', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-latency-'));
  const [one, other] = [await webServer(context, fast), await webServer(context, slow)];
  other.delayMs = 150;
  const configuration = configurationOf({
    overwatch: { data_dir: join(folder, 'data'), validation: { check_interval: '500ms', check_timeout: '500ms' } },
    dns: { listen_address: '127.0.0.1:0' },
    regions: [
      {
        name: 'eu',
        servers: [
          { service: app, address: fast, port: one.port },
          { service: app, address: slow, port: other.port },
        ],
      },
    ],
    domains: [{ name: app, regions: ['eu'], routing_algorithm: 'latency' }],
    api: { enabled: true, address: '127.0.0.1:0' },
  });
  const start = () =>
    startOverwatch(
      { path: join(folder, 'config.yaml'), configuration, version: '1.2.3', logger: pino({ level: 'silent' }) },
      machineNodeHost,
    );
  let overwatch = await start();
  context.after(async () => {
    await overwatch.stop('the test is over');
    await rm(folder, { recursive: true });
  });
  /** The addresses of ten answers. */
  const answers = async () => {
    const all = await Promise.all(Array.from({ length: 10 }, () => resolve(overwatch.dnsPort, app)));
    return [...new Set(all)].sort().join(' ');
  };
  const answersBecome = (expected: string) => until(`answers are ${expected}`, async () => (await answers()) === expected);
  const explanations = async () => {
    const url = `http://127.0.0.1:${overwatch.apiPort}/api/v1/services/${app}/answers`;
    const { body } = await api<{ candidates: readonly { explanation: string }[] }>(url);
    return body.candidates.map(({ explanation }) => explanation);
  };

  const [first, second] = await until('the slow server is on standby', async () => {
    const all = await explanations();
    return all[1]?.startsWith('standby') ? all : undefined;
  });
  assert.match(first ?? '', /^active: healthy .*; latency \d+\.\d ms \(average of \d+ health checks\)$/);
  assert.match(second ?? '', /latency [12]\d\d\.\d ms \(average of \d+ health checks\); latency selected 127\.0\.0\.21$/);
  assert.equal(await answers(), fast);

  await overwatch.stop('restart');
  one.delayMs = other.delayMs;
  overwatch = await start();
  assert.equal(await answers(), fast);
  await answersBecome(`${fast} ${slow}`);
});
