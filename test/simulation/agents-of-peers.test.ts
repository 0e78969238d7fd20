/**
 * Two overwatches that are peers, and two agents whose files name only the first. The tests build on each other: the second overwatch
 * starts late, is away, and is restored from a backup.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { before, test } from 'node:test';
import { acknowledgment } from '../e2e/overwatch-process.ts';
import { addresses, type HostName, service, zone } from './installation.ts';
import { configFile, createOperator, dataFolder } from './operator.ts';

const operator = createOperator(1);
const { world, api, run, attempt, start, stop, kill, configure, eventually } = operator;
const [overwatches, agents] = [['ns1', 'ns2'] as const, ['web1', 'web2'] as const];
/** The files of the overwatches list the server of web2 and this one; web1 adds its own, and claims this one too. */
const foreign = 'web3';
const token = 'a-token-that-is-long-enough';
const [oldKey, newKey] = [1, 2].map((byte) => Buffer.alloc(32, byte).toString('base64'));
const check = '{ type: http, path: /, interval: 5s }';

const post = (host: HostName, path: string, body: object = { reason: 'test' }) => api(host, path, 'POST', body);
const agentAt = (host: HostName, name: HostName) => api(host, `/overwatch/agents/${name}`);
const hasStatus = (host: HostName, name: HostName, status: string) =>
  eventually(async () => assert.equal((await agentAt(host, name)).body.status, status, `${name} on ${host}`));
const answers = (host: HostName, ...names: readonly HostName[]) =>
  operator.untilDig(host, service, names.map((name) => addresses[name]).join(' '));
const backend = (host: HostName, more = '') => `{ service: ${service}, address: ${addresses[host]}, port: 80${more} }`;

const overwatchText = (host: HostName, peers: readonly string[]) => `
overwatch:
  identity: { node_id: ${host} }
  data_dir: ${dataFolder}
  server_networks: [192.0.2.0/24, 198.51.100.0/24]
  agent_tokens: { ${service}: ${token} }
  gossip: { bind_address: "${addresses[host]}:7946", encryption_key: "${oldKey}" }
  peer_address: ${addresses[host]}:8443
  peers: [${peers}]
  dnssec: { enabled: false, security_acknowledgment: ${JSON.stringify(acknowledgment)} }
dns: { zones: [{ name: ${zone}, nameservers: [{ name: ns1.${zone}, address: ${addresses.ns1} }] }] }
regions: [{ name: eu, health_check: ${check}, servers: [${backend('web2')}, ${backend(foreign)}] }]
domains: [{ name: ${service}, regions: [eu], ttl: 1, answers: all }]
api: { enabled: true, address: "127.0.0.1:8080" }`;

const agentText = (host: HostName, overwatch: string, ...servers: readonly HostName[]) => `
mode: agent
agent:
  identity: { agent_id: ${host}, region: eu, service_token: ${token} }
  backends: [${servers.map((server) => backend(server, `, health_check: ${check}`))}]
  gossip: { bind_address: "${addresses[host]}:7946", encryption_key: "${oldKey}", overwatch_nodes: ["${overwatch}:7946"] }`;

/** Passes no UDP, and hides the source: as if the first message of an agent had been lost or late. Returns its address. */
function startProxy(): string {
  const proxy = world.addMachine({ name: 'proxy', addresses: ['203.0.113.9'] });
  proxy.start(({ network }) => {
    const listener = createServer({ allowHalfOpen: true }, (client) => {
      const server = network.connect({ port: 7946, host: addresses.ns1, allowHalfOpen: true });
      client
        .on('error', () => server.destroy())
        .pipe(server.on('error', () => client.destroy()))
        .pipe(client);
    });
    return once(network.adopt(listener, 'gossip').listen({ port: 7946 }), 'close');
  });
  return proxy.addresses[0];
}

before(async () => {
  const peers: string[] = [];
  for (const host of overwatches) {
    configure(host, overwatchText(host, []));
    const fingerprint = (await run(host, `dnssec identity --config ${configFile}`)).trim();
    peers.push(`{ url: "https://${addresses[host]}:8443", fingerprint: "${fingerprint}" }`);
  }
  for (const host of overwatches) configure(host, overwatchText(host, peers));
  configure('web1', agentText('web1', addresses.ns1, 'web1', foreign));
  configure('web2', agentText('web2', startProxy(), 'web2'));
  for (const host of ['ns1', ...agents] as const) await start(host);
});

test('tests the address of an agent again that enrolled from another source', async () => {
  await eventually(async () => assert.equal((await agentAt('ns1', 'web2')).body.address, `${addresses.web2}:7946`));
  assert.equal((await post('ns1', '/overwatch/agents/web2/cordon')).status, 200);
  await answers('ns1', 'web1', foreign);
});

test('warns that an agent restores a server that it added', async () => {
  const warningOf = async (verb: string, host: HostName, flags: string) =>
    (await attempt('ns1', `servers ${verb} ${service} ${addresses[host]}:80 ${flags} --api http://127.0.0.1:8080`)).stderr;
  for (const flags of ['--dry-run', '']) {
    assert.match(await warningOf('set', 'web1', `--weight 7 ${flags}`), /agent web1 added .* restores the weight; .*opengslb drain/);
    assert.match(await warningOf('remove', 'web1', flags), /agent web1 added .* restores the server/);
  }
  assert.equal(await warningOf('set', foreign, '--weight 7 --dry-run'), '');
  await answers('ns1', 'web1', foreign);
});

test('fails a cordon that leaves a server with a rejected claim in DNS', async () => {
  const { code, stderr } = await attempt('ns1', 'agents cordon web1 --reason test');
  assert.equal(code, 1);
  assert.match(stderr, /do not drain: app.gslb.example.com at 198.51.100.10:80 on .* \(address-held\)/);
  await answers('ns1', foreign);
});

test('enrolls running agents at a new overwatch, where their cordons hold', async () => {
  await start('ns2');
  for (const name of agents) await hasStatus('ns2', name, 'healthy');
  await answers('ns2', foreign);
});

test('rejects steps of a key rotation that would lock out agents, and carries it and an uncordon to a peer that was away', async () => {
  await stop('ns2');
  await run('ns2', 'backup backup.tar.gz');
  for (const name of agents) await post('ns1', `/overwatch/agents/${name}/uncordon`);
  const step = (action: string, key: string) => post('ns1', '/gossip/keys', { action, key });
  const onAgents = async (action: 'install' | 'use') => {
    for (const name of agents) await run(name, `gossip-key ${action} --agent ${newKey}`);
  };
  await step('install', newKey);
  assert.match((await step('use', newKey)).body.error, /is not installed on these agents: .*web1/);
  await onAgents('install');
  await eventually(async () => assert.equal((await step('use', newKey)).status, 200));
  assert.match((await step('remove', oldKey)).body.error, /still encrypts on these agents: .*web1/);
  await onAgents('use');
  await eventually(async () => assert.equal((await step('remove', oldKey)).status, 200));

  await start('ns2');
  const keysOf = async (host: HostName) => (await api(host, '/gossip/keys')).body.keys;
  await eventually(async () => assert.deepEqual(await keysOf('ns2'), await keysOf('ns1')));
  await answers('ns2', 'web1', 'web2', foreign);
  for (const host of overwatches) {
    const changes = JSON.stringify((await api(host, '/changes')).body);
    assert.match(changes, /gossip-key/);
    assert.ok(!`${changes}${operator.output(host)}`.includes(newKey), 'no key is logged');
  }
});

test('keeps a revocation after a restore from an older backup', async () => {
  assert.equal((await post('ns1', '/overwatch/agents/web2/revoke')).status, 200);
  assert.equal((await agentAt('ns2', 'web2')).body.status, 'revoked');
  await operator.loseData('ns2');
  await run('ns2', 'restore backup.tar.gz');
  await start('ns2');
  await hasStatus('ns2', 'web2', 'revoked');
  assert.equal((await agentAt('ns1', 'web2')).body.status, 'revoked');
  await kill('web2');
});

test('forgets an agent on both overwatches once it is gone', async () => {
  assert.equal((await post('ns1', '/overwatch/agents/web1/forget')).body.reason, 'agent-not-stale');
  assert.equal((await post('ns1', '/overwatch/agents/web1/forget?force=true')).status, 200);
  for (const host of overwatches) await hasStatus(host, 'web1', 'healthy');
  await kill('web1');
  await hasStatus('ns1', 'web1', 'stale');
  await run('ns1', `overrides set ${service} ${addresses.web2} up --reason older`);
  await run('ns1', 'agents forget web1 --reason retired');
  const { stderr } = await attempt('ns1', 'undo');
  assert.match(stderr, /the newer change \w+ \(.*web1.*\) cannot be undone, so the older change \w+ is selected/);
  for (const host of overwatches) {
    assert.equal((await agentAt(host, 'web1')).status, 404);
    await answers(host, 'web2', foreign);
  }
});

test('remembers an announced overwatch at a restart while the configured one is down, and enrolls again', async () => {
  await kill('ns1');
  await start('web1');
  await answers('ns2', 'web1', 'web2', foreign);
});

test('stops reporting to a removed overwatch, although the file names it', async () => {
  const { peers } = (await api('ns2', '/peers')).body;
  assert.equal((await api('ns2', `/peers/${peers[0].fingerprint}`, 'DELETE')).status, 200);
  const names = async () => (await operator.json('web1', 'agent status')).overwatches.map(({ name }) => name);
  await eventually(async () => assert.deepEqual(await names(), ['ns2']));
});
