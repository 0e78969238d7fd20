/**
 * Reverse proxies behind a wildcard, and a service that a real agent adds below it: DNS answers with the proxies, the service has a
 * health status of its own, survives a restart and a reload, and disappears when no agent claims it.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { pino } from 'pino';
import type { Event } from '../../src/events/event.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { startAgent } from '../../src/nodes/agent/agent.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { api, freePort, resolve } from '../e2e/overwatch-process.ts';
import { until } from '../support/until.ts';
import { gossipKey } from './hand-driven-agent.ts';

const [wildcard, app] = ['*.example.com', 'app.example.com'] as const;
const token = 'a token of the wildcard';
const proxy = '127.0.0.1';
const logger = pino({ level: 'silent' });

interface Answers {
  readonly behind?: string;
  readonly families: { readonly A?: { readonly variants: readonly { readonly addresses: readonly string[] }[] } };
  readonly candidates: readonly { readonly address: string; readonly tier: string | null }[];
}

async function webServer(address: string): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer((_request, response) => response.end('ok')).listen(0, address);
  await once(server, 'listening');
  return { server, port: (server.address() as AddressInfo).port };
}

test('an agent adds a service below a wildcard, and removes it', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-services-'));
  context.after(() => rm(folder, { recursive: true, force: true }));
  const gossipPort = await freePort();
  const [traefik, web] = [await webServer(proxy), await webServer('127.0.0.2')];
  const close = ({ server }: typeof web) => {
    server.close();
    server.closeAllConnections();
  };
  context.after(() => [traefik, web].forEach(close));

  const path = join(folder, 'overwatch.yaml');
  const settings = (ttl: number) => ({
    overwatch: {
      data_dir: join(folder, 'data'),
      identity: { node_id: 'overwatch-1' },
      gossip: { bind_address: `127.0.0.1:${gossipPort}`, encryption_key: gossipKey, preset: 'local' },
      agent_tokens: { [wildcard]: token },
      stale: { threshold: '1s', remove_after: '1s' },
    },
    dns: { listen_address: '127.0.0.1:0', zones: ['example.com'] },
    regions: [{ name: 'eu', health_check: { type: 'http', path: '/', interval: '100ms', timeout: '100ms', failure_threshold: 2 } }],
    domains: [{ name: wildcard, regions: ['eu'], discover: true, ttl }],
    api: { enabled: true, address: '127.0.0.1:0' },
  });
  const start = async () => {
    const { configuration } = readConfiguration(machine, { path, mode: 'overwatch', environment: {} });
    return startOverwatch({ path, configuration, version: '1.2.3', logger }, machineNodeHost);
  };
  await writeFile(path, JSON.stringify(settings(5)), { mode: 0o600 });
  let overwatch = await start();
  context.after(() => overwatch.stop('the test is over'));

  const agentPath = join(folder, 'agent.yaml');
  const writeAgent = (...services: readonly (readonly [service: string, address: string, port: number])[]) => {
    const health_check = { path: '/', interval: '100ms', timeout: '100ms' };
    const agent = {
      state_dir: join(folder, 'agent'),
      heartbeat: { interval: '1s' },
      identity: {
        agent_id: 'web-1',
        region: 'eu',
        service_token: token,
        cert_path: join(folder, 'a.crt'),
        key_path: join(folder, 'a.key'),
      },
      backends: services.map(([service, address, port]) => ({ service, address, port, health_check })),
      gossip: { bind_address: '127.0.0.1:0', encryption_key: gossipKey, preset: 'local', overwatch_nodes: [`127.0.0.1:${gossipPort}`] },
    };
    return writeFile(agentPath, JSON.stringify({ mode: 'agent', agent }), { mode: 0o600 });
  };
  const proxies = [wildcard, proxy, traefik.port] as const;
  await writeAgent(proxies);
  const { configuration } = readConfiguration(machine, { path: agentPath, mode: 'agent', environment: {} });
  const agent = await startAgent({ path: agentPath, configuration, version: '1.2.3', logger, environment: {} }, machineNodeHost);
  context.after(() => agent.stop(0));

  const url = (rest: string) => `http://127.0.0.1:${overwatch.apiPort}/api/v1${rest}`;
  const answersOf = () => api<Answers>(url(`/services/${app}/answers`));
  const becomes = (tier: string | null) =>
    until(`${app} is ${tier}`, async () => {
      const { status, body } = await answersOf();
      return status === 200 && body.candidates[0]?.tier === tier ? body : undefined;
    });
  await until('the proxy answers', async () => (await resolve(overwatch.dnsPort, app)) === proxy);
  assert.equal((await answersOf()).status, 404);

  await writeAgent(proxies, [app, '127.0.0.2', web.port]);
  assert.equal(await agent.reload(), true);
  const found = await becomes('healthy');
  assert.deepEqual(
    [found.behind, found.families.A?.variants.map(({ addresses }) => addresses), found.candidates.map(({ address }) => address)],
    [wildcard, [[proxy]], ['127.0.0.2']],
  );
  assert.equal(await resolve(overwatch.dnsPort, app), proxy);
  const { events } = (await api<{ events: Event[] }>(url('/events?limit=1000'))).body;
  const claim = events.find(
    ({ type, data }) =>
      type === 'heartbeat.received' && data.heartbeats.some(({ claims }) => claims?.backends.some(({ service }) => service === app)),
  );
  const discovery = events.find(({ type }) => type === 'domain.discovered');
  assert(claim !== undefined && discovery !== undefined);
  assert.deepEqual([discovery.position - claim.position, discovery.at - claim.at], [1, 0], 'the first claim adds the domain');
  assert.deepEqual(
    events.filter(({ type }) => type === 'agent.rejected'),
    [],
  );

  await writeFile(path, JSON.stringify(settings(7)));
  const reloaded = await overwatch.reload({ actor: { kind: 'human', name: 'kim' }, force: false });
  assert.equal(reloaded.applied, true, JSON.stringify(reloaded));
  assert.equal((await answersOf()).body.behind, wildcard, 'a reload keeps it');
  await overwatch.stop('restart');
  overwatch = await start();
  assert.equal((await answersOf()).body.behind, wildcard, 'a restart keeps it');

  close(web);
  const failed = await becomes(null);
  assert.deepEqual(failed.families.A?.variants[0]?.addresses, [proxy]);
  assert.equal(await resolve(overwatch.dnsPort, app), proxy);

  await writeAgent(proxies);
  assert.equal(await agent.reload(), true);
  await until('the domain is removed', async () => (await answersOf()).status === 404);
  assert.equal(await resolve(overwatch.dnsPort, app), proxy, 'the wildcard still answers');
});
