/** Overwatches with agents: a join, and the lost and the stolen host of `docs/replace-an-overwatch.md`. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { read } from '../house/source.ts';
import { until } from '../support/until.ts';
import { overwatchHosts } from './overwatch-hosts.ts';
import { freePort, program, startWebServer } from './overwatch-process.ts';

const page = read('docs/replace-an-overwatch.md').replaceAll('192.0.2.', '127.0.2.').replaceAll('203.0.113.', '127.0.4.');
const section = (title: string) => page.split(/^## /m).find((text) => text.startsWith(`${title}\n`)) ?? assert.fail(title);

const addresses = { ns1: '127.0.2.53', ns2: '127.0.3.53' };
const hosts = await overwatchHosts(addresses);
const { ask, run, start, stop, follow, at, on } = hosts;
const zone = 'gslb.example.com';
const [app, api, record] = [`app.${zone}`, `api.${zone}`, `login.${zone}`];
const servers = { web1: '127.0.2.10', web2: '127.0.2.11', web3: '127.0.2.12' };
const both = `${servers.web1} ${servers.web2}`;
const port = await freePort();
const webServers = await Promise.all(Object.values(servers).map((address) => startWebServer(address, port)));
const agents = new Map<string, ChildProcess>();
let key = '';

const untilAnswer = (host: string, name: string, expected: string, type: 'A' | 'NS' = 'A') =>
  until(`${host} answers ${name} with ${expected}`, async () => (await ask(host, name, type)) === expected, { pause: 50 });
const agentStatus = async (name: string) => (await on(name).run('agent', 'status', '--config', 'node.yaml')).stdout;

function startAgent(name: string): void {
  agents.set(name, spawn(process.execPath, [program, 'agent', '--config', 'node.yaml'], { cwd: at(name), stdio: 'ignore' }));
}

async function killAgent(name: string): Promise<void> {
  const child = agents.get(name) as ChildProcess;
  agents.delete(name);
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

async function joinAgent(name: keyof typeof servers): Promise<void> {
  const token = (await run('ns1', 'invite', 'agent', '--service', `${app}:${port}`)).trim();
  const place = `--address ${servers[name]} --name ${name} --config node.yaml --data-dir data --no-start --gossip-port ${await freePort()}`;
  assert.equal((await on(name).run('join', token, ...place.split(' '))).code, 0);
  const file = at(name, 'node.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^agent:$/m, '$&\n  heartbeat: { interval: 1s, missed_threshold: 120 }'));
}

async function loseHost(host: string): Promise<void> {
  await stop(host);
  rmSync(at(host), { recursive: true });
}

/** Until then, it gives the answer of its peer or SERVFAIL. */
async function untilWhole(host: string): Promise<void> {
  const expected = [both, '127.0.9.1', key];
  const isWhole = async () => {
    const found = [await ask(host, app), await ask(host, record), await ask(host, zone, 'DNSKEY')];
    for (const [index, answer] of found.entries())
      assert(answer.includes(expected[index]) || answer === 'SERVFAIL', `${answer} from ${host}`);
    return !found.includes('SERVFAIL');
  };
  await until(`${host} is whole`, isWhole, { pause: 20 });
}

before(async () => {
  await run('ns1', 'init', '--zone', zone, '--address', addresses.ns1, '--server-network', '127.0.0.0/8');
  // The default would ask the resolver of this machine for the parent.
  const file = at('ns1', 'node.yaml');
  const parents = '$&\n$1parents: [{ zone: example.com, servers: ["127.0.0.1:9"] }]';
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^( +)bootstrap: true$/m, parents));
  await start('ns1');
  const names = {
    regions: [{ name: 'eu', health_check: { interval: '1s', timeout: '900ms' }, servers: [{ service: api, address: servers.web3, port }] }],
    domains: [app, api].map((name) => ({ name, regions: ['eu'], answers: 'all' })),
    dns: { zones: [{ name: zone, records: [{ name: 'login', type: 'A', address: '127.0.9.1' }] }] },
  };
  writeFileSync(at('ns1', 'names.yaml'), JSON.stringify(names), { mode: 0o600 });
  await run('ns1', 'apply', 'names.yaml');
  for (const name of ['web1', 'web2'] as const) {
    await joinAgent(name);
    startAgent(name);
  }
  await untilAnswer('ns1', app, both);
  key = await ask('ns1', zone, 'DNSKEY');
});
after(async () => {
  await Promise.all([...[...agents.keys()].map(killAgent), ...webServers.map((server) => server.close())]);
  await hosts.end();
});

test('a new overwatch accepts agents with a replaced token, and waits for the last of them', async () => {
  await run('ns1', 'agents', 'replace-token', app, '--reason', 'a test');
  agents.get('web2')?.kill('SIGSTOP');
  await run('ns2', 'join', (await run('ns1', 'invite', 'overwatch')).trim(), '--address', addresses.ns2);
  await start('ns2');
  await until('the first agent', async () => /web1 +healthy/.test(await run('ns2', 'agents', 'list')));
  const waitsFor = `not a nameserver yet: ns1 answers ${app} with ${servers.web2}, which no agent has reported here`;
  await until('the problem', async () => (await on('ns2').run('status')).stdout.includes(waitsFor));
  await untilAnswer('ns2', api, servers.web3);
  assert.deepEqual([await ask('ns2', app), await ask('ns1', zone, 'NS')], ['SERVFAIL', `ns1.${zone}`]);

  agents.get('web2')?.kill('SIGCONT');
  await untilWhole('ns2');
  await untilAnswer('ns1', zone, `ns1.${zone} ns2.${zone}`, 'NS');
});

test('a host is lost: the first overwatch returns under its name, and the old host stays out', async () => {
  await stop('ns1');
  cpSync(at('ns1'), at('kept'), { recursive: true });
  await loseHost('ns1');
  await follow(section('A host is lost'));
  assert.deepEqual([await ask('ns2', zone, 'NS'), await ask('ns2', `ns1.${zone}`)], [`ns1.${zone} ns2.${zone}`, addresses.ns1]);
  // Without its peer, it cannot know any name.
  await stop('ns2');
  await start('ns1');
  assert.deepEqual([await ask('ns1', record), await ask('ns1', app)], ['SERVFAIL', 'SERVFAIL']);
  assert.match((await on('ns1').run('status', '--json')).stdout, /"node-recovering"/);
  await start('ns2');
  await untilWhole('ns1');
  await until('both agree', async () => (await on('ns1').run('status', '--all')).code === 0);

  await stop('ns1');
  cpSync(at('ns1'), at('new'), { recursive: true });
  for (const [copy, awaited] of [
    ['kept', /this node was removed/],
    ['new', / connected /],
  ] as const) {
    await loseHost('ns1');
    cpSync(at(copy), at('ns1'), { recursive: true });
    await start('ns1');
    await until(`the peer of the ${copy} host`, async () => awaited.test(await run('ns1', 'peers', 'list')));
  }
});

test('a host is stolen: agents get new keys, and one that enrolled after the theft gets none', async () => {
  await untilWhole('ns1');
  await loseHost('ns2');
  const theft = new Date().toISOString();
  const unreachable = await on('ns1').run('agents', 'rekey', '--enrolled-before', theft, '--reason', 'too early');
  assert.match(unreachable.stderr, /keys unchanged: these peers cannot confirm the change: ns2/);
  await joinAgent('web3');
  startAgent('web3');
  await untilAnswer('ns1', app, `${both} ${servers.web3}`);

  const [removal = '', rekey = '', rest] = section('A host is stolen')
    .replace('before 2d', `before ${theft}`)
    .split(/^(opengslb agents rekey .*)\n/m);
  await follow(`${removal}\`\`\``);
  const blocked = await on('ns1').run(...rekey.replace('"ns2 stolen"', 'stolen').split(' ').slice(1));
  assert.match(blocked.stdout, /gossip key: 2 of 3\.\n {2}web3 enrolled at .*, so it gets nothing/);
  assert.equal(blocked.code, 3);
  const keysOf = async (name: string) =>
    (await on(name).run('gossip-key', 'list', '--agent', '--config', 'node.yaml')).stdout.match(/\b[0-9a-f]{16}\b/g);
  const [oldKey, ...none] = (await keysOf('web3')) ?? [];
  assert.deepEqual(none, []);

  await run('ns1', 'agents', 'revoke', 'web3', '--reason', 'not ours');
  await killAgent('web3');
  assert.match(await run('ns1', 'agents', 'rekey', '--continue', '--reason', 'stolen'), /2 of 2\. The old gossip key is removed/);
  const keys = (await run('ns1', 'gossip-key', 'list')).match(/\b[0-9a-f]{16}\b/g);
  assert(keys?.length === 1 && keys[0] !== oldKey, String(keys));
  assert.deepEqual([await keysOf('web1'), await keysOf('web2')], [keys, keys]);

  // Only the new token enrolls a certificate that no overwatch knows.
  await killAgent('web2');
  await run('ns1', 'agents', 'revoke', 'web2', '--reason', 'new certificate', '--force');
  for (const file of ['agent.crt', 'agent.key']) rmSync(at('web2', 'data', file));
  startAgent('web2');
  await untilAnswer('ns1', app, both);

  addresses.ns2 = '127.0.4.53';
  await follow(`\`\`\`sh\n# on ns1\n${rest}`);
  await start('ns2');
  await untilWhole('ns2');
  await untilAnswer('ns1', `ns2.${zone}`, addresses.ns2);
  assert.match(await agentStatus('web1'), /127\.0\.4\.53/);
});

test('a replacement at another address prints its glue, and a person can accept its differences', async () => {
  await run('ns1', 'overrides', 'set', app, servers.web2, 'down', '--reason', 'a test', '--only-this-node');
  await loseHost('ns2');
  addresses.ns2 = '127.0.5.53';
  const output = await run('ns2', 'join', (await run('ns1', 'invite', 'overwatch', '--replace', 'ns2')).trim(), '--address', addresses.ns2);
  assert.match(output, /replace the glue 127\.0\.4\.53 with:\n {2}ns2\.gslb\.example\.com\. 3600 IN A 127\.0\.5\.53\n$/);
  await start('ns2');
  const difference = `ns1 does not answer ${app} with ${servers.web2}, but this node would`;
  await until('the problem', async () => (await on('ns2').run('status')).stdout.includes(difference));
  assert.deepEqual([await ask('ns2', app), await ask('ns1', `ns2.${zone}`)], ['SERVFAIL', '127.0.4.53']);
  assert((await run('ns2', 'peers', 'accept-differences')).includes(difference));
  await untilAnswer('ns2', app, both);
  await untilAnswer('ns1', `ns2.${zone}`, addresses.ns2);
});
