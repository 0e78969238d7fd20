/** From a configuration, databases and a query to the region of the client, its answer and the explanation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mmdbFile } from '../../../../src/demo/mmdb-file.ts';
import { locateClient, numberClient } from '../../../../src/dns/authority/client-address.ts';
import { answerSetFor } from '../../../../src/dns/authority/client-answer-set.ts';
import { readCountryDatabase } from '../../../../src/dns/geography/country-database.ts';
import { type Databases, missingFamilies, unservedSettings } from '../../../../src/dns/geography/databases.ts';
import { createGeography } from '../../../../src/dns/geography/geography.ts';
import { createEngine } from '../../../../src/engine/engine.ts';
import { openMemoryLog } from '../../../../src/engine/log/memory-log.ts';
import { clientLocationOf, queryFrom } from '../../../../src/history/client-location.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { app, applying, configurationOf, order, unchecked } from '../../../support/given.ts';

const city = (country: string, state: string, latitude: number, longitude: number, asn = 64_500) => ({
  country: { iso_code: country },
  subdivisions: [{ iso_code: state }],
  location: { latitude, longitude },
  traits: { autonomous_system_number: asn },
});
const [berlin, losAngeles] = [city('DE', 'BE', 52.5, 13.4), city('US', 'CA', 34.1, -118.2)];
const cities = readCountryDatabase(
  machine,
  'cities',
  'database_path',
  mmdbFile({
    '81.0.0.0/16': city('US', 'NY', 40.7, -74),
    '81.0.7.0/24': berlin,
    '82.0.0.0/24': losAngeles,
    '82.0.1.0/24': city('US', 'WA', 47.6, -122.3),
    '82.0.2.0/24': city('US', 'CA', 34.1, -118.2, 64_496),
    '82.0.3.0/24': city('TR', '34', 41, 29),
    '10.9.0.0/16': berlin,
  }),
);
const asns = readCountryDatabase(machine, 'asns', 'asn_database_path', mmdbFile({ '81.0.0.0/17': { autonomous_system_number: 64_496 } }));

const sites = {
  east: { coordinates: [39, -77.5] },
  west: { coordinates: [37.4, -122] },
  eu: { coordinates: [50.1, 8.7], continents: ['EU'], allowed_regions: ['eu'] },
};

async function nodeWith(regions: Record<string, object> = {}, geolocation: object = {}, databases: Databases = { database_path: cities }) {
  const names = Object.keys(sites) as (keyof typeof sites)[];
  const configuration = configurationOf({
    overwatch: { ...unchecked.overwatch, geolocation: { database_path: '/cities.mmdb', default_region: 'east', ...geolocation } },
    regions: names.map((name, at) => ({
      name,
      ...sites[name],
      ...regions[name],
      servers: [{ service: app, address: `192.0.2.${at + 1}` }],
    })),
    domains: [{ name: app, regions: names, routing_algorithm: 'geolocation' }],
  });
  const engine = createEngine(
    machine.time,
    { clock: virtualClock(1_000), random: () => 0, log: openMemoryLog({ node: 'test' }) },
    [],
    assert.ifError,
  );
  engine.start();
  await engine.execute(order(applying(configuration, { force: true })));
  await engine.stop();
  const geography = createGeography(engine.state);
  geography.databases = databases;
  const answer = answerOf(engine.state, app)!;
  return {
    configuration,
    clients: geography.clients(),
    explain: (client: string) => clientLocationOf(engine.state, geography, client),
    /** The region of the server; undefined: SERVFAIL. */
    ask(client: string) {
      const [variant] = answerSetFor(answer, answer.families.A!, geography.clients(), queryFrom(client)).answerSet.variants;
      return names[Number(variant?.addresses[0]?.at(-1)) - 1];
    },
  };
}

const [german, californian] = ['81.0.7.53', '82.0.0.53'];
const usesSubnet = { usesSubnet: true };

describe('the address that counts as the client', () => {
  const mapped = [
    { cidr: '10.1.0.0/16', region: 'west' },
    { cidr: '168.0.0.0/5', region: 'west' },
    { cidr: '2002:5100:708::/48', region: 'west' },
  ];
  const rows: readonly (readonly [what: string, subnet: string, sender: string, region: string | undefined, scope?: number])[] = [
    ['a private subnet', '192.168.1.0/24', german, 'eu', 16],
    ['loopback', '127.0.0.1/32', german, 'eu', 8],
    ['shared address space', '100.64.3.0/24', german, 'eu', 10],
    ['a unique local subnet', 'fd00:1::/56', german, 'eu', 6],
    ['a private subnet in a wider mapping', '172.16.0.0/24', german, 'eu', 12],
    ['a private sender in a wider mapping', '0.0.0.0/0', '172.16.0.1', 'west', 0],
    ['a mapped private subnet', '10.1.2.0/24', german, 'west', 16],
    ['a private subnet beside a mapped one', '10.0.2.0/24', german, 'eu', 16],
    ['a private subnet in the database', '10.9.2.0/24', californian, 'eu', 16],
    ['a public subnet beside private ones', '11.0.0.0/24', german, undefined, 8],
    ['a mapped address', '::ffff:5100:700/120', californian, 'eu', 120],
    ['NAT64', '64:ff9b::5100:700/120', californian, 'eu', 120],
    ['6to4', '2002:5100:701::/56', californian, 'eu', 45],
    ['6to4 in a mapping', '2002:5100:708::/56', german, 'west', 48],
    ['6to4 of a private address', '2002:c0a8:101::/48', german, 'eu', 32],
    ['Teredo', '2001:0:5200:1::aeff:f8fe/128', californian, 'eu', 120],
    ['Teredo without its client', '2001:0:5200::/56', german, 'eu', 32],
    ['a sender of 6to4', '0.0.0.0/0', '2002:5100:701::1', 'eu', 0],
    ['a subnet with a restricted part', '81.0.0.0/16', californian, 'eu', 22],
    ['a subnet with other parts', '82.0.0.0/16', german, 'west', 23],
    ['a subnet that begins without a place', '0.0.0.0/1', californian, 'eu', 8],
  ];
  for (const [what, subnet, address, region, scope] of rows) {
    it(`${what}: ${region}, scope ${scope}`, async () => {
      const { clients } = await nodeWith({}, { custom_mappings: mapped });
      const found = locateClient(clients, usesSubnet, { ...queryFrom(subnet), address }, true);
      assert.deepEqual([found.region, found.scope], [region, scope]);
    });
  }

  it('sticks by a private subnet only within an organization', async () => {
    const { clients } = await nodeWith({}, { custom_mappings: mapped });
    const numberOf = (subnet: string, address: string) => numberClient(clients, usesSubnet, { ...queryFrom(subnet), address }).clientNumber;
    assert.equal(numberOf('127.0.0.1/32', german), numberOf('81.0.7.0/24', californian));
    assert.notEqual(numberOf('10.2.1.0/24', '10.0.0.53'), numberOf('10.2.2.0/24', '10.0.0.53'));
    assert.notEqual(numberOf('10.1.1.0/24', german), numberOf('10.1.2.0/24', german));
  });

  it('is named if it is another one', async () => {
    const { explain } = await nodeWith();
    assert.match(explain('192.168.1.1').note ?? '', /the address of the resolver decides/);
    assert.deepEqual([explain('2002:5100:701::').region, explain('2002:5100:701::').note], ['eu', 'it contains the IPv4 address 81.0.7.1']);
    assert.deepEqual([explain('81.0.0.0/16').region, explain('81.0.0.0/16').country], ['eu', 'DE']);
  });
});

describe('the place of a client', () => {
  const lists = { east: { countries: ['US'], asns: [64_496] }, west: { subdivisions: ['us-ca'] } };
  const restricted = { allowed_regions: ['east'] };
  const rows: readonly (readonly [regions: Record<string, object>, settings: object, client: string, region: string, by?: string])[] = [
    [lists, {}, '82.0.2.1', 'east', 'AS 64496'],
    [lists, {}, '82.0.0.1', 'west', 'subdivision us-ca'],
    [lists, {}, '82.0.1.1', 'east', 'country US'],
    [lists, {}, german, 'eu', 'country DE, continent EU'],
    [{}, {}, '82.0.1.1', 'west', 'nearest to 47.6, -122.3'],
    // Distance neither gives a restriction nor takes one away.
    [{}, {}, '82.0.3.1', 'east', 'nearest to 41, 29'],
    [{ east: restricted }, {}, '82.0.1.1', 'east'],
    [{}, { use_coordinates: false }, '82.0.1.1', 'east'],
    [{ west: { asns: [64_496] } }, { asn_database_path: '/asns.mmdb' }, german, 'west', 'AS 64496'],
    [{ eu: { asns: [64_496] } }, { asn_database_path: '/asns.mmdb' }, '82.0.2.1', 'west', 'nearest to 34.1, -118.2'],
  ];
  for (const [regions, settings, client, region, by] of rows) {
    it(`${client} is in ${region} by ${by ?? 'default'}, with ${JSON.stringify([regions, settings])}`, async () => {
      const { ask, explain } = await nodeWith(regions, settings, { database_path: cities, asn_database_path: asns });
      assert.deepEqual([ask(client), explain(client).region, explain(client).matched_place], [region, region, by]);
    });
  }

  it('gives no answer while a database is missing that restricted regions need', async () => {
    const { ask, explain } = await nodeWith({}, { custom_mappings: [{ cidr: '84.0.0.0/8', region: 'west' }] }, {});
    assert.deepEqual([ask(german), ask(californian), ask('84.0.0.1')], [undefined, undefined, 'west']);
    assert.match(explain(german).note ?? '', /not loaded/);
    assert.equal((await nodeWith({ eu: { asns: [64_496] } }, { asn_database_path: '/asns.mmdb' })).ask(californian), undefined);
    const withoutIpv6 = await nodeWith({}, { ipv6_database_path: '/ipv6.mmdb' });
    assert.deepEqual([withoutIpv6.ask(german), withoutIpv6.ask('2a00::1')], ['eu', undefined]);
  });

  it('is the default region without a database, if only that is restricted', async () =>
    assert.equal((await nodeWith({}, { default_region: 'eu' }, {})).ask(californian), 'eu'));

  it('is reported if the database lacks it', async () => {
    const { configuration } = await nodeWith({ west: { subdivisions: ['US-CA', 'US-California'], asns: [64_496, 7] } });
    const problems = [
      ...unservedSettings(configuration, { database_path: cities }),
      ...missingFamilies(configuration, { database_path: cities }),
    ];
    const paths = ['regions.1.subdivisions.1', 'regions.1.asns.1', 'overwatch.geolocation.database_path'];
    assert.deepEqual(
      problems.map(({ path }) => path.join('.')),
      paths,
    );
    assert.match(problems[0]?.remedy ?? '', /such as US-CA;/);
  });
});
