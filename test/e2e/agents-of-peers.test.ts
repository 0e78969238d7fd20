/**
 * Two overwatches that are peers, and two agents whose files name only the first. The tests build on each other: the second overwatch
 * starts late, is away, and is restored from a backup.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { openOverwatchIdentity } from '../../src/cluster/identity/node-identity.ts';
import { requestAgentKeys, requestAgentStatus } from '../../src/nodes/agent/control/control-socket.ts';
import { makeKey } from '../support/gossip-members.ts';
import { until } from '../support/until.ts';
import {
  acknowledgment,
  api,
  freePort,
  program,
  type RunningOverwatch,
  resolve,
  runProgram,
  startOverwatchProcess,
  startWebServer,
  type WebServer,
} from './overwatch-process.ts';

const service = 'app.demo.local';
const token = 'a-token-that-is-long-enough';
const [oldKey, newKey] = [makeKey(), makeKey()];
/** The files of the overwatches list the servers of web-2 and `foreign`; web-1 adds its own, and claims `foreign` too. */
const addresses = { 'web-1': '127.0.0.81', 'web-2': '127.0.0.82', foreign: '127.0.0.83' };
type AgentName = 'web-1' | 'web-2';
const check = '{ type: http, path: /, interval: 200ms, timeout: 200ms, failure_threshold: 20, success_threshold: 1 }';

describe('agents of two overwatches', () => {
  let folder: string;
  let webPort: number;
  let proxy: Server;
  let webs: readonly WebServer[];
  const overwatches: RunningOverwatch[] = [];
  const agents = new Map<AgentName, ChildProcess>();

  const start = async (index: number) => (overwatches[index] = await startOverwatchProcess(join(folder, `ow-${index}.yaml`)));
  const node = (index: number) => overwatches[index] as RunningOverwatch;
  const cli = (index: number, ...words: readonly string[]) => runProgram(...words, '--api', node(index).apiUrl.replace('/api/v1', ''));
  const post = (index: number, path: string, body: object = { reason: 'test' }) =>
    api<{ error: string; reason: string }>(`${node(index).apiUrl}${path}`, 'POST', body);
  const agentAt = (index: number, name: AgentName) =>
    api<{ status: string; address: string }>(`${node(index).apiUrl}/overwatch/agents/${name}`);
  const hasStatus = (index: number, name: AgentName, status: string) =>
    until(`${name} is ${status} on ow-${index}`, async () => (await agentAt(index, name)).body.status === status);
  const answers = (index: number, ...names: readonly (keyof typeof addresses)[]) =>
    until(
      `ow-${index} answers ${names}`,
      async () => (await resolve(node(index).dnsPort)) === names.map((name) => addresses[name]).join(' '),
    );
  const socketOf = (name: AgentName) => join(folder, name, 'agent.sock');
  const startAgent = (name: AgentName) =>
    agents.set(name, spawn(process.execPath, [program, 'agent', '--config', join(folder, `${name}.yaml`)], { stdio: 'ignore' }));
  async function killAgent(name: AgentName): Promise<void> {
    const child = agents.get(name) as ChildProcess;
    agents.delete(name);
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'opengslb-fleet-'));
    const ports = async () => ({ gossip: await freePort(), peer: await freePort() });
    const nodes = [await ports(), await ports()] as const;
    const [proxyPort, agentPort] = [await freePort(), await freePort()];
    webPort = await freePort();
    webs = await Promise.all(Object.values(addresses).map((address) => startWebServer(address, webPort)));
    const peers = nodes.map(({ peer }, index) => {
      const logger = { info() {}, warn() {} };
      const own = openOverwatchIdentity({ secrets: join(folder, `ow-${index}`, 'secrets'), node: `ow-${index}`, now: Date.now(), logger });
      return `{ url: "https://127.0.0.1:${peer}", fingerprint: "${own.certificate.fingerprint}" }`;
    });
    const backend = (address: string, more = '') => `{ service: ${service}, address: ${address}, port: ${webPort}${more} }`;
    for (const [index, { gossip, peer }] of nodes.entries()) {
      const text = `
overwatch:
  identity: { node_id: ow-${index} }
  data_dir: ${folder}/ow-${index}
  agent_tokens: { ${service}: ${token} }
  gossip: { bind_address: "127.0.0.1:${gossip}", encryption_key: "${oldKey}", preset: local }
  peer_address: 127.0.0.1:${peer}
  peers: [${peers}]
  dnssec: { enabled: false, security_acknowledgment: ${JSON.stringify(acknowledgment)} }
dns: { listen_address: "127.0.0.1:0", zones: [{ name: demo.local, nameservers: [{ name: ns1.demo.local, address: 127.0.0.1 }] }] }
regions: [{ name: demo, health_check: ${check}, servers: [${backend(addresses['web-2'])}, ${backend(addresses.foreign)}] }]
domains: [{ name: ${service}, regions: [demo], ttl: 1, answers: all }]
api: { enabled: true, address: "127.0.0.1:0" }`;
      await writeFile(join(folder, `ow-${index}.yaml`), text, { mode: 0o600 });
    }
    // Passes no UDP, and hides the source: as if the first message of web-2 had been lost or late.
    proxy = createServer({ allowHalfOpen: true }, (client) => {
      const server = connect({ port: nodes[0].gossip, host: '127.0.0.1', allowHalfOpen: true });
      client
        .on('error', () => server.destroy())
        .pipe(server.on('error', () => client.destroy()))
        .pipe(client);
    }).listen(proxyPort, '127.0.0.1');
    const hosts = [
      ['web-1', nodes[0].gossip, [addresses['web-1'], addresses.foreign]],
      ['web-2', proxyPort, [addresses['web-2']]],
    ] as const;
    for (const [name, port, own] of hosts) {
      const text = `
mode: agent
agent:
  identity: { agent_id: ${name}, region: demo, service_token: ${token}, cert_path: ${folder}/${name}.crt, key_path: ${folder}/${name}.key }
  state_dir: ${folder}/${name}
  heartbeat: { interval: 1s, missed_threshold: 3 }
  backends: [${own.map((address) => backend(address, `, health_check: ${check}`))}]
  gossip: { bind_address: "${addresses[name]}:${agentPort}", encryption_key: "${oldKey}", preset: local, overwatch_nodes: ["127.0.0.1:${port}"] }`;
      await writeFile(join(folder, `${name}.yaml`), text, { mode: 0o600 });
    }
    await start(0);
    startAgent('web-1');
    startAgent('web-2');
  });

  after(async () => {
    await Promise.all([...[...agents.keys()].map(killAgent), ...overwatches.map((each) => each.end('SIGKILL'))]);
    proxy.close();
    await Promise.all(webs.map((web) => web.close()));
    await rm(folder, { recursive: true, force: true });
  });

  test('tests the address of an agent again that enrolled from another source', async () => {
    await until('web-2 is reached', async () => (await agentAt(0, 'web-2')).body.address?.startsWith(`${addresses['web-2']}:`));
    assert.equal((await post(0, '/overwatch/agents/web-2/cordon')).status, 200);
    await answers(0, 'web-1', 'foreign');
  });

  test('fails a cordon that leaves a server with a rejected claim in DNS', async () => {
    const { code, stderr } = await cli(0, 'agents', 'cordon', 'web-1', '--reason', 'test');
    assert.equal(code, 1);
    assert.match(stderr, /do not drain: app.demo.local at 127.0.0.83:\d+ on .* \(address-held\)/);
    await answers(0, 'foreign');
  });

  test('enrolls running agents at a new overwatch, where their cordons hold', async () => {
    await start(1);
    for (const name of agents.keys()) await hasStatus(1, name, 'healthy');
    await answers(1, 'foreign');
  });

  test('rejects steps of a key rotation that would lock out agents, and carries it and an uncordon to a peer that was away', async () => {
    await node(1).end('SIGTERM');
    const backup = await runProgram('backup', '--config', join(folder, 'ow-1.yaml'), join(folder, 'backup.tar.gz'));
    assert.equal(backup.code, 0, backup.stderr);
    for (const name of agents.keys()) await post(0, `/overwatch/agents/${name}/uncordon`);
    const step = (action: string, key: string) => post(0, '/gossip/keys', { action, key });
    const onAgents = async (action: 'install' | 'use') => {
      for (const name of agents.keys()) await requestAgentKeys(socketOf(name), { command: 'gossip-key', action, key: newKey });
    };
    await step('install', newKey);
    assert.match((await step('use', newKey)).body.error, /is not installed on these agents: .*web-1/);
    await onAgents('install');
    await until('the new key encrypts', async () => (await step('use', newKey)).status === 200);
    assert.match((await step('remove', oldKey)).body.error, /still encrypts on these agents: .*web-1/);
    await onAgents('use');
    await until('the old key is removed', async () => (await step('remove', oldKey)).status === 200);

    await start(1);
    const keysOf = async (index: number) => JSON.stringify((await api<{ keys: unknown }>(`${node(index).apiUrl}/gossip/keys`)).body.keys);
    await until('both have the same keys', async () => (await keysOf(0)) === (await keysOf(1)));
    await answers(1, 'web-1', 'web-2', 'foreign');
    for (const index of [0, 1]) {
      const changes = await (await fetch(`${node(index).apiUrl}/changes`)).text();
      assert.match(changes, /gossip-key/);
      assert.ok(!`${changes}${node(index).output()}`.includes(newKey), 'no key is logged');
    }
  });

  test('keeps a revocation after a restore from an older backup', async () => {
    assert.equal((await post(0, '/overwatch/agents/web-2/revoke')).status, 200);
    assert.equal((await agentAt(1, 'web-2')).body.status, 'revoked');
    await node(1).end('SIGTERM');
    await rm(join(folder, 'ow-1'), { recursive: true });
    const restore = await runProgram('restore', join(folder, 'backup.tar.gz'), '--config', join(folder, 'ow-1.yaml'));
    assert.equal(restore.code, 0, restore.stderr);
    await start(1);
    await hasStatus(1, 'web-2', 'revoked');
    assert.equal((await agentAt(0, 'web-2')).body.status, 'revoked');
    await killAgent('web-2');
  });

  test('forgets an agent on both overwatches once it is gone', async () => {
    assert.equal((await post(0, '/overwatch/agents/web-1/forget')).body.reason, 'agent-not-stale');
    assert.equal((await post(0, '/overwatch/agents/web-1/forget?force=true')).status, 200);
    for (const index of [0, 1]) await hasStatus(index, 'web-1', 'healthy');
    await killAgent('web-1');
    await hasStatus(0, 'web-1', 'stale');
    const { code, stderr } = await cli(0, 'agents', 'forget', 'web-1', '--reason', 'retired');
    assert.equal(code, 0, stderr);
    for (const index of [0, 1]) {
      assert.equal((await agentAt(index, 'web-1')).status, 404);
      await answers(index, 'web-2', 'foreign');
    }
  });

  test('remembers an announced overwatch at a restart while the configured one is down, and enrolls again', async () => {
    await node(0).end('SIGKILL');
    startAgent('web-1');
    await answers(1, 'web-1', 'web-2', 'foreign');
  });

  test('stops reporting to a removed overwatch, although the file names it', async () => {
    const { peers } = (await api<{ peers: readonly [{ fingerprint: string }] }>(`${node(1).apiUrl}/peers`)).body;
    const removal = await api(`${node(1).apiUrl}/peers/${peers[0].fingerprint}`, 'DELETE');
    assert.equal(removal.status, 200);
    const names = async () => (await requestAgentStatus(socketOf('web-1'), { command: 'status' })).overwatches.map(({ name }) => name);
    await until('only ow-1 is left', async () => (await names()).join() === 'ow-1');
  });
});
