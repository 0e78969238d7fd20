/** Answers by client region, and the ECS scope that they carry (RFC 7871): one row for each row of the tables. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createResponder } from '../../../../src/dns/authority/responder.ts';
import { nodataAnswer, type ServiceAnswer } from '../../../../src/projections/answers/answers.ts';
import type { Mapping } from '../../../../src/projections/clients/geo-mappings.ts';
import { createVariantSelector } from '../../../support/variant-selector.ts';
import { clientRegions, clientsOf, demoTable, lines, query, read, serviceAnswer, subnetOption } from './demo.ts';

const networks = (
  [
    ['10.0.0.0/8', 'eu'],
    ['10.128.0.0/9', 'us'],
    ['10.64.0.0/10', 'nowhere'],
    ['2001:db8::/32', 'eu'],
  ] as const
).map(([cidr, region]): Mapping => ({ cidr, region, comment: null, source: 'api' }));

const answerSet = (...addresses: string[]) => ({
  selection: 'sequence' as const,
  variants: addresses.map((address) => ({ addresses: [address], weight: 1 })),
});

/** Clients in no region get .1 and .2 in turn, clients in eu .11 and .12, clients in us .21. */
function placed(usesSubnet: boolean): ServiceAnswer {
  const places = [
    { region: 'eu', answerSet: answerSet('192.0.2.11', '192.0.2.12') },
    { region: 'us', answerSet: answerSet('192.0.2.21') },
  ];
  const A = { tier: 'healthy' as const, answerSet: answerSet('192.0.2.1', '192.0.2.2'), regionAnswerSets: places };
  return { ...serviceAnswer('app.demo.local', {}), families: { A, AAAA: undefined }, clientRegions: clientRegions(usesSubnet, networks) };
}

interface Row {
  readonly what: string;
  readonly from?: string;
  readonly option?: Buffer;
  readonly ignoresSubnets?: true;
  readonly name?: string;
  readonly type?: number;
  readonly last: string;
  /** undefined: the reply has no such option. */
  readonly scope: number | undefined;
}

const subnet4 = (prefix: number, ...address: number[]) => subnetOption(1, prefix, 0, address);
const rows: readonly Row[] = [
  { what: 'a subnet in a network', option: subnet4(24, 10, 1, 2), last: '11', scope: 10 },
  { what: 'a subnet in a more specific network', option: subnet4(24, 10, 200, 2), last: '21', scope: 9 },
  { what: 'a subnet in a region without servers', option: subnet4(24, 10, 70, 2), last: '1', scope: 10 },
  { what: 'a subnet in no network', option: subnet4(24, 192, 0, 2), last: '1', scope: 23 },
  { what: 'a subnet next to a network', option: subnet4(24, 11, 0, 0), last: '1', scope: 8 },
  { what: 'a subnet that is wider than the network', option: subnet4(8, 10), last: '11', scope: 10 },
  { what: 'a subnet of IPv6', option: subnetOption(2, 48, 0, [0x20, 1, 0x0d, 0xb8, 0, 1]), last: '11', scope: 32 },
  { what: 'the subnet takes precedence over the sender', from: '10.200.0.1', option: subnet4(24, 10, 1, 2), last: '11', scope: 10 },
  { what: 'without the option: the sender', from: '10.200.0.1', last: '21', scope: undefined },
  { what: 'without the option: an IPv6 sender', from: '2001:db8::7', last: '11', scope: undefined },
  { what: 'prefix 0: the sender, for all clients', from: '10.200.0.1', option: subnet4(0), last: '21', scope: 0 },
  { what: 'family 0: the sender, for all clients', from: '10.200.0.1', option: subnetOption(0, 0, 0, []), last: '21', scope: 0 },
  {
    what: 'subnets are ignored: the sender',
    ignoresSubnets: true,
    from: '10.200.0.1',
    option: subnet4(24, 10, 1, 2),
    last: '21',
    scope: 0,
  },
  { what: 'an alias has the scope of its target', name: 'www.demo.local', option: subnet4(24, 10, 1, 2), last: '11', scope: 10 },
  { what: 'ANY returns the first type', type: 255, option: subnet4(24, 10, 1, 2), last: '11', scope: 10 },
  { what: 'static records apply to all clients', name: 'mail.demo.local', option: subnet4(24, 10, 1, 2), last: '25', scope: 0 },
  { what: 'NODATA applies to all clients', type: 28, option: subnet4(24, 10, 1, 2), last: '', scope: 0 },
];

function table(usesSubnet: boolean) {
  const made = demoTable();
  made.setClients(clientsOf(networks));
  made.publish([placed(usesSubnet)]);
  return made;
}

describe('answers by client region', () => {
  for (const { what, from = '198.51.100.7', option, ignoresSubnets, name = 'app.demo.local', type = 1, last, scope } of rows) {
    it(`${what}: .${last}, scope ${scope ?? 'none'}`, () => {
      const responder = createResponder(table(ignoresSubnets !== true));
      const packet = query(name, { type, ...(option !== undefined && { edns: { options: option } }) });
      const outcome = responder.respond(
        packet,
        { address: from, port: 53, transport: 'udp' },
        createVariantSelector(() => 0),
      );
      const answer = lines(read(outcome).answers).findLast((line) => line.includes(' A ')) ?? '.';
      assert.equal(answer.slice(answer.lastIndexOf('.') + 1), last);
      // The option is the last in the message, and its scope octet comes before the address.
      assert.equal(option === undefined ? undefined : outcome.reply?.[outcome.reply.length - (option.length - 8) - 1], scope);
    });
  }

  for (const [what, answer, rcode] of [
    ['NODATA', nodataAnswer, 'NOERROR'],
    ['SERVFAIL', { tier: undefined, answerSet: answerSet() }, 'SERVFAIL'],
  ] as const) {
    it(`are ${what} for restricted clients, with their scope, and as usual for others`, () => {
      const { families, ...others } = placed(true);
      const views = [{ clients: ['eu'], allowed: ['eu'], answer }];
      const made = table(true);
      made.publish([
        {
          ...others,
          algorithm: 'failover',
          families: { A: { ...families.A, tier: 'healthy', answerSet: answerSet('192.0.2.1'), views }, AAAA: undefined },
        },
      ]);
      const responder = createResponder(made);
      const ask = (name: string, ...address: number[]) => {
        const option = subnet4(24, ...address);
        const outcome = responder.respond(
          query(name, { edns: { options: option } }),
          { address: '198.51.100.7', port: 53, transport: 'udp' },
          createVariantSelector(() => 0),
        );
        assert.ok('rcode' in outcome);
        const { answers, additionals } = read(outcome);
        const options = additionals.flatMap((record) => (record.type === 'OPT' ? record.options : []));
        return [outcome.rcode, answers.length, ...options.flatMap((each) => ('scopePrefixLength' in each ? [each.scopePrefixLength] : []))];
      };
      assert.deepEqual(ask('app.demo.local', 10, 1, 2), [rcode, 0, 10]);
      assert.deepEqual(ask('www.demo.local', 10, 1, 2), [rcode, what === 'NODATA' ? 1 : 0, 10]);
      assert.deepEqual(ask('app.demo.local', 192, 0, 2), ['NOERROR', 1, 23]);
    });
  }

  it('are selected in sequence for each region separately', () => {
    const responder = createResponder(table(true));
    const selector = createVariantSelector(() => 0);
    const ask = (address: string) =>
      lines(read(responder.respond(query('app.demo.local'), { address, port: 53, transport: 'udp' }, selector)).answers)[0]
        ?.split('.')
        .at(-1);
    const asked = ['10.1.1.1', '198.51.100.7', '10.1.1.1', '198.51.100.7', '2001:db8::1', '10.200.0.1', '198.51.100.7'];
    assert.deepEqual(asked.map(ask), ['11', '1', '12', '2', '11', '21', '1']);
  });
});
