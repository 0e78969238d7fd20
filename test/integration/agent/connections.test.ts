/** An agent in a process of its own, an overwatch and clients, all on 127.0.0.1: only the clients count, however they close. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pino } from 'pino';
import { addressWordsOf } from '../../../src/inputs/connections/client-networks.ts';
import type { ServerConnections } from '../../../src/inputs/connections/server-connections.ts';
import { selectSocketWatch } from '../../../src/native/select-tcp-info.ts';
import type { SocketWatch } from '../../../src/native/socket-watch.ts';
import { machineNodeHost } from '../../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../../src/nodes/overwatch/overwatch.ts';
import { api, freePort, program, runProgram } from '../../e2e/overwatch-process.ts';
import { app, configurationOf } from '../../support/given.ts';
import { until } from '../../support/until.ts';

const onLinux = { skip: process.platform !== 'linux' && 'requires Linux' };

/** Closes or resets a connection if its client asks for that. */
async function startServer(context: TestContext, address = '127.0.0.1'): Promise<number> {
  const server = createServer((socket) => {
    socket.on('error', () => {}).on('data', (data) => (String(data) === 'reset' ? socket.resetAndDestroy() : socket.end()));
  }).listen(0, address);
  await once(server, 'listening');
  context.after(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function connectTo(port: number, localAddress = '127.0.0.1') {
  const socket = connect({ host: '127.0.0.1', port, localAddress }).on('error', () => {});
  await once(socket.resume(), 'connect');
  return socket;
}

test('counts short and open connections of clients, without checks and ignored networks', onLinux, async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'opengslb-connections-'));
  const [port, gossipPort] = [await startServer(context), await freePort()];
  const token = 'a token of app, long enough';
  const gossip = { encryption_key: randomBytes(32).toString('base64'), preset: 'local' } as const;
  const overwatch = await startOverwatch(
    {
      path: join(folder, 'config.yaml'),
      version: '1.2.3',
      logger: pino({ level: 'silent' }),
      configuration: configurationOf({
        overwatch: {
          data_dir: join(folder, 'data'),
          agent_tokens: { [app]: token },
          validation: { check_interval: '500ms', check_timeout: '500ms' },
          gossip: { bind_address: `127.0.0.1:${gossipPort}`, ...gossip },
        },
        dns: { listen_address: '127.0.0.1:0' },
        regions: [
          {
            name: 'eu',
            health_check: { type: 'tcp' },
            servers: [{ service: app, address: '127.0.0.2', port: await startServer(context, '127.0.0.2') }],
          },
        ],
        domains: [{ name: app, regions: ['eu'] }],
        api: { enabled: true, address: '127.0.0.1:0' },
      }),
    },
    machineNodeHost,
  );
  const path = join(folder, 'agent.yaml');
  const settings = {
    identity: { agent_id: 'web-1', region: 'eu', service_token: token, cert_path: `${folder}/a.crt`, key_path: `${folder}/a.key` },
    state_dir: join(folder, 'agent'),
    backends: [{ service: app, address: '127.0.0.1', port, health_check: { type: 'tcp', interval: '500ms' } }],
    gossip: { bind_address: '127.0.0.1:0', overwatch_nodes: [`127.0.0.1:${gossipPort}`], ...gossip },
    connections: { ignored_networks: ['127.9.0.0/16'] },
  };
  await writeFile(path, JSON.stringify({ agent: settings }), { mode: 0o600 });
  const agent = spawn(process.execPath, [program, 'agent', '--config', path], { stdio: 'ignore' });
  const exited = once(agent, 'exit');
  context.after(async () => {
    agent.kill('SIGKILL');
    await Promise.all([exited, overwatch.stop('the test is over')]);
    await rm(folder, { recursive: true });
  });
  const url = `http://127.0.0.1:${overwatch.apiPort}/api/v1`;
  const read = async (query: string) => (await api<{ servers: ServerConnections[] }>(`${url}/connections?${query}`)).body.servers;
  const when = (what: string, holds: (server: ServerConnections) => boolean) =>
    until(what, async () => (await read('agent=web-1')).find(holds));

  await when('the agent claims its backend', () => true);
  const drain = await api(`${url}/overwatch/agents/web-1/cordon`, 'POST', { reason: 'a test' });
  assert.equal(drain.status, 200, JSON.stringify(drain.body));
  const before = await when('checks leave it quiet', ({ quiet_seconds: quiet }) => (quiet ?? 0) >= 0.9);
  assert.deepEqual(
    (await read('address=127.0.0.2')).map(({ state, open }) => [state, open]),
    [['no_agent', null]],
  );

  (await connectTo(port)).end();
  (await connectTo(port)).resetAndDestroy();
  (await connectTo(port)).write('close');
  (await connectTo(port)).write('reset');
  (await connectTo(port, '127.9.0.1')).end();
  const download = await connectTo(port, '127.1.2.3');
  context.after(() => void download.destroy());
  const total = (before.new_total ?? 0) + 5;
  const after = await when('the clients count', ({ new_total: count }) => (count ?? 0) >= total);
  assert.deepEqual([after.new_total, after.open, after.counting_since], [total, 1, before.counting_since]);
  assert.deepEqual(after.networks[0], { network: '127.1.2.0/24', new: 1, open: 1 });
  const { stdout } = await runProgram('agent', 'status', '--config', path);
  assert.match(stdout, new RegExp(`127\\.0\\.0\\.1:${port} +1 +${total} .* 127\\.1\\.2\\.0/24`));
});

test('follows ports that are added later, and finds UDP listeners', onLinux, async (context) => {
  const [first, second] = [await startServer(context), await startServer(context)];
  const destroyed: number[] = [];
  const open = await selectSocketWatch();
  const watch = open([first], ({ state, localPort }) => void (state === 'destroyed' && destroyed.push(localPort))) as SocketWatch;
  const udp = createSocket('udp4').bind(0, '127.0.0.3');
  context.after(() => void [watch.close(), udp.close()]);
  await once(udp, 'listening');
  watch.setPorts([first, second]);
  (await connectTo(second)).end();
  await until('the connection is reported', () => destroyed.includes(second));
  const listener = (await watch.udpListeners()).find(({ localPort }) => localPort === udp.address().port);
  assert.deepEqual(listener?.local, addressWordsOf('127.0.0.3'));
});
