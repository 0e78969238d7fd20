/** The secondaries of a zone that stays at its provider. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Io } from '../../src/cli/io.ts';
import { type DnsResponse, queryServer } from '../../src/dns/resolution/query-server.ts';
import { createParties } from '../../src/simulation/parties.ts';
import { createUpdatableZone } from '../../src/simulation/publishing/nameserver.ts';
import { startServedZone } from '../../src/simulation/publishing/served-zone.ts';
import { trialOf } from './provider-zones.ts';
import { createTestWorld } from './test-world.ts';

const www = 'www.example.com';

function given() {
  const { scenario, seed, commandLine } = trialOf('1m', []);
  const world = createTestWorld({ seed, commandLine });
  const parties = createParties(scenario, []);
  const zone = startServedZone(world, parties, createUpdatableZone({ isConditional: true, now: world.now }), 'example.com', www);
  const resolver = world.addMachine({ name: 'clients', addresses: [parties.addressOf('clients')] });
  const ask = (server: string, name: string, type = 'A') =>
    resolver.call(async (io: Io) => {
      const [{ address }] = await io.network.lookup(`${server}.example.net`);
      const { rcode, answers } = (await queryServer(io, { address, port: 53 }, { name, type })) as DnsResponse;
      return [rcode, ...answers.map(({ data }) => String(data))].join(' ');
    });
  return { world, zone, ask };
}

test('a secondary answers as an authoritative server does, and counts its queries', async () => {
  const { zone, ask } = given();
  const rows = [
    ['example.com', 'NS', 'NOERROR provider-1.example.net provider-2.example.net'],
    ['WWW.example.com', 'TXT', 'NOERROR v=spf1 -all'],
    [www, 'AAAA', 'NOERROR'],
    ['a.b.foreign.example.com', 'A', 'NOERROR 198.51.100.25'],
    ['foreign.example.com', 'A', 'NOERROR'],
    ['a.www.example.com', 'A', 'NXDOMAIN'],
    ['example.org', 'A', 'REFUSED'],
  ];
  for (const [name, type, expected] of rows) assert.equal(await ask('provider-1', name, type), expected, name);
  const counts = zone.nameservers.map(({ queriesOf }) => queriesOf('clients').length);
  assert.deepEqual(counts, [rows.length, 0]);
});

test('a secondary gets a change at once, later, or at the end of its lag', async () => {
  const { world, zone, ask } = given();
  const served = async () => [await ask('provider-1', www), await ask('provider-2', www)].map((text) => text.split(' ')[1]);
  zone.edit({ name: www, to: ['10.0.0.1'] });
  zone.lag('provider-1', 30_000);
  const catchUp = zone.lag('provider-2');
  zone.edit({ name: www, to: ['10.0.0.2'] });
  await world.pass(29_000);
  assert.deepEqual(await served(), ['10.0.0.1', '10.0.0.1']);
  await world.pass(1_000);
  assert.deepEqual(await served(), ['10.0.0.2', '10.0.0.1']);
  catchUp();
  assert.deepEqual(await served(), ['10.0.0.2', '10.0.0.2']);
});
