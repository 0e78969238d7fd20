/** Names without a `host` on one web server, and an overwatch of `init`. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { createOverwatches } from './overwatches.ts';

const server = { address: '10.0.9.1', port: 80 };
const names = Array.from({ length: 40 }, (_, index) => `n${index}.gslb.test`);
const [moved] = names;
const { world, dig, run, write, init, start, stop, until } = createOverwatches(server.address);
const requests: { host: string | undefined; at: number }[] = [];
let defaultStatus = 200;

world.servers.setRoutes(server, ({ host }) => {
  requests.push({ host, at: world.now() });
  if (host === undefined) return defaultStatus;
  return host === moved || host === 'db.gslb.test' ? 301 : 200;
});

before(async () => {
  await init('gslb.test');
  const regions = [{ name: 'eu', servers: names.map((service) => ({ service, ...server })) }];
  write('ns1', 'names.yaml', JSON.stringify({ regions, domains: names.map((name) => ({ name, regions: ['eu'] })) }));
  await run('ns1', 'apply names.yaml');
  await world.pass(35_000);
});

test('a name that redirects is applied and answered, and has a warning', async () => {
  assert.equal(await dig('ns1', moved), server.address);
  assert.match(await run('ns1', 'status'), /n0\.gslb\.test can pass while the site is down.*status 301/);
});

test('the pass of a standby does not take the role from a manual primary that redirects', async () => {
  const [name, standby] = ['db.gslb.test', { address: '10.0.9.2', port: 80 }];
  world.servers.add(standby);
  const file = {
    regions: [{ name: 'db', servers: [server, standby].map((each) => ({ service: name, ...each })) }],
    domains: [{ name, regions: ['db'], routing_algorithm: 'failover', failback: 'manual' }],
  };
  write('ns1', 'db.yaml', JSON.stringify(file));
  await run('ns1', 'apply db.yaml');
  await world.pass(150_000);
  assert.equal(await dig('ns1', name), server.address);
  assert.match(await run('ns1', 'status'), /the check for db\.gslb\.test at 10\.0\.9\.1 .* gets: status 301/);
});

test('a restart spreads the checks over their interval', async () => {
  await stop('ns1');
  requests.length = 0;
  await start('ns1');
  await until('a check of each name', async () => names.every((name) => requests.some(({ host }) => host === name)));
  const inFirstSeconds = requests.filter(({ at }) => at < requests[0].at + 3_000);
  assert.ok(inFirstSeconds.length <= 10, `${inFirstSeconds.length} requests`);
});

test('closer looks ask for the address while that counts', async () => {
  defaultStatus = 503;
  requests.length = 0;
  await until('a failed check', async () => requests.some(({ host }) => host === undefined));
  defaultStatus = 200;
  requests.length = 0;
  await world.pass(15_000);
  const countOf = (asked) => requests.filter(({ host }) => host === asked).length;
  assert.ok(countOf(undefined) > 5 && countOf(moved) <= 2, `${countOf(undefined)} by address, ${countOf(moved)} by name`);
});
