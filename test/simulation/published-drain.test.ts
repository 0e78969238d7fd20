/** `drain --wait` with a name that is also published in the zone of another provider, and with an overwatch that restarts meanwhile. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { zoneKey } from '../../src/simulation/node-configurations.ts';
import { leaseStoreParty, zoneParty } from '../../src/simulation/parties.ts';
import { startPublishedZone } from '../../src/simulation/publishing/published-zone.ts';
import { threeOverwatches } from './overwatches.ts';

const name = 'app.example.com';
const [a, b] = ['192.0.2.7', '192.0.2.8'];
const addresses = { [zoneParty]: '198.18.0.1', [leaseStoreParty]: '198.18.0.2' };
const publisher = { zone: 'example.com', policy: 'sync', ttl: 40, server: addresses[zoneParty], tsig: zoneKey };

const { world, opengslb, begin, startAll, kill, start } = threeOverwatches(`
etcd: { endpoints: ["http://${addresses[leaseStoreParty]}:2379"] }
publishers: { dns_update: [${JSON.stringify(publisher)}] }
regions: [{ name: eu, servers: ${JSON.stringify([a, b].map((address) => ({ service: name, address, port: 80 })))} }]
domains: [{ name: ${name}, regions: [eu], ttl: 2 }]`);
const zone = startPublishedZone(world, { addressOf: (party) => addresses[party], membersOf: (party) => [party] }, true);
const isPublished = () => zone.addressesOf(name).includes(a);
const cutZone = () => world.network.cut({ from: zoneParty, to: ['ns1', 'ns2', 'ns3'] });
const drain = `drain ${a} --reason update --wait`;

before(async () => {
  await startAll();
  await world.until(isPublished, 60_000);
});

test('names a publisher that cannot remove the address, and waits for its TTL once it can', async () => {
  const repair = cutZone();
  const held = await opengslb(drain);
  assert.equal(held.code, 1);
  assert.match(held.stderr, /not safe to stop: publisher dns_update example\.com fails \(.+\), and .* the address for 1 name: app\./);

  repair();
  await world.until(() => !isPublished(), 120_000);
  const removedAt = world.now();
  const { code, stdout, stderr } = await opengslb(drain);
  assert.equal(code, 0, stderr);
  assert.match(stdout, /resolvers may cache it for \d+ s, from publisher dns_update example\.com\nsafe to stop 192\.0\.2\.7/);
  assert(world.now() - removedAt >= 40_000);
});

test('outlasts the restart of the overwatch that publishes', async () => {
  await opengslb(`undrain ${a}`);
  await world.until(isPublished, 60_000);
  const command = begin(drain);
  await world.until(() => command.process.stdout.includes('removed from'), 60_000);
  await kill('ns1');
  await world.pass(20_000);
  await start('ns1');
  const { code, stdout, stderr } = await command.finished();
  assert.equal(code, 0, stderr);
  assert.match(stderr, /waiting up to 60 s: .*cannot connect/);
  assert.match(stdout, /^safe to stop/m);
});
