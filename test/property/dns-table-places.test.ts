/** The answer table compared with the reference responder for client regions: equal bytes for any networks, answer sets, subnets and senders. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { networkBits, wordsOf } from '../../src/base/network-bits.ts';
import { createAnswerTable } from '../../src/dns/compiled/answer-table.ts';
import { rangeBits, rangesOfNetworks } from '../../src/dns/geography/address-ranges.ts';
import { type ClientMap, clientMapOf } from '../../src/dns/geography/client-map.ts';
import { readCountryDatabase } from '../../src/dns/geography/country-database.ts';
import { databaseFile } from '../../src/dns/geography/load-database.ts';
import { zoneSet } from '../../src/dns/zones/zones.ts';
import { machine } from '../../src/platform/host/machine.ts';
import type { Family } from '../../src/projections/answers/address-family.ts';
import { type FamilyAnswer, nodataAnswer, type ServiceAnswer } from '../../src/projections/answers/answers.ts';
import type { Mapping } from '../../src/projections/clients/geo-mappings.ts';
import type { Latencies } from '../../src/projections/clients/latencies.ts';
import type { AnswerSet } from '../../src/projections/routing/answer-variants.ts';
import { compareDirectNames } from '../support/direct-beside-reference.ts';
import { anyPacket, askedName, sometimesCname, sometimesNodata } from '../support/dns-arbitraries.ts';
import { signedZones } from '../support/dnssec-keys.ts';
import { pairOver } from '../support/table-beside-reference.ts';
import { tries } from '../support/tries.ts';
import { clientRegions, demoConfiguration, query, subnetOption } from '../unit/dns/authority/demo.ts';

const services = ['app.demo.local', 'v4.demo.local', 'down.demo.local'] as const;
/** With aliases of the first service. */
const names = [...services, 'www.demo.local', 'far.demo.local', 'dark.demo.local', 'nowhere.demo.local', 'demo.local'];

const cidr = fc.constantFrom(
  ...['0.0.0.0/0', '10.0.0.0/8', '10.1.0.0/16', '10.1.1.0/24', '10.1.1.1/32', '10.1.1.128/25', '128.0.0.0/1', '255.255.255.255/32'],
  ...['::/0', '2001:db8::/32', '2001:db8:1::/48', '2001:db8:1::/64', '2001:db8::8000:0:0/81', '8000::/1', '2001:db8:1::1/128'],
  ...['2.1.0.0/16', '2.1.1.0/24', '2.1.1.1/32', '2002::/16', '2002:201::/32', '64:ff9b::/96', '::ffff:201:0/112', 'fd00::/8'],
);
const fewMappings: fc.Arbitrary<readonly Mapping[]> = fc.uniqueArray(
  fc.record({ cidr, region: fc.constantFrom('eu', 'us', 'ap'), comment: fc.constant(null), source: fc.constant('api' as const) }),
  { selector: (mapping) => mapping.cidr, maxLength: 10 },
);

/** Sometimes with thousands of networks, like a country database. */
const mappings = fc.tuple(fewMappings, fc.oneof({ weight: 19, arbitrary: fc.constant(0) }, fc.nat({ max: 5_000 }))).map(([few, count]) => {
  const regions = ['eu', 'us', 'ap'];
  const many = Array.from({ length: count }, (_, index): Mapping => {
    const [high, low] = [index >> 8, index & 255];
    const cidr6 = index % 4 === 1 ? `2001:db8:2:${index.toString(16)}::/64` : `${(0x2000 + index).toString(16)}:db8::/32`;
    const cidr = index % 2 === 0 ? `10.${high}.${low}.64/26` : cidr6;
    return { cidr, region: regions[index % 3] as string, comment: null, source: 'config' };
  });
  return [...few, ...many];
});

/** The nearest regions of some client networks. */
const latencies = fc
  .uniqueArray(
    fc.tuple(
      fc.constantFrom(
        '10.0.0.0/24',
        '10.1.1.0/24',
        '2.1.1.0/24',
        '127.255.255.0/24',
        '2001:db8::/48',
        '2001:db8:1::/48',
        '8000::/48',
        'ff00::/48',
      ),
      fc.shuffledSubarray(['eu', 'us', 'ap', 'a region without servers']),
    ),
    { selector: ([network]) => network },
  )
  .map((networks): Latencies => {
    return new Map(
      networks.map(([network, regions]) => [network, { agents: [], regions: regions.map((region) => ({ region, rttUs: 1 })) }]),
    );
  });

/** Providers and prefixes, which may contain and overlap each other. */
const groups = fc.option(
  fc.array(
    fc.record({
      prefix: fc.option(cidr),
      regions: fc.shuffledSubarray(['eu', 'us', 'ap', 'a region without servers']),
      candidate: fc.option(fc.constantFrom('eu', 'us', 'ap', 'a region without servers')),
      networks: fc.array(cidr, { maxLength: 4 }),
    }),
    { maxLength: 5 },
  ),
  { nil: undefined, freq: 3 },
);

/** Networks alone, or with places behind them, or with a database that is missing. */
const clientMap = fc
  .tuple(
    mappings,
    fc.oneof(mappings, fc.constantFrom('none' as const, 'missing' as const)),
    latencies,
    fc.subarray(['eu', 'us', 'ap']),
    groups,
  )
  .map(([networks, places, latencies, restricted, groups]): ClientMap => {
    const { regions, layers } = clientMapOf({ ...clientRegions(true, networks), restricted, defaultRegion: 'ap' }, undefined);
    const all = [...new Set([...regions, 'eu', 'us', 'ap'])];
    const numberOf = (region: string) => (1 + all.indexOf(region)) | (restricted.includes(region) ? rangeBits.restricted : 0);
    const numbered = Array.isArray(places)
      ? places.map(({ cidr, region }) => ({ ...networkBits(cidr), number: numberOf(region) }))
      : ['0.0.0.0/0', '::/0'].map((cidr) => ({ ...networkBits(cidr), number: rangeBits.undetermined }));
    return { regions: all, layers: places === 'none' ? layers : [...layers, rangesOfNetworks(numbered)], latencies, groups };
  });

const addresses = { A: ['203.0.113.1', '203.0.113.2', '203.0.113.3'], AAAA: ['2001:db8::a', '2001:db8::b'] } as const;
const weight = fc.constantFrom(1, 1, 3, 2 ** 22, 2 ** 23 - 1);
/** Variants may have no address, or the same first one. Some sticky ones are in groups. */
const availableSet = (family: Family): fc.Arbitrary<AnswerSet> =>
  fc
    .tuple(
      fc.constantFrom('sequence' as const, 'random' as const, 'client' as const),
      fc.array(fc.record({ addresses: fc.subarray([...addresses[family]]), weight }), { minLength: 1, maxLength: 5 }),
      fc.array(fc.record({ address: fc.ipV4(), weight: fc.constantFrom(1, 2) }), { maxLength: 4 }),
    )
    .map(([selection, variants, leaders]): AnswerSet => {
      if (selection !== 'client' || leaders.length === 0) return { selection, variants };
      const groups = Math.min(3, variants.length, leaders.length);
      const grouped = <T>(all: readonly T[]) => all.map((each, index) => ({ ...each, group: index % groups }));
      const detours = [0.3, 0.6].map((limit, index) => ({ from: 0, to: (index + 1) % groups, limit }));
      return { selection, variants: grouped(variants), leaders: grouped(leaders), ...(leaders.length > 2 && { detours }) };
    });
/** Sometimes without a server, and then SERVFAIL or NODATA. */
const answerSet = (family: Family): fc.Arbitrary<AnswerSet> =>
  fc.oneof(
    { weight: 8, arbitrary: availableSet(family) },
    { weight: 1, arbitrary: fc.constantFrom('sequence' as const, 'random' as const).map((selection) => ({ selection, variants: [] })) },
    { weight: 1, arbitrary: fc.constant(nodataAnswer.answerSet) },
  );
const regions = ['eu', 'us', 'ap'];
const answerInView = (family: Family): fc.Arbitrary<FamilyAnswer> =>
  fc
    .tuple(answerSet(family), fc.shuffledSubarray(regions), fc.array(answerSet(family), { minLength: 3, maxLength: 3 }), fc.boolean())
    .map(([defaultSet, own, answerSets, hasSubstitutes]) => {
      const places = own.map((region, index) => ({ region, answerSet: answerSets[index] as AnswerSet }));
      const by = own[0];
      const others = regions.filter((region) => !own.includes(region));
      return {
        tier: 'healthy' as const,
        answerSet: defaultSet,
        ...(places.length > 0 && { regionAnswerSets: places }),
        ...(by !== undefined && hasSubstitutes && { substitutes: others.map((region) => ({ region, by })) }),
      };
    });
/** Clients of some regions may have another view. */
const familyAnswer = (family: Family): fc.Arbitrary<FamilyAnswer | undefined> =>
  fc.option(
    fc
      .tuple(answerInView(family), fc.shuffledSubarray(regions), fc.array(answerInView(family), { maxLength: 2 }))
      .map(([byDefault, clients, answers]) => {
        const views = answers
          .map((answer, index) => ({ clients: clients.filter((_, each) => each % answers.length === index), allowed: ['eu'], answer }))
          .filter((view) => view.clients.length > 0);
        return { ...byDefault, ...(views.length > 0 && { views }) };
      }),
    { nil: undefined, freq: 5 },
  );
const algorithms = ['geolocation', 'learned_latency', 'weighted'] as const;
const addressAnswer = sometimesNodata(
  fc
    .tuple(
      fc.constantFrom(...services),
      fc.record({ A: familyAnswer('A'), AAAA: familyAnswer('AAAA') }),
      fc.boolean(),
      fc.constantFrom(...algorithms),
      fc.constantFrom(0, 100, 3_333, 10_000),
    )
    // Every field is written out, so that the type rejects one that an answer does not have.
    .map(([service, families, usesSubnet, algorithm, explorations]): ServiceAnswer => {
      const places = { ...clientRegions(usesSubnet), explorations };
      return { service, ttlSeconds: 60, algorithm, families, candidates: [], clientRegions: places };
    }),
);
const serviceAnswer = sometimesCname(addressAnswer);

const octet = fc.constantFrom(0, 1, 2, 10, 127, 128, 255);
const bytes = (from: readonly (readonly number[])[], length: number) =>
  fc
    .tuple(fc.constantFrom(...from), fc.array(octet, { minLength: length, maxLength: length }))
    .map(([begin, rest]) => [...begin, ...rest].slice(0, length));
const address4 = bytes([[], [10], [10, 1], [10, 1, 1], [2, 1], [2, 1, 1], [192, 168], [172, 16], [100, 127]], 4);
const zeros = (count: number) => new Array<number>(count).fill(0);
const address6 = fc.oneof(
  bytes([[], [0xfd], [0x20, 1, 0x0d, 0xb8], [0x20, 1, 0x0d, 0xb8, 0, 1], [0x20, 1, 0x0d, 0xb8, 0, 1, 0, 0, 0, 0]], 16),
  // Mapped, NAT64, 6to4 and Teredo.
  address4.chain((ipv4) =>
    bytes(
      [
        [...zeros(10), 255, 255, ...ipv4],
        [0, 0x64, 0xff, 0x9b, ...zeros(8), ...ipv4],
        [0x20, 2, ...ipv4],
        [0x20, 1, ...zeros(10), ...ipv4.map((byte) => 255 - byte)],
      ],
      16,
    ),
  ),
);
const subnet = fc.oneof(
  fc.tuple(fc.constant(1), fc.nat(32), address4),
  fc.tuple(fc.constant(2), fc.oneof(fc.nat(128), fc.integer({ min: 95, max: 128 })), address6),
  fc.constant([0, 0, []] as [number, number, number[]]),
);

/** The option as a resolver sends it, without bits beyond the prefix. */
function optionOf([family, prefix, address]: readonly [number, number, readonly number[]]): Buffer {
  const kept = address.slice(0, Math.ceil(prefix / 8)).map((byte, index) => byte & (0xff00 >> Math.min(8, prefix - 8 * index)) & 0xff);
  return subnetOption(family, prefix, 0, kept);
}

const located = fc
  .record({
    name: fc.constantFrom(...names),
    type: fc.constantFrom(1, 1, 28, 255, 16, 5),
    option: fc.option(subnet),
    flags: fc.constantFrom(0, 0x8000),
  })
  .map(({ name, type, option, flags }) =>
    query(name, { type, edns: { flags, size: 1232, ...(option !== null && { options: optionOf(option) }) } }),
  );
const sender = fc.oneof(
  address4.map((parts) => parts.join('.')),
  address6.map((parts) => parts.flatMap((byte, at) => (at % 2 === 0 ? [((byte << 8) | (parts[at + 1] ?? 0)).toString(16)] : [])).join(':')),
);
const asked = fc.record({
  packet: fc.oneof({ arbitrary: located, weight: 6 }, { arbitrary: anyPacket(askedName(names)), weight: 1 }),
  from: sender,
  over: fc.constantFrom('udp' as const, 'tcp' as const),
});

describe('answer table with client regions', () => {
  for (const [what, signed] of [
    ['unsigned', undefined],
    ['signed', signedZones(['demo.local'])],
  ] as const) {
    it(`returns the same bytes as the reference, ${what}`, async () => {
      const round = fc.record({
        clients: clientMap,
        answers: fc.array(serviceAnswer, { minLength: 1, maxLength: 3 }),
        packets: fc.array(asked, { minLength: 20, maxLength: 40 }),
      });
      await fc.assert(
        fc.property(fc.array(round, { minLength: 2, maxLength: 4 }), fc.nat(), fc.boolean(), (rounds, seed, replaces) => {
          const zones = zoneSet(demoConfiguration, demoConfiguration.dns.listen_address);
          const pair = pairOver(createAnswerTable(zones, signed), seed);
          for (const [index, { clients, answers, packets }] of rounds.entries()) {
            const before = pair.writer.clients.latencies?.keys() ?? [];
            pair.writer.setClients(clients);
            // All at once, or only the changed ones in place.
            pair.writer.updateLatencies(index % 2 === 0 ? undefined : [...before, ...(clients.latencies?.keys() ?? [])]);
            pair.writer.publish(answers, 1_000_000 + 700 * index);
            assert(compareDirectNames(pair.writer) > 0);
            if (replaces) pair.writer.replaceZones(zones, 1_000_000 + 700 * index);
            for (const { packet, from, over } of packets) pair.compare(packet, over, from);
          }
        }),
        tries(signed === undefined ? 50 : 10),
      );
    });
  }

  it('returns the same bytes as the reference at the ends of the ranges of a country database', () => {
    const database = readCountryDatabase(machine, databaseFile(machine.system, 'builtin'));
    const places = ['EU', 'NA', 'AS'].map((name) => ({ name, countries: [], continents: [name as 'EU'] }));
    const loaded = { type: database.type, builtAt: 0, digest: database.digest, position: 1, at: 0 };
    const clients = clientMapOf({ ...clientRegions(), places, files: ['database_path'], database: loaded }, { database_path: database });
    const pair = pairOver(createAnswerTable(zoneSet(demoConfiguration, demoConfiguration.dns.listen_address)), 1);
    pair.writer.setClients(clients);
    const setOf = (address: string): AnswerSet => ({ selection: 'sequence', variants: [{ addresses: [address], weight: 1 }] });
    const regionAnswerSets = places.map(({ name }, index) => ({ region: name, answerSet: setOf(`203.0.113.${index}`) }));
    const families = { A: { tier: 'healthy' as const, answerSet: setOf('203.0.113.9'), regionAnswerSets }, AAAA: undefined };
    const answer = { service: services[0], ttlSeconds: 20, algorithm: 'geolocation' as const, families, candidates: [] };
    pair.writer.publish([{ ...answer, clientRegions: clientRegions() }], 1_000_000);
    for (const bits of [32, 128] as const) {
      const { firsts, numbers } = clients.layers[1]![bits];
      const addressWords = bits / 32;
      assert(numbers.length > 50_000);
      // A prime number, so that the sample contains ranges of every kind.
      for (let range = 1; range < numbers.length; range += 149) {
        const words = [...firsts.subarray(addressWords * range, addressWords * (range + 1))];
        const first = words.reduce((value, word) => (value << 32n) | BigInt(word), 0n);
        for (const address of [first - 1n, first]) {
          const bytes = wordsOf(bits, address).flatMap((word) => [word >>> 24, (word >>> 16) & 255, (word >>> 8) & 255, word & 255]);
          pair.compare(query(services[0], { edns: { options: optionOf([bits === 32 ? 1 : 2, bits, bytes]) } }), 'udp');
        }
      }
    }
  });
});
