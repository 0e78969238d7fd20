/** The answer table with client regions, compared with the reference: all kinds of ranges, and all changes of a name. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answer as answerFromTable } from '../../../../src/dns/compiled/answer.ts';
import { packetBufferOf } from '../../../../src/dns/compiled/parsed-query.ts';
import { createPrefetch } from '../../../../src/dns/compiled/prefetch.ts';
import { beginReading } from '../../../../src/dns/compiled/table-reader.ts';
import type { ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import type { Mapping } from '../../../../src/projections/clients/geo-mappings.ts';
import { signedZones } from '../../../support/dnssec-keys.ts';
import { pairOver } from '../../../support/table-beside-reference.ts';
import { clientRegions, clientsOf, demoTable, query, serviceAnswer, subnetOption } from '../authority/demo.ts';

const answerSet = (...addresses: string[]) => ({
  selection: 'sequence' as const,
  variants: addresses.map((address) => ({ addresses: [address], weight: 1 })),
});
const mappings = (...words: readonly (readonly [cidr: string, region: string])[]) =>
  words.map(([cidr, region]): Mapping => ({ cidr, region, comment: null, source: 'api' }));

const A = {
  tier: 'healthy' as const,
  answerSet: answerSet('192.0.2.1', '192.0.2.2'),
  regionAnswerSets: [
    { region: 'eu', answerSet: answerSet('192.0.2.11', '192.0.2.12') },
    { region: 'us', answerSet: answerSet('192.0.2.21', '192.0.2.22') },
  ],
};
const placed = (usesSubnet = true): ServiceAnswer => ({
  ...serviceAnswer('app.demo.local', {}),
  families: { A, AAAA: undefined },
  clientRegions: clientRegions(usesSubnet),
});

const networks = mappings(
  ...([
    ['10.0.0.0/8', 'eu'],
    ['10.128.0.0/9', 'us'],
    ['128.0.0.0/1', 'us'],
    ['0.0.0.0/32', 'eu'],
  ] as const),
  ...([
    ['2001:db8::/32', 'eu'],
    ['2001:db8:0:0:8000::/65', 'us'],
    ['2001:db8:1::/48', 'us'],
    ['::1/128', 'us'],
  ] as const),
);
const octets = (text: string) => text.split(':').flatMap((word) => [Number.parseInt(word, 16) >> 8, Number.parseInt(word, 16) & 255]);
const asked = (option: Buffer) => query('app.demo.local', { edns: { options: option } });

function pairWith(answer: ServiceAnswer, signed = false) {
  const pair = pairOver(demoTable(signed ? signedZones(['demo.local']) : undefined));
  pair.writer.setClients(clientsOf(networks));
  pair.writer.publish([answer], 2_000_000_000_000);
  return pair;
}

describe('answer table with client regions returns the same as the reference', () => {
  const subnets = [
    ...[[0], [32, 0, 0, 0, 0], [32, 0, 0, 0, 1], [24, 10, 1, 2], [9, 10, 128], [24, 10, 255, 255], [24, 127, 255, 255], [1, 128]].map(
      ([prefix = 0, ...address]) => subnetOption(1, prefix, 0, address),
    ),
    subnetOption(1, 32, 0, [255, 255, 255, 255]),
    ...['2001:db8:0:0:0:0:0:1', '2001:db8:0:0:8000:0:0:1', '2001:db8:0:1:0:0:0:0', '2001:db8:1:0:0:0:0:1', '2001:db9:0:0:0:0:0:0'].map(
      (text) => subnetOption(2, 128, 0, octets(text)),
    ),
    ...['0:0:0:0:0:0:0:0', '0:0:0:0:0:0:0:1', '0:0:0:0:0:0:0:2', 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff'].map((text) =>
      subnetOption(2, 128, 0, octets(text)),
    ),
  ];
  for (const signed of [false, true]) {
    it(`for subnets at range boundaries, ${signed ? 'signed' : 'unsigned'}`, () => {
      const pair = pairWith(placed(), signed);
      for (const subnet of subnets) for (const transport of ['udp', 'tcp'] as const) pair.compare(asked(subnet), transport);
    });
  }

  it('for IPv4 and IPv6 senders, with and without ECS', () => {
    for (const usesSubnet of [true, false]) {
      const pair = pairWith(placed(usesSubnet));
      for (const sender of ['10.1.2.3', '10.200.0.1', '192.0.2.1', '::1', '2001:db8::1', '2001:db9::1']) {
        for (const packet of [query('app.demo.local'), query('www.demo.local'), asked(subnets[3] as Buffer)])
          pair.compare(packet, 'udp', sender);
      }
    }
  });

  it('for selection in sequence in each region', () => {
    const pair = pairWith(placed());
    for (const sender of ['10.1.2.3', '10.200.0.1', '10.1.2.3', '192.0.2.1', '10.200.0.1', '10.200.0.1', '10.1.2.3', '66.0.0.1']) {
      pair.compare(query('app.demo.local'), 'udp', sender);
    }
  });

  it('with a selection counter for each service, family and client region', () => {
    const AAAA = {
      tier: 'healthy' as const,
      answerSet: answerSet('2001:db8::1', '2001:db8::2'),
      regionAnswerSets: [
        { region: 'eu', answerSet: answerSet('2001:db8::11', '2001:db8::12') },
        { region: 'us', answerSet: answerSet('2001:db8::21', '2001:db8::22') },
      ],
    };
    const services = ['app.demo.local', 'v4.demo.local'];
    const pair = pairOver(demoTable());
    pair.writer.setClients(clientsOf(networks));
    pair.writer.publish(
      services.map((service) => ({ ...placed(), service, families: { A, AAAA } })),
      2_000_000_000_000,
    );
    for (const service of [...services, ...services]) {
      for (const type of [1, 28]) {
        for (const sender of ['10.1.2.3', '10.200.0.1', '66.0.0.1']) pair.compare(query(service, { type }), 'udp', sender);
      }
    }
  });

  it('after a network has changed, and after client regions were removed', () => {
    const pair = pairWith(placed());
    const before = pair.ask(asked(subnets[3] as Buffer));
    pair.writer.setClients(clientsOf(mappings(['10.0.0.0/8', 'us'])));
    pair.compare(asked(subnets[3] as Buffer), 'udp');
    assert.notDeepEqual(pair.ask(asked(subnets[3] as Buffer)), before);
    pair.writer.publish([placed(false)], 2_000_000_002_000);
    pair.compare(asked(subnets[3] as Buffer), 'udp');
    pair.writer.publish([serviceAnswer('app.demo.local', { A: ['192.0.2.9'] })], 2_000_000_003_000);
    pair.compare(asked(subnets[3] as Buffer), 'udp');
  });
});

it('prefetches the answer sets that the queries of a batch get', () => {
  const { writer, readers } = pairWith(placed());
  const dense = Array.from({ length: 40 }, (_, index) => [`10.1.${3 * index}.0/24`, index % 2 === 0 ? 'eu' : 'us'] as const);
  writer.setClients(clientsOf(mappings(...dense, ['128.0.0.0/1', 'us'])));
  const networks = [[9, 0, 0], [200, 0, 0], ...Array.from({ length: 125 }, (_, index) => [10, 1, index])];
  const queries = [query('APP.demo.local'), query('nowhere.demo.local'), ...networks.map((each) => asked(subnetOption(1, 24, 0, each)))];
  const packets = queries.map((each) => packetBufferOf(Buffer.concat([each], 512)));
  const lengthOf = (slot: number) => queries[slot]!.length;
  const reader = readers[0]!;
  beginReading(reader, writer.buffers);
  const [prefetched, used]: [number[], number[]] = [[], []];
  createPrefetch(reader, { packets, lengthOf, readSequence: (slot) => prefetched.push(slot), readQueries: () => 0 })(packets.length);
  const selector = { sequence: (slot: number) => used.push(slot), random: () => 0 };
  for (const [slot, packet] of packets.entries()) answerFromTable(packet, lengthOf(slot), { transport: 'udp' }, reader, selector);
  assert.deepEqual(prefetched, used);
  assert.equal(new Set(used).size, 3);
});

it('counts variants of all client regions', () => {
  const pair = pairWith(placed());
  for (const sender of ['10.1.2.3', '10.1.2.3', '10.1.2.3', '10.200.0.1', '192.0.2.1', '192.0.2.1'])
    pair.compare(query('app.demo.local'), 'udp', sender);
  const counts = new Map<string, number>();
  pair.writer.collectDecisions(({ addresses: [address = ''] }, count) => counts.set(address, count));
  // The table has two readers besides the reference.
  const expected = { '192.0.2.11': 4, '192.0.2.12': 2, '192.0.2.21': 4, '192.0.2.22': 2 };
  assert.deepEqual(Object.fromEntries([...counts].sort()), expected);
});
