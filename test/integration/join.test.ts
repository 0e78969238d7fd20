/** Join tokens and membership, between overwatches in this process, and what the command line shows of them. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pino } from 'pino';
import { type ApiRequest, createClient } from '../../src/cli/client/client.ts';
import { machineIo } from '../../src/cli/machine-io.ts';
import { makeCertificate } from '../../src/cluster/identity/certificate.ts';
import { overwatchPaths } from '../../src/cluster/identity/node-identity.ts';
import { openIdentity, rotateIdentity } from '../../src/cluster/identity/own-certificate.ts';
import { connectPeer } from '../../src/cluster/peers/client.ts';
import { compare, pull, push } from '../../src/cluster/peers/intent-protocol.ts';
import { type JoinToken, redeem } from '../../src/cluster/peers/join-protocol.ts';
import { startPeerServer } from '../../src/cluster/peers/server.ts';
import { readConfiguration } from '../../src/inputs/configuration/read.ts';
import { type NewNode, writeFiles } from '../../src/nodes/install/new-node.ts';
import { firstOverwatch, type OverwatchFiles, overwatchFiles } from '../../src/nodes/install/overwatch-files.ts';
import { parseJoinToken, redeemToken } from '../../src/nodes/install/redeem-token.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-join-'));
const main = join(import.meta.dirname, '../../dist/cli/main.js');
const stops = new Map<string, () => Promise<unknown>>();
after(async () => {
  for (const stop of stops.values()) await stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Its thread takes long to start. */
let needsGossip = true;

async function host(name: string): Promise<NewNode> {
  const ports = { dns: await freePort(), api: await freePort(), peer: await freePort(), gossip: await freePort() };
  return { name, address: '127.0.0.1', listen: '127.0.0.1', ports, config: join(folder, `${name}.yaml`), dataDir: join(folder, name) };
}

async function install(node: NewNode, files: OverwatchFiles) {
  writeFiles(machine.files, node, files);
  const { endpoints, token_file: tokenFile, ca_file: caFile } = files.context;
  const [token, ca] = [tokenFile, caFile].map((path) => readFileSync(path, 'utf8')) as [string, string];
  const client = createClient(machineIo, { endpoint: endpoints[0] as string, token, ca, timeoutMs: 30_000 });
  const send = async (request: ApiRequest) => (await client.send(request)).body;
  const read = () => readConfiguration(machine, { path: node.config, environment: {} }).configuration;
  async function restart(meanwhile = () => {}, time = machine.time): Promise<void> {
    await stops.get(node.dataDir)?.();
    meanwhile();
    const configuration = read();
    if (!needsGossip) delete configuration.overwatch.gossip;
    const options = { path: node.config, configuration, version: '1.2.3', logger: pino({ level: 'silent' }), environment: {} };
    const running = await startOverwatch(options, { ...machineNodeHost, time });
    stops.set(node.dataDir, () => running.stop('test'));
  }
  await restart();
  const paths = overwatchPaths(join(node.dataDir, 'secrets'), node.name);
  return {
    node,
    send,
    read,
    restart,
    run: (...words: readonly string[]) =>
      new Promise<{ readonly code: unknown; readonly output: string }>((resolve) => {
        const env = { OPENGSLB_API: endpoints[0], OPENGSLB_TOKEN: token.trim(), NODE_EXTRA_CA_CERTS: caFile, HOME: folder };
        execFile(process.execPath, [main, ...words], { env }, (error, out, err) => resolve({ code: error?.code ?? 0, output: out + err }));
      }),
    renew: () => restart(() => rotateIdentity(machine, paths, openIdentity(machine, paths, Date.now()), Date.now())),
    peers: async () => (await send({ path: '/peers' })).peers,
    fingerprint: async () => (await send({ path: '/peers' })).fingerprint,
    invite: async (body: object = { role: 'overwatch' }) =>
      parseJoinToken((await send({ method: 'POST', path: '/invitations', body })).tokens[0]) as JoinToken,
  };
}
type Installed = Awaited<ReturnType<typeof install>>;

async function joined(inviter: Installed, name: string): Promise<Installed> {
  const node = await host(name);
  const { admission, certificate } = await redeemToken(machine, await inviter.invite(), node, {});
  assert(admission.role === 'overwatch');
  return install(node, overwatchFiles(machine.randomness, node, admission, certificate));
}

const firstHost = await host('first');
const initial = overwatchFiles(machine.randomness, firstHost, firstOverwatch(machine.randomness, 'example.com', ['127.0.0.0/8']));
const secret = 'Bearer a-secret-of-the-health-check';
writeFileSync(join(folder, 'header'), secret);
const domains = `
regions:
  - { name: eu, health_check: { headers: { Authorization: "\${file:header}" } } }
  - { name: us }
domains: [{ name: app.example.com, regions: [eu, us] }, { name: api.example.com, regions: [eu] }]
`;
const first = await install(firstHost, { ...initial, configuration: initial.configuration + domains });
const forAgent = { role: 'agent', backends: [{ service: 'app.example.com' }] };
const agentHost = await host('agent');

test('sends a token only to the certificate that it pins', async () => {
  const token = await first.invite(forAgent);
  await assert.rejects(redeemToken(machine, { ...token, fingerprint: 'ab'.repeat(32) }, agentHost, { region: 'eu' }), /is not the inviter/);
  await redeemToken(machine, token, agentHost, { region: 'eu' });
});

test('redeems a token once, under concurrent attempts and across restarts', async () => {
  const token = await first.invite(forAgent);
  await first.restart();
  const attempts = await Promise.allSettled(Array.from({ length: 5 }, () => redeemToken(machine, token, agentHost, { region: 'eu' })));
  assert.equal(attempts.filter(({ status }) => status === 'fulfilled').length, 1);
  await first.restart();
  await assert.rejects(redeemToken(machine, token, agentHost, { region: 'eu' }), /the token is not valid/);
});

test('rejects a cancelled token', async () => {
  const token = await first.invite();
  assert.deepEqual(await first.send({ method: 'DELETE', path: '/invitations' }), { cancelled: 1 });
  await assert.rejects(redeemToken(machine, token, agentHost, {}), /the token is not valid/);
});

test('makes no peer with the token of an agent, and returns the tokens of its services only', async () => {
  const token = await first.invite(forAgent);
  await assert.rejects(redeemToken(machine, { ...token, role: 'overwatch' }, agentHost, {}), /the token is for an agent/);
  await assert.rejects(redeemToken(machine, token, agentHost, {}), /the region of this host is missing/);
  await assert.rejects(redeemToken(machine, token, agentHost, { region: 'mars' }), /mars is not a region/);
  const { admission, certificate } = await redeemToken(machine, token, agentHost, { region: 'us' });
  assert(admission.role === 'agent');
  assert.deepEqual(
    admission.tokens.map(([service]) => service),
    ['app.example.com'],
  );
  const client = connectPeer(machine, token, { certificate, rotation: null }, () => {});
  await assert.rejects(client.request(compare, { node: 'agent', digest: 0 }, 30_000), /rejected this node's certificate/);
  client.close();
  assert.deepEqual(await first.peers(), []);
});

test('rejects an invitation for an unknown service, and a joiner with the name of a member', async () => {
  await assert.rejects(first.invite({ role: 'agent', backends: [{ service: 'no.example.com' }] }), /there is no name no\.example\.com/);
  await assert.rejects(
    redeemToken(machine, await first.invite(), { ...agentHost, name: 'other' }, { containers: true }),
    /has no wildcard with discover/,
  );
  await assert.rejects(redeemToken(machine, await first.invite(), { ...agentHost, name: 'first' }, {}), /already an overwatch named first/);
});

test('rejects a joiner before 0.8.0, whose token stays valid', async () => {
  const certificate = makeCertificate(machine.randomness, { role: 'overwatch', id: 'old', now: Date.now() });
  const token = await first.invite();
  const client = connectPeer(machine, token, { certificate, rotation: null }, () => {});
  const request = { role: 'overwatch', secret: token.secret, name: 'old', url: 'https://127.0.0.1:1', version: '0.7.0' };
  // A used token would get another error.
  const errors = [(await client.request(redeem, request, 30_000)).error, (await client.request(redeem, request, 30_000)).error];
  client.close();
  assert.deepEqual(errors, Array(2).fill('the joining overwatch old runs 0.7.0, but 0.8.0 or later is required'));
  assert.deepEqual(await first.peers(), []);
});

/** Listens like an overwatch with this certificate, and serves the operations to anybody. */
function serveAs(certificate, port: number, handlers: readonly (readonly [{ readonly path: string }, () => unknown])[]) {
  return startPeerServer(machine.network, {
    listenAddress: `127.0.0.1:${port}`,
    identity: { certificate, rotation: null },
    peers: () => [],
    services: new Map(),
    openServices: new Map(handlers.map(([operation, handle]) => [operation.path, { operation, handle }])),
    isRemoved: () => false,
    onPeer() {},
    onUnknownPeer() {},
  });
}

test('rejects an inviter before 0.8.0', async (context) => {
  const certificate = makeCertificate(machine.randomness, { role: 'overwatch', id: 'old', now: Date.now() });
  const ofOverwatch = { role: 'overwatch', settings: {}, secrets: {}, notes: [], peers: [] };
  const server = await serveAs(certificate, 0, [
    [redeem, () => ofOverwatch],
    [compare, () => ({ node: 'old', version: '0.7.0', now: 0 })],
  ]);
  context.after(server.close);
  const token = { url: `https://127.0.0.1:${server.port}`, fingerprint: certificate.fingerprint, secret: 'a'.repeat(43) };
  await assert.rejects(redeemToken(machine, { ...token, role: 'overwatch' }, agentHost, {}), /the inviter runs 0\.7\.0, but 0\.8\.0/);
});

test('exchanges nothing with a peer before 0.8.0, and serves its first request after an upgrade', async (context) => {
  const [own, other] = [await host('current'), await host('old')];
  const current = await install(own, overwatchFiles(machine.randomness, own, firstOverwatch(machine.randomness, 'example.com', undefined)));
  const token = await current.invite();
  const { certificate } = await redeemToken(machine, token, other, {});
  let [version, pushes] = ['0.7.0', 0];
  const server = await serveAs(certificate, other.ports.peer, [
    [compare, () => ({ node: 'old', version, now: Date.now() })],
    [push, () => ({ version, statuses: [{ status: 'applied' }], pushes: ++pushes })],
  ]);
  const client = connectPeer(machine, token, { certificate, rotation: null }, () => {});
  context.after(() => Promise.all([client.close(), server.close()]));

  const reason = /the overwatch old runs 0\.7\.0, but 0\.8\.0 or later is required/;
  await assert.rejects(client.request(push, { node: 'old', changes: [], confirm: false }, 30_000), reason);
  await assert.rejects(client.request(pull, { buckets: [] }, 30_000), reason);
  assert.equal((await current.peers())[0].connection, 'outdated');
  assert.match((await current.run('status')).output, /old runs a release that is too old/);
  assert.match((await current.run('records', 'set', 'note.example.com', 'TXT', 'hello')).output, reason);
  assert.equal(pushes, 0);

  version = '0.8.0';
  await client.request(pull, { buckets: [] }, 30_000);
  assert.equal((await current.peers())[0].connection, 'connected');
});

test('shows the differences of a file that a guard rejects, and then the rejection', async () => {
  const [before, after] = [join(folder, 'before.yaml'), join(folder, 'after.yaml')];
  const server = `{ service: app.example.com, address: 127.0.0.1, port: ${firstHost.ports.api} }`;
  const check = `health_check: { headers: { Authorization: "\${file:header}" } }`;
  writeFileSync(before, `regions: [{ name: eu, ${check} }, { name: us, health_check: { type: tcp }, servers: [${server}] }]`);
  writeFileSync(after, 'domains: [{ name: api.example.com, regions: [eu] }]');
  const applied = await first.run('apply', before);
  assert.equal(applied.code, 0, applied.output);
  const { code, output } = await first.run('apply', after, '--prune', '--dry-run');
  assert.match(output, /- name app\.example\.com.*nothing was applied.*app\.example\.com would not exist any more/s);
  assert.equal(code, 1);
  await first.send({ path: '/domains/app.example.com' });
});

test('limits the size and the rate of attempts', async () => {
  const token = await first.invite();
  const certificate = makeCertificate(machine.randomness, { role: 'agent', id: 'agent', now: Date.now() });
  const client = connectPeer(machine, token, { certificate, rotation: null }, () => {});
  after(client.close);
  const attempt = (region: string) => client.request(redeem, { role: 'agent', secret: 'x'.repeat(43), region }, 30_000);
  await assert.rejects(attempt('x'.repeat(3_000)), /413|request failed/);
  let isLimited = false;
  for (let round = 0; round < 500 && !isLimited; round += 1) {
    const responses = await Promise.all(Array.from({ length: 4 }, () => attempt('eu')));
    isLimited = responses.some((response) => 'error' in response && /too many attempts/.test(response.error));
  }
  assert(isLimited);
});

test('keeps a member through two renewals, and a removed one out after a third', async () => {
  needsGossip = false;
  await first.restart();
  const second = await joined(first, 'second');
  assert.deepEqual([second.read().regions, second.read().domains], [first.read().regions, first.read().domains]);
  assert(!readFileSync(second.node.config, 'utf8').includes(secret));
  assert.notEqual(second.read().api.tokens[0]?.token, first.read().api.tokens[0]?.token);

  const isKnown = async () => {
    const [[there], [here], own] = await Promise.all([second.peers(), first.peers(), first.fingerprint()]);
    return there?.fingerprint === own && Object(there).synced_at !== null && here?.connection === 'connected';
  };
  for (let renewal = 0; renewal < 2; renewal += 1) {
    await first.renew();
    await until('the new certificate', isKnown);
    const listed = `${await first.fingerprint()}"]`;
    await until('the entry', async () => JSON.stringify(await second.send({ path: '/changes' })).includes(listed));
  }
  // It has only the first fingerprint in its file, and forgets what it has seen.
  await second.restart();
  await until('the connection', isKnown);

  await second.send({ method: 'DELETE', path: '/peers/first' });
  await until('the notice', async () => Object((await first.peers())[0]).removed_this_node);
  await first.renew();
  await second.restart();
  await until('the notice after a renewal', async () => /this node was removed/.test(Object((await first.peers())[0]).error));
  assert.deepEqual(await second.peers(), []);

  // The removed node remembers it while no peer responds.
  await stops.get(second.node.dataDir)?.();
  stops.delete(second.node.dataDir);
  for (const [ttl, ...flags] of [['ttl=7'], ['ttl=8', '--wait']]) {
    const { code, output } = await first.run('domains', 'set', 'api.example.com', ttl as string, ...flags);
    assert.match(output, /missing on second \(this node was removed.*first was removed from the peers: the change stays on this node/s);
    assert.equal(code, 1);
  }
  await assert.rejects(first.invite(), /first was removed from the peers/);

  // The glue of ns1 may still have the address of the removed node.
  await second.restart();
  const { admission } = await redeemToken(machine, await second.invite(), await host('third'), {});
  assert.equal(admission.role === 'overwatch' && admission.nameserver, 'ns3');
});

test('reaches the first overwatch after it has moved and renewed twice, also from a peer that was down meanwhile', async () => {
  const moverHost = await host('mover');
  const mover = await install(
    moverHost,
    overwatchFiles(machine.randomness, moverHost, firstOverwatch(machine.randomness, 'example.com', undefined)),
  );
  const [present, absent] = [await joined(mover, 'present'), await joined(mover, 'absent')];
  // Otherwise `OpengslbKeySyncFails` would fire until the next hourly round.
  await until('the inviter has asked both for keys', async () => {
    const { sync } = await mover.send({ path: '/dnssec/status' });
    return sync.peers.filter(({ last_success: at }) => at !== null).length === 2;
  });
  await stops.get(absent.node.dataDir)?.();
  stops.delete(absent.node.dataDir);
  const port = await freePort();
  writeFileSync(moverHost.config, readFileSync(moverHost.config, 'utf8').replace(`:${moverHost.ports.peer}`, `:${port}`));
  await mover.renew();
  await mover.renew();
  const reachesMover = (peer) => async () =>
    (await peer.peers()).some(({ url, connection }) => url === `https://127.0.0.1:${port}` && connection === 'connected');
  await until('the present peer', reachesMover(present));
  await stops.get(present.node.dataDir)?.();
  stops.delete(present.node.dataDir);
  await absent.restart();
  await until('the absent peer', reachesMover(absent));
  // The old address is free, although the files of both still name it.
  await redeemToken(machine, await absent.invite(), { ...moverHost, name: 'later' }, {});
});

test('keeps an override, the log and its peer through starts with a clock that is years off, and follows a confirmed one', async () => {
  const wrongHost = await host('wrong');
  const files = overwatchFiles(machine.randomness, wrongHost, firstOverwatch(machine.randomness, 'example.com', ['127.0.0.0/8']));
  const server = `{ service: app.example.com, address: 127.0.0.1, port: ${wrongHost.ports.api} }`;
  const names = `regions: [{ name: eu, servers: [${server}] }]\ndomains: [{ name: app.example.com, regions: [eu] }]\n`;
  const wrong = await install(wrongHost, { ...files, configuration: files.configuration + names });
  const right = await joined(wrong, 'right');
  const set = await wrong.run('overrides', 'set', 'app.example.com', '127.0.0.1', 'up', '--expires-in', '1h', '--reason', 'timed');
  assert.equal(set.code, 0, set.output);

  const yearsMs = 3 * 365 * 86_400_000;
  async function restartOff(node, offMs) {
    await node.restart(undefined, { ...machine.time, wall: () => Date.now() + offMs });
    await until('the merge', async () => (await node.peers())[0].synced_at !== null);
    const { event_time_offset_seconds: offset } = await node.send({ path: '/version' });
    const hasOverride = JSON.stringify(await node.send({ path: '/overrides' })).includes('timed');
    return { eventYearsOff: Math.round((offset * 1_000 + offMs) / (yearsMs / 3)) + 0, hasOverride };
  }
  for (const offMs of [yearsMs, -yearsMs, 0]) assert.deepEqual(await restartOff(wrong, offMs), { eventYearsOff: 0, hasOverride: true });

  // A year has passed indeed, and the peer has run meanwhile, so it has followed in steps that it believes. After three years, the API would
  // have a certificate that is too new for this client.
  for (const thirds of [1, 2]) await restartOff(right, (thirds * yearsMs) / 9);
  for (const node of [right, wrong]) assert.deepEqual(await restartOff(node, yearsMs / 3), { eventYearsOff: 1, hasOverride: false });
});

test('shows the copy of a running overwatch in status and in the list of peers', async () => {
  const [node, copyHost] = [await host('original'), { ...(await host('copy')), name: 'original' }];
  const inviterHost = await host('inviter');
  const inviter = await install(
    inviterHost,
    overwatchFiles(machine.randomness, inviterHost, firstOverwatch(machine.randomness, 'example.com', undefined)),
  );
  const { admission, certificate } = await redeemToken(machine, await inviter.invite(), node, {});
  assert(admission.role === 'overwatch');
  const both = [
    await install(node, overwatchFiles(machine.randomness, node, admission, certificate)),
    await install(copyHost, overwatchFiles(machine.randomness, copyHost, admission, certificate)),
  ];
  const problems = () => Promise.all(both.map(async ({ send }) => (await send({ path: '/peers' })).identity_problem));
  assert.deepEqual(await problems(), [null, null]);
  await until('the problem', async () => (await problems()).some(Boolean));
  const { run } = both[(await problems()).findIndex(Boolean)] as Installed;
  const [status, list] = await Promise.all([run('status'), run('peers', 'list')]);
  assert.match(status.output, /critical +identity: another overwatch uses the certificate of this node: stop the copy/);
  assert.match(list.output, /another overwatch uses the certificate of this node: stop the copy/);
});

for (const command of ['join -', 'gossip-key install -'])
  test(`${command} waits for a slow writer of its pipe`, async () => {
    const line = `(sleep 3; echo wrong) | "$0" "$1" ${command}`;
    const stderr = await new Promise((resolve) => execFile('sh', ['-c', line, process.execPath, main], (_, _out, text) => resolve(text)));
    assert.match(stderr, /not a join token|base64/);
  });
