/** Two real agents and a real overwatch: a cordon drains every backend of a host, whatever its agent and the overwatch do meanwhile. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { readConfiguration } from '../../../src/inputs/configuration/read.ts';
import { startAgent } from '../../../src/nodes/agent/agent.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../../src/platform/host/machine.ts';
import { healthOf } from '../../../src/projections/health/health.ts';
import { api, freePort, resolve } from '../../e2e/overwatch-process.ts';
import { configurationOf } from '../../support/given.ts';
import { until } from '../../support/until.ts';

const app = 'app.example.com';
const token = 'a token of app, long enough';
const key = randomBytes(32).toString('base64');
const logger = pino({ level: 'silent' });

interface Shown {
  readonly cordon: { readonly reason: string } | null;
  readonly host: { readonly public_addresses: readonly string[]; readonly private_address: string; readonly priority: number } | null;
}

test('a cordoned host receives no new traffic until it is uncordoned, and is described', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-cordon-'));
  const gossipPort = await freePort();
  const closers: (() => Promise<unknown>)[] = [() => rm(folder, { recursive: true })];
  context.after(async () => {
    for (const close of closers.reverse()) await close();
  });
  const webPort = await startWebServer(context);

  const start = () =>
    startOverwatch(
      {
        path: join(folder, 'config.yaml'),
        version: '1.2.3',
        logger,
        configuration: configurationOf({
          overwatch: {
            data_dir: join(folder, 'data'),
            identity: { node_id: 'overwatch-1' },
            agent_tokens: { [app]: token },
            validation: { enabled: true, check_interval: '200ms', check_timeout: '100ms' },
            gossip: { bind_address: `127.0.0.1:${gossipPort}`, encryption_key: key, preset: 'local' },
          },
          dns: { listen_address: '127.0.0.1:0', zones: ['example.com'] },
          regions: [{ name: 'eu', servers: [] }],
          domains: [{ name: app, regions: ['eu'], answers: 'all' }],
          api: { enabled: true, address: '127.0.0.1:0' },
        }),
      },
      machineNodeHost,
    );
  let overwatch = await start();
  closers.push(() => overwatch.stop('the test is over'));
  const answered = (expected: string) =>
    until(`${app} answers ${expected}`, async () => (await resolve(overwatch.dnsPort, app)) === expected);
  const url = (path: string) => `http://127.0.0.1:${overwatch.apiPort}/api/v1${path}`;
  const shown = async () => (await api<Shown>(url('/overwatch/agents/web-1'))).body;

  const pathOf = (name: string) => join(folder, `${name}.yaml`);
  const write = (name: string, priority: number, ...addresses: readonly string[]) =>
    writeFile(
      pathOf(name),
      JSON.stringify({
        agent: {
          identity: {
            agent_id: name,
            region: 'eu',
            service_token: token,
            cert_path: `${folder}/${name}.crt`,
            key_path: `${folder}/${name}.key`,
          },
          state_dir: join(folder, name),
          heartbeat: { interval: '1s' },
          host: { public_addresses: addresses.slice(0, 1), priority },
          backends: addresses.map((address) => {
            return { service: app, address, port: webPort, health_check: { path: '/', interval: '200ms', timeout: '100ms' } };
          }),
          gossip: { bind_address: '127.0.0.1:0', encryption_key: key, preset: 'local', overwatch_nodes: [`127.0.0.1:${gossipPort}`] },
        },
      }),
      { mode: 0o600 },
    );
  const startNamed = async (name: string) => {
    const { configuration } = readConfiguration(machine, { path: pathOf(name), mode: 'agent', environment: {} });
    const agent = await startAgent({ path: pathOf(name), configuration, version: '1.2.3', logger, environment: {} }, machineNodeHost);
    closers.push(() => agent.stop(0));
    return agent;
  };
  await write('web-1', 80, '127.0.1.1');
  await write('web-2', 50, '127.0.1.2');
  const [web] = [await startNamed('web-1'), await startNamed('web-2')];
  await answered('127.0.1.1 127.0.1.2');
  const { host } = await shown();
  assert.deepEqual([host?.public_addresses, host?.private_address, host?.priority], [['127.0.1.1'], '127.0.1.1', 80]);

  const cordon = await api(url('/overwatch/agents/web-1/cordon'), 'POST', { reason: 'new disk' });
  assert.equal(cordon.status, 200, JSON.stringify(cordon.body));
  await answered('127.0.1.2');

  await write('web-1', 70, '127.0.1.1', '127.0.1.3');
  assert(await web.reload());
  const statuses = await until('the overwatch checked the new backend', async () => {
    const { body } = await api<{ backends: readonly { address: string; effective_status: string }[] }>(url('/overwatch/agents/web-1'));
    const isUp = healthOf(overwatch.engine.state.health, app, '127.0.1.3', webPort)?.status === 'healthy';
    return isUp ? body.backends.map(({ effective_status: status }) => status) : undefined;
  });
  assert.deepEqual(statuses, ['draining', 'draining']);
  assert.equal((await shown()).host?.priority, 70);

  await overwatch.stop('a restart');
  overwatch = await start();
  await answered('127.0.1.2');
  assert.equal((await shown()).cordon?.reason, 'new disk');

  assert.equal((await api(url('/overwatch/agents/web-1/uncordon'), 'POST', { reason: 'disk replaced' })).status, 200);
  await answered('127.0.1.1 127.0.1.2 127.0.1.3');
});

/** Listens on all addresses of the loopback network. */
async function startWebServer(context: TestContext): Promise<number> {
  const server = createServer((_request, response) => response.end('ok')).listen(0, '0.0.0.0');
  context.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}
