/**
 * Limits of an operator's token that registers servers, on a complete overwatch with real
 * health checks: no access to addresses outside the server networks, or to secrets of the configuration.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it, type TestContext } from 'node:test';
import { pino } from 'pino';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { type Overwatch, startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { app, configurationOf } from '../support/given.ts';
import { ask, bearer } from '../support/running-api.ts';
import { until } from '../support/until.ts';

const tokens = [{ name: 'olga', role: 'operator', kind: 'human', token: 'olga-0123456789abcdef' }] as const;
const headers = bearer(tokens[0].token);
const secretHeader = 'Bearer secret-of-the-region';
const secretPath = '/health?full=true&token=secret-parameter';
const servers = `/services/${app}/servers`;

let folder: string;
let overwatch: Overwatch | undefined;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'opengslb-servers-'));
});
afterEach(async () => {
  await overwatch?.stop('the test is over');
  overwatch = undefined;
  await rm(folder, { recursive: true });
});

interface Asked {
  readonly path: string | undefined;
  readonly headers: IncomingHttpHeaders;
}

/** A web server that stores its requests. */
async function webServer(test: TestContext, address: string): Promise<{ readonly port: number; readonly asked: readonly Asked[] }> {
  const asked: Asked[] = [];
  const server = createServer(({ url: path, headers }, answer) => {
    asked.push({ path, headers });
    answer.end();
  });
  await once(server.listen(0, address), 'listening');
  test.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return { port: (server.address() as AddressInfo).port, asked };
}

/** One configured server at 127.0.0.2. Others can be registered from 127.0.0.16 to 127.0.0.31. */
async function start(listedPort: number, validation: { readonly send_secrets_to?: 'all' } = {}): Promise<number> {
  const check = { path: secretPath, interval: '100ms', timeout: '100ms', headers: { Authorization: secretHeader, Host: 'app.internal' } };
  const configuration = configurationOf({
    overwatch: { data_dir: join(folder, 'data'), server_networks: ['127.0.0.16/28'], validation },
    dns: { listen_address: '127.0.0.1:0' },
    regions: [{ name: 'eu', health_check: check, servers: [{ service: app, address: '127.0.0.2', port: listedPort }] }],
    domains: [{ name: app, regions: ['eu'] }],
    api: { enabled: true, address: '127.0.0.1:0', tokens: [...tokens] },
  });
  overwatch = await startOverwatch(
    {
      path: join(folder, 'config.yaml'),
      configuration,
      version: '1.2.3',
      logger: pino({ level: 'silent' }),
    },
    machineNodeHost,
  );
  return overwatch.apiPort as number;
}

describe('operator that registers servers', () => {
  it('cannot cause requests to addresses outside the server networks', async (test) => {
    const victim = await webServer(test, '127.0.0.3');
    const listed = await webServer(test, '127.0.0.2');
    const api = await start(listed.port);
    const mapped = '::ffff:127.0.0.3';
    for (const [address, port] of [
      ['127.0.0.3', victim.port],
      [mapped, victim.port],
      ['169.254.169.254', 80],
      ['::1', api],
    ] as const) {
      for (const force of ['', '?force=true&reason=x']) {
        const body = { address, port, health_check: { path: '/latest', method: 'POST', interval: '100ms', timeout: '100ms' } };
        const rejected = await ask<{ reason: string }>(api, 'POST', `${servers}${force}`, { headers, body });
        assert.deepEqual([rejected.status, rejected.body.reason], [422, 'server-network'], address);
      }
      const original = { address, port, metadata: { service: app } };
      assert.equal((await ask(api, 'POST', '/servers', { headers, body: original })).status, 422, address);
    }
    await until('the listed server was checked', async () => listed.asked.length > 2);
    assert.equal(victim.asked.length, 0);
  });

  it('receives no secrets of the configuration in health checks, unlike configured servers', async (test) => {
    const [listed, own] = [await webServer(test, '127.0.0.2'), await webServer(test, '127.0.0.17')];
    const api = await start(listed.port);
    const registered = await ask(api, 'POST', servers, { headers, body: { address: '127.0.0.17', port: own.port } });
    assert.equal(registered.status, 201);
    await until('both were checked', async () => listed.asked.length > 0 && own.asked.length > 0);
    const [toListed, toOwn] = [listed.asked[0], own.asked[0]];
    assert.deepEqual([toListed?.path, toListed?.headers.authorization, toListed?.headers.host], [secretPath, secretHeader, 'app.internal']);
    assert.deepEqual([toOwn?.path, toOwn?.headers.authorization, toOwn?.headers.host], ['/health?full=true', undefined, 'app.internal']);
  });

  it('receives them if configured', async (test) => {
    const [listed, own] = [await webServer(test, '127.0.0.2'), await webServer(test, '127.0.0.17')];
    const api = await start(listed.port, { send_secrets_to: 'all' });
    await ask(api, 'POST', servers, { headers, body: { address: '127.0.0.17', port: own.port } });
    await until('it was checked', async () => own.asked.length > 0);
    assert.deepEqual([own.asked[0]?.path, own.asked[0]?.headers.authorization], [secretPath, secretHeader]);
  });

  it('cannot use a digest from the log to receive its secret', async (test) => {
    const [listed, own] = [await webServer(test, '127.0.0.2'), await webServer(test, '127.0.0.17')];
    const api = await start(listed.port);
    const { body } = await ask<{ events: object[] }>(api, 'GET', '/events?type=configuration.applied', { headers });
    const [digest = ''] = /hmac-sha256:[0-9a-f]{64}/.exec(JSON.stringify(body)) ?? [];
    assert.notEqual(digest, '');
    for (const path of [`/${digest}`, `/health?x=${digest}`]) {
      const asked = { address: '127.0.0.17', port: own.port, health_check: { path } };
      assert.equal((await ask(api, 'POST', servers, { headers, body: asked })).status, 400, path);
    }
  });
});
