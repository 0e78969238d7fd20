/** `init --provider`, `join` and `publishers set-token` with a zone that stays at Cloudflare. The tests build on each other. */
import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { editToken, readToken } from '../support/cloudflare-api.ts';
import { createCloudflareHosts, initOf } from './cloudflare-hosts.ts';
import { addresses, type HostName } from './installation.ts';
import { configFile, dataFolder } from './operator.ts';

const [first, second] = ['first-token-of-the-user', 'second-token-of-the-user'];
const tokens: Record<string, { expiresAt?: number } | undefined> = { [second]: {} };
const { world, hosts, type, run, attempt, invite, start, stop, write, filesOf, output, loseData, eventually, untilShown } =
  createCloudflareHosts({ zones: ['example.com'], tokens });

const both = ['ns1', 'ns2'] as const;
const ofNameservers = /nameserver\b(?!_)|delegat|\bglue|parent zone|DS record|DNSSEC disabled|DNSSEC is|signed\b(?<!self-signed)|port 53/i;
const configurationOf = (host: HostName) => filesOf(host).readFileSync(configFile, 'utf8');

async function join(host: HostName, flags = ''): Promise<string> {
  const shown = await type(host, `join ${await invite()} --address ${addresses[host]} ${flags}`);
  assert.doesNotMatch(shown, ofNameservers);
  return shown;
}

async function failure(host: HostName, line: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(host, line);
  assert.notEqual(code, 0, line);
  return stdout + stderr;
}

test('init writes no file unless the token can change the zone, and names what is missing', async () => {
  const files = filesOf('ns1');
  for (const [token, zone, code, expected] of [
    ['', 'example.com', 2, /token of Cloudflare is missing/],
    [`Bearer ${editToken}`, 'example.com', 1, /has spaces/],
    ['mistyped', 'example.com', 1, /rejected the token.*Zone \/ DNS \/ Edit/s],
    [readToken, 'example.com', 1, /may not change records.*Zone \/ DNS \/ Edit/s],
    [editToken, 'example.org', 1, /access to no zone example.org/],
  ] as const) {
    assert.match(await type('ns1', initOf(zone), code, token), expected);
    for (const folder of [dirname(configFile), dataFolder]) assert.deepEqual(files.existsSync(folder) ? files.readdirSync(folder) : [], []);
  }
  assert.match(await failure('ns1', 'init --zone example.com --provider rfc2136'), /needs --provider-server and --provider-key-name/);
});

test('init and join need no DNS port, create no zone key, and do not mention a delegation', async () => {
  for (const host of both)
    hosts[host].start(async ({ network }) => {
      network.createSocket({ type: 'udp4' }).bind({ port: 53, address: addresses[host] });
      await new Promise(() => {});
    });
  tokens[first] = { expiresAt: world.now() + 3 * 86_400_000 };
  const shown = await type('ns1', initOf('example.com'), 0, first);
  assert.match(shown, /the token expires at/);
  assert.doesNotMatch(shown, ofNameservers);
  assert.doesNotMatch(await join('ns2'), /not copied|cannot change the zone/);
  for (const host of both) {
    assert.ok((await run('ns1', 'hosts list')).includes(addresses[host]));
    assert.match(configurationOf(host), /listen_address: [\d.]+:0\n/);
    assert.doesNotMatch(await run(host, 'events'), /key\.generated/);
    assert.doesNotMatch((await attempt(host, 'status --all')).stdout + output(host), ofNameservers);
  }
  assert.doesNotMatch(await run('ns1', 'hosts set ns2 --address 192.0.2.9 --dry-run'), ofNameservers);
  const moved = await run('ns2', `config set-address ${addresses.ns2} ${addresses.ns2},::1 --dry-run`);
  assert.doesNotMatch(moved, /glue|dns\.listen_address/);
});

test('commands of a nameserver say where to do that', async () => {
  write('ns1', 'records.yaml', 'dns: {zones: [{name: example.com, records: [{name: mail, type: A, address: 192.0.2.7}]}]}');
  for (const line of ['records add mail.example.com A 192.0.2.7', 'apply records.yaml', 'zones check', 'dnssec ds', 'acme list'])
    assert.match(await failure('ns1', line), /example\.com stays at Cloudflare/, line);
});

test('failback: manual is rejected beside a peer', async () => {
  const add = 'add http://www.example.com:9/ ns1 ns2 --failover --force --reason test';
  for (const line of [`${add} failback=manual`, `${add} failback=manual --dry-run`])
    assert.match(await failure('ns1', line), /two primaries/);
  await run('ns1', add);
  assert.match(await failure('ns2', 'names set www.example.com failback=manual'), /two primaries/);
});

test('a new token is tried, and reaches an overwatch that was off and one that joins', async () => {
  assert.match(await type('ns1', 'publishers set-token', 1, readToken), /the present token stays: the token may not change records/);
  await untilShown('ns1', 'status', 'its token expires at');
  await stop('ns2');
  tokens[first] = undefined;
  await attempt('ns1', 'publishers diff');
  assert.match((await attempt('ns1', 'status')).stdout, /cannot write a failover: Cloudflare rejected the token/);
  assert.match(await type('ns1', 'publishers set-token', 0, second), /ns2 will get the token/);
  await start('ns2');
  for (const host of both)
    await eventually(async () => assert.doesNotMatch((await attempt(host, 'publishers diff')).stdout, /rejected|not finished/));
  assert.doesNotMatch(await join('ns3', '--no-start'), /cannot change the zone/);
});

test('no token is in a configuration, an event, a log line or an output', async () => {
  for (const host of both) {
    const shown = [configurationOf(host), await run(host, 'events --json'), await run(host, 'changes'), output(host)];
    assert.doesNotMatch(shown.join(), /token-of-the-user/);
  }
});

test('join warns if its host cannot change the zone', async () => {
  assert.doesNotMatch(await run('ns1', 'peers remove ns3'), ofNameservers);
  await loseData('ns3');
  filesOf('ns3').rmSync(configFile);
  tokens[second] = undefined;
  assert.match(await join('ns3', '--no-start'), /this host cannot change the zone/);
  assert.ok(filesOf('ns3').existsSync(configFile));
});
