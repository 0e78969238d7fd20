/** Containers of an engine that hangs, or that describes some of them in a way that no real engine does. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { engineLimits } from '../../src/inputs/discovery/docker/engine-client.ts';
import type { AgentSettings } from '../../src/nodes/agent/agent-settings.ts';
import { openAgentContainers } from '../../src/nodes/agent/backends/agent-containers.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { createEngineApi, type EngineContainer } from '../../src/simulation/world/engine-api.ts';
import { configurationOf } from '../support/given.ts';
import { until } from '../support/until.ts';

interface Described {
  readonly labels?: Readonly<Record<string, string>>;
  readonly state?: string;
  readonly hostPort?: string;
}

/** An engine with these containers, and an agent that reads them. `containers`: null: it accepts connections and never answers. */
async function agentWith(context: TestContext, containers: Readonly<Record<string, Described>> | null) {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-hostile-engine-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const socket = join(folder, 'engine.sock');
  let stream: ServerResponse | undefined;
  let current = containers;
  const api = createEngineApi(() => Object.entries(current ?? {}).map(described));
  const server = createServer((request, response) => {
    if (request.url?.startsWith('/events')) stream = response;
    if (current !== null) api.respond(request, response);
  }).listen(socket);
  await once(server, 'listening');
  const clock = virtualClock(0);
  const messages: string[] = [];
  const logger = pino({ level: 'info' }, { write: (line: string) => void messages.push(JSON.parse(line).msg) });
  const { agent } = configurationOf({
    mode: 'agent',
    agent: {
      identity: { region: 'eu', service_token: 'a token of all services' },
      host: { private_address: '192.0.2.1' },
      docker: { socket },
      gossip: { encryption_key: Buffer.alloc(32).toString('base64'), overwatch_nodes: ['127.0.0.1:7946'] },
    },
  });
  const settings = agent as AgentSettings;
  const found = openAgentContainers(machine, { settings, hostAddress: () => undefined, clock, logger, changed: () => {} });
  context.after(async () => {
    await found.stop();
    server.close();
    server.closeAllConnections();
  });
  const change = (next: Readonly<Record<string, Described>>, id: string) => {
    current = next;
    api.notify('start', id);
  };
  const services = () => found.backends().map(({ service }) => service);
  return { found, clock, messages, change, services, send: (line: string) => stream?.write(line) };
}

function described([id, { labels, state = 'running', hostPort = `80${id.length}` }]: [string, Described]): EngineContainer {
  return {
    id,
    name: id,
    labels: labels ?? { 'opengslb.service': `${id}.example.com` },
    state,
    binding: { HostIp: '', HostPort: hostPort },
  };
}

test('the agent starts while the engine hangs', async (context) => {
  const { found, clock, services } = await agentWith(context, null);
  await clock.moveTo(10_000);
  await found.ready;
  assert.deepEqual(services(), []);
});

test('a container in an unknown form does not hide the others', async (context) => {
  const { found, services } = await agentWith(context, { app: {}, odd: { hostPort: 'none' }, shop: {} });
  await found.ready;
  assert.deepEqual(services(), ['app.example.com', 'shop.example.com']);
  assert.match(found.status()?.problem ?? '', /\/containers\/odd\/json rejected.*HostPort/s);
});

test('events that are too long or no JSON do not end the connection', async (context) => {
  const { found, services, messages, change, send } = await agentWith(context, { app: {} });
  await found.ready;
  send('no JSON\n');
  send(`${JSON.stringify({ Actor: { ID: 'app', Attributes: { label: 'x'.repeat(engineLimits.lineBytesMax) } } })}\n`);
  change({ app: {}, shop: {} }, 'shop');
  await until('the next event is received', () => services().length === 2);
  assert.deepEqual(messages, ['container engine connected']);
});

test('logs the problems of a container once, and not all if there are many', async (context) => {
  const rules = Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`traefik.http.routers.r${index}.rule`, 'Path(`/`']));
  const loop = { labels: { 'traefik.enable': 'true', ...rules } };
  const { found, messages, change } = await agentWith(context, { loop });
  await found.ready;
  for (const state of ['restarting', 'running', 'restarting', 'running']) {
    change({ loop: { ...loop, state } }, 'loop');
    await until(`it is ${state}`, () => found.status()?.containers[0]?.state === state);
  }
  assert.equal(messages.filter((message) => message === 'container is not a backend').length, 10);
});
