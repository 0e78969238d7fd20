/** Servers with a DNS name that `apply` and `servers add` share, on overwatches of `init` and `join`. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { parse } from 'yaml';
import { createOverwatches } from './overwatches.ts';

const [a, b, c, d] = ['10.0.9.1', '10.0.9.2', '10.0.9.3', '10.0.9.4'];
const outside = '10.0.8.1';
const { world, untilDig, untilShown, attempt, run, json, write, init, join, start, stop } = createOverwatches(a, b, c, d);
const app = 'app.example.com';
const [first, second] = ['one.example.net', 'two.example.net'];
const { setName } = world.network;

const serversOf = async (host) =>
  (await json(host, 'servers list')).servers.map(({ address, dns_name: name = '-', source }) => `${address} ${name} ${source}`).sort();

function apply(servers: readonly object[], flags = '') {
  const regions = [{ name: 'eu', servers: servers.map((server) => ({ service: app, ...server })) }];
  write('ns1', 'app.yaml', JSON.stringify({ regions, domains: [{ name: app, regions: ['eu'], routing_algorithm: 'failover' }] }));
  return run('ns1', `apply app.yaml --wait ${flags}`.trim());
}

before(async () => {
  await init('example.com');
  await join('ns2');
});

test('apply shares a DNS name with its place in the order, and each overwatch follows it', async () => {
  setName(first, [a, outside]);
  const servers = [{ dns_name: first }, { address: c }];
  await apply(servers);
  await untilDig('ns2', app, a);
  assert.deepEqual(await serversOf('ns2'), [`${a} ${first} api`, `${c} - api`]);
  assert.deepEqual(JSON.parse(await apply(servers, '--json')).differences, []);
  assert.deepEqual(
    parse(await run('ns2', 'config export')).regions[0].servers,
    servers.map((server) => ({ service: app, ...server })),
  );

  setName(first, [b]);
  await stop('ns2');
  await start('ns2');
  await join('ns3');
  for (const host of ['ns1', 'ns2', 'ns3']) await untilDig(host, app, b);
});

test('keeps its servers when the name leaves overwatch.server_networks', async () => {
  setName(first, [outside]);
  await untilShown('ns2', 'status', `cannot resolve ${first}: ${outside} is outside overwatch.server_networks`);
  assert.deepEqual(await serversOf('ns2'), [`${b} ${first} api`, `${c} - api`]);
  await stop('ns2');
  await start('ns2');
  // The first lookup after the start must already apply the networks.
  await world.pass(2_000);
  assert((await attempt('ns2', 'status')).stdout.includes(`cannot resolve ${first}`));
  assert.deepEqual(await serversOf('ns2'), [`${b} ${first} api`, `${c} - api`]);
  setName(first, [b]);
});

test('servers add, set and remove take the name, and not its addresses', async () => {
  setName(second, [c, d]);
  await run('ns2', `servers add ${app} ${second}:80 --region eu --wait`);
  await untilShown('ns1', 'servers list', d);
  await run('ns2', `servers set ${app} ${second}:80 --weight 40 --wait`);
  assert.equal((await json('ns1', 'servers list')).servers.find(({ address }) => address === d).weight, 20);
  for (const [line, error] of [
    [`add ${app} ${second}:80 --region eu`, /already exists/],
    [`add ${app} three.example.net:80 --region us`, /has no region us/],
    [`add ${app} ${app}:80 --region eu`, /its own answers would be servers/],
    [`remove ${app} ${d}:80`, /is an address of two\.example\.net/],
    [`remove ${app} three.example.net:80`, /has no server/],
  ] as const) {
    assert.match((await attempt('ns2', `servers ${line}`)).stderr, error);
  }
  await run('ns2', `servers remove ${app} ${c}:80 --wait`);
  await world.pass(1_000);
  for (const host of ['ns1', 'ns2'])
    assert.deepEqual(await serversOf(host), [`${b} ${first} api`, `${c} ${second} api`, `${d} ${second} api`]);
  await run('ns2', `servers remove ${app} ${second}:80 --wait`);
  assert.deepEqual(await serversOf('ns1'), [`${b} ${first} api`]);
  await run('ns2', 'undo');
  await untilShown('ns1', 'servers list', d);
});

test('--prune removes a name, and a removed domain takes its names along', async () => {
  await apply([{ dns_name: first }], '--prune --force --reason test');
  assert.deepEqual(await serversOf('ns2'), [`${b} ${first} api`]);
  await run('ns1', `domains remove ${app} --force --reason test --wait`);
  await apply([{ address: a }], '--force --reason test');
  await world.pass(10_000);
  for (const host of ['ns1', 'ns2']) assert.deepEqual(await serversOf(host), [`${a} - api`]);
  assert.deepEqual(
    (await json('ns2', 'status')).problems.filter(({ code }) => /suspended|peer-differs/.test(code)),
    [],
  );
});
