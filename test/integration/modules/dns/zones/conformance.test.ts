/**
 * Clauses of the RFCs that no other test covers, by RFC, tested on the reference and on the answer table.
 * `test/evidence/dns-conformance.ts` lists the test files of each clause.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import type { ZoneSigningSource } from '../../../../../src/dns/authority/records-at.ts';
import { type AnswerTable, createAnswerTable } from '../../../../../src/dns/compiled/answer-table.ts';
import { nsecRing } from '../../../../../src/dns/dnssec/nsec.ts';
import { types } from '../../../../../src/dns/protocol/codes.ts';
import { soaOf } from '../../../../../src/dns/zones/zone.ts';
import { zoneSet } from '../../../../../src/dns/zones/zones.ts';
import type { ServiceAnswer } from '../../../../../src/projections/answers/answers.ts';
import { signedZones } from '../../../../support/dnssec-keys.ts';
import { pairOver } from '../../../../support/table-beside-reference.ts';
import {
  type Ask,
  type Asked,
  asker,
  clientRegions,
  clientsOf,
  configure,
  demoConfiguration,
  demoTable,
  lines,
  optRecord,
  query,
  read,
  serviceAnswer,
  subnetOption,
} from '../../../../unit/dns/authority/demo.ts';

/** Sends each query to the reference and compares the answer table with it. */
function both(table: AnswerTable): Ask {
  const pair = pairOver(table);
  const ask = asker(table);
  return (name, asked, transport = 'udp') => {
    pair.compare(query(name, asked), transport, '198.51.100.7');
    return ask(name, asked, transport);
  };
}

const ask = both(demoTable());
const dnssecOk: Asked = { edns: { flags: 0x8000 } };
const signed = signedZones(['demo.local', 'inner.demo.local']);

/** Records that the demo zones do not have. */
const records = [
  { name: 'to-inner', type: 'CNAME', target: 'nowhere.inner.demo.local' },
  { name: 'to-inner-empty', type: 'CNAME', target: 'app.inner.demo.local' },
  { name: 'to-cut', type: 'CNAME', target: 'www.cut.demo.local' },
  { name: 'cut', type: 'NS', target: 'ns.cut.demo.local' },
  { name: 'cut', type: 'NS', target: 'ns.elsewhere.example' },
  { name: 'cut', type: 'NS', target: 'ns2.cut.demo.local' },
  { name: 'ns.cut', type: 'A', address: '192.0.2.99' },
  { name: 'ns.cut', type: 'AAAA', address: '2001:db8::99' },
  { name: 'ns2.cut', type: 'A', address: '192.0.2.98' },
  { type: 'MX', preference: 10, target: 'mail.demo.local' },
  { name: 'mail', type: 'A', address: '192.0.2.25' },
  { name: '_sip._tcp', type: 'SRV', port: 5060, target: 'mail.demo.local' },
];
const zones = [
  { name: 'demo.local', nameservers: [{ name: 'ns1.demo.local', address: '192.0.2.53' }], records },
  { name: 'inner.demo.local', nameservers: [{ name: 'ns9.demo.local' }] },
];

function tableOf(dns: object = {}, signedAs?: ZoneSigningSource): AnswerTable {
  const configuration = configure({ listen_address: '192.0.2.53:53', zones, ...dns }, ['app.demo.local', 'app.inner.demo.local']);
  const set = zoneSet(configuration, configuration.dns.listen_address);
  assert.deepEqual(set.problems, []);
  const table = createAnswerTable(set, signedAs);
  table.publish([
    serviceAnswer('app.demo.local', { A: ['192.0.2.1', '192.0.2.2'] }),
    serviceAnswer('app.inner.demo.local', { A: ['192.0.2.3'] }),
  ]);
  return table;
}

interface Record {
  readonly owner: string;
  readonly type: number;
  readonly ttl: number;
  readonly rdata: Buffer;
  readonly section: 'answer' | 'authority' | 'additional';
}

/** Records with their raw bytes, which a library would hide. Pointers in owner names are followed and must point backwards. */
function recordsOf(message: Buffer): Record[] {
  const sections = ['answer', 'authority', 'additional'] as const;
  const owners = (from: number): { readonly name: string; readonly end: number } => {
    let [at, end, name] = [from, 0, ''];
    for (;;) {
      const length = message[at] ?? assert.fail('a name exceeds the message');
      if (length >= 0xc0) {
        const target = message.readUInt16BE(at) & 0x3fff;
        assert.ok(target < at, 'a pointer must point backwards');
        end ||= at + 2;
        at = target;
      } else if (length === 0) return { name: name || '.', end: end || at + 1 };
      else {
        name += `${message.toString('latin1', at + 1, at + 1 + length)}.`;
        at += 1 + length;
      }
    }
  };
  let at = owners(12).end + 4;
  const found = sections.flatMap((section, index) =>
    Array.from({ length: message.readUInt16BE(6 + 2 * index) }, (): Record => {
      const { name: owner, end } = owners(at);
      const until = end + 10 + message.readUInt16BE(end + 8);
      at = until;
      return {
        owner,
        type: message.readUInt16BE(end),
        ttl: message.readUInt32BE(end + 4),
        rdata: message.subarray(end + 10, until),
        section,
      };
    }),
  );
  assert.equal(at, message.length, 'the message ends with its last record');
  return found;
}

const bytesOf = (...asked: Parameters<Ask>): Buffer => {
  const { reply } = ask(...asked);
  return reply ?? assert.fail('no response');
};
const allTypes = Object.values(types);
const allNames = [
  ...new Set(
    Object.values(demoConfiguration.dns.zones).flatMap(({ name, records: of }) =>
      of.map((each) => (each.name === '@' ? name : `${each.name}.${name}`)),
    ),
  ),
];

describe('RFC 1034', () => {
  it('4.2.1: includes the glue of in-zone nameservers in a referral, and no other', () => {
    const { authorities, additionals } = read(both(tableOf())('x.cut.demo.local'));
    assert.equal(authorities.length, 3);
    assert.deepEqual(lines(additionals), [
      'ns.cut.demo.local A 192.0.2.99',
      'ns.cut.demo.local AAAA 2001:db8::99',
      'ns2.cut.demo.local A 192.0.2.98',
    ]);
  });

  it('4.3.2 step 3: follows an alias, and refers below a delegation, for all types including unknown ones', () => {
    for (const type of [types.TXT, 4711, 65_280]) {
      assert.deepEqual(lines(read(ask('www.demo.local', { type })).answers), ['www.demo.local CNAME app.demo.local']);
      assert.equal(read(ask('cut.demo.local', { type })).authorities.length, 2);
    }
  });

  it('4.3.2 step 6: adds no addresses to MX and SRV responses', () => {
    const other = both(tableOf());
    for (const [name, type] of [
      ['demo.local', types.MX],
      ['_sip._tcp.demo.local', types.SRV],
    ] as const) {
      const { answers, additionals } = read(other(name, { type }));
      assert.deepEqual([answers.length, additionals.length], [1, 0]);
    }
  });
});

describe('RFC 1035', () => {
  it('3.3, and RFC 3597 4: does not compress names in record data', () => {
    const expected: [string, number, string][] = [
      ['demo.local', types.NS, '\x03ns1\x04demo\x05local\0'],
      ['demo.local', types.MX, '\0\x0a\x04mail\x04demo\x05local\0'],
      ['www.demo.local', types.CNAME, '\x03app\x04demo\x05local\0'],
      ['_https._tcp.demo.local', types.SRV, '\0\0\0\0\x01\xbb\x03app\x04demo\x05local\0'],
    ];
    for (const [name, type, rdata] of expected) assert.equal(recordsOf(bytesOf(name, { type }))[0]?.rdata.toString('latin1'), rdata);
    const [soa] = recordsOf(bytesOf('demo.local', { type: types.SOA }));
    assert.ok(soa?.rdata.toString('latin1').startsWith('\x03ns1\x04demo\x05local\0\x0ahostmaster\x04demo\x05local\0'));
  });

  it('8: has the part of dns.soa_mailbox before the @ as one label, in lower case', () => {
    const zonesWith = (soa_mailbox: string) => zoneSet(configure({ zones: [{ name: 'z.test' }], soa_mailbox }, []), '127.0.0.1:53').zones;
    const [zone] = zonesWith('First.M.Last@Example.net').values();
    assert.ok(soaOf(zone, 1, 'answer').rdata[0].toString('latin1').includes('\0\x0cfirst.m.last\x07example\x03net\0\0\0\0\x01'));
    for (const wrong of ['dns.example.net', '.a@example.net', 'a.@example.net', `${'a'.repeat(64)}@example.net`])
      assert.throws(() => zonesWith(wrong), /soa_mailbox/);
  });

  it('4.1.1: clears AA in a referral, but sets it if the referral follows an alias', () => {
    const other = both(tableOf());
    const aa = (name: string) => read(other(name)).flag_aa;
    assert.deepEqual(
      [aa('x.cut.demo.local'), aa('to-cut.demo.local'), aa('app.demo.local'), aa('nowhere.demo.local')],
      [false, true, true, true],
    );
  });

  it('4.1.4: never follows pointers in a query: FORMERR in the question, ignored after it', () => {
    const header = (additional: number) => [0x12, 0x67, 1, 0, 0, 1, 0, 0, 0, 0, 0, additional];
    const question = [4, 109, 97, 105, 108, 4, 100, 101, 109, 111, 5, 108, 111, 99, 97, 108, 0, 0, 1, 0, 1];
    const pointing = (...name: number[]) => Buffer.from([...header(0), ...name, 0, 1, 0, 1]);
    const withOwner = (...owner: number[]) => Buffer.from([...header(1), ...question, ...owner, 0, 99, 0, 1, 0, 0, 0, 0, 0, 0]);
    const pair = pairOver(demoTable());
    const rcodeOf = (packet: Buffer) => {
      pair.compare(packet, 'udp');
      return (pair.ask(packet)?.readUInt16BE(2) ?? -1) & 0xf;
    };
    const inQuestion = [pointing(0xc0, 12), pointing(1, 97, 0xc0, 12), pointing(0xc0, 14, 0xc0, 12), pointing(0xff, 0xff)];
    assert.deepEqual(inQuestion.map(rcodeOf), [1, 1, 1, 1]);
    // To itself, forwards, into the header, beyond the end.
    const behind = [withOwner(0xc0, 33), withOwner(0xc0, 40), withOwner(0xc0, 0), withOwner(0xff, 0xff), withOwner(1, 97, 0xc0, 33)];
    assert.deepEqual(behind.map(rcodeOf), [0, 0, 0, 0, 0]);
  });

  it('2.3.4, 3.2.1, and RFC 2181 8: keeps names, labels, TTLs and messages within their limits', () => {
    for (const name of allNames) {
      for (const type of allTypes) {
        const reply = bytesOf(name, { type });
        assert.ok(reply.length <= 512);
        for (const { ttl } of recordsOf(reply)) assert.ok(ttl <= 604_800);
      }
    }
    for (const ttl of [-1, 604_801, 2 ** 31]) assert.throws(() => tableOf({ default_ttl: ttl }), /default_ttl|expected|Too/);
  });

  it('6.2: returns the same rcode for all types of an existing name', () => {
    for (const name of allNames) {
      const denied = [types.A, types.TXT, types.MX, 4711, types.ANY].map((type) => read(ask(name, { type })).rcode);
      assert.ok(!denied.includes('NXDOMAIN') || name.startsWith('broken'), `${name}: ${denied}`);
    }
  });
});

describe('RFC 2181', () => {
  for (const [what, of, asked] of [
    ['plain', both(demoTable()), {}],
    ['signed', both(demoTable(signed)), dnssecOk],
  ] as const) {
    it(`5.1, 5.2, 5.5: returns complete RRsets without duplicates and with one TTL, ${what}`, () => {
      const whole = new Map<string, number>();
      for (const name of allNames) {
        for (const type of allTypes) {
          const { reply } = of(name, { type, ...asked }, 'tcp');
          const found = recordsOf(reply ?? assert.fail(name)).filter((record) => record.type !== types.OPT);
          const sets = new Map<string, Record[]>();
          for (const record of found) {
            const covered = record.type === types.RRSIG ? record.rdata.readUInt16BE(0) : 0;
            const key = `${record.owner.toLowerCase()} ${record.type} ${covered}`;
            sets.set(key, [...(sets.get(key) ?? []), record]);
          }
          for (const [key, set] of sets) {
            assert.equal(new Set(set.map(({ ttl }) => ttl)).size, 1, key);
            assert.equal(new Set(set.map(({ section }) => section)).size, 1, key);
            assert.equal(new Set(set.map(({ rdata }) => rdata.toString('hex'))).size, set.length, key);
            if (!key.startsWith('app') && !key.startsWith('v4')) assert.equal(whole.get(key) ?? set.length, set.length, key);
            whole.set(key, set.length);
          }
        }
      }
      assert.ok(whole.size > 30);
    });
  }

  it('6.1: returns the NS records of its own zone as authoritative, and a referral at a delegation', () => {
    const other = both(tableOf());
    const own = read(other('inner.demo.local', { type: types.NS }));
    assert.deepEqual([own.flag_aa, lines(own.answers)], [true, ['inner.demo.local NS ns9.demo.local']]);
    const cut = read(other('cut.demo.local', { type: types.NS }));
    assert.deepEqual([cut.flag_aa, cut.answers.length, cut.authorities.length], [false, 0, 3]);
  });

  it('7.3: has the first nameserver as primary in the SOA, not the zone', () => {
    const [soa] = read(both(tableOf())('inner.demo.local', { type: types.SOA })).answers;
    assert.equal((soa as { data: { mname: string } }).data.mname, 'ns9.demo.local');
  });
});

describe('RFC 2308', () => {
  it("2.1, 2.2: returns the SOA of the target's zone for a negative response after an alias", () => {
    const other = both(tableOf());
    const missing = read(other('to-inner.demo.local'));
    assert.deepEqual([missing.rcode, lines(missing.answers).length, missing.authorities[0]?.name], ['NXDOMAIN', 1, 'inner.demo.local']);
    const empty = read(other('to-inner-empty.demo.local', { type: types.MX }));
    assert.deepEqual([empty.rcode, lines(empty.answers).length, empty.authorities[0]?.name], ['NOERROR', 1, 'inner.demo.local']);
  });

  it('2.1, 2.2: returns no NS records in negative responses, which would look like a referral', () => {
    for (const name of ['nowhere.demo.local', 'app.demo.local', 'deep.demo.local', 'www.demo.local']) {
      assert.deepEqual([...new Set(read(ask(name, { type: types.MX })).authorities.map(({ type }) => type))], ['SOA'], name);
    }
  });

  it('3, 5: limits the TTL of the SOA in negative responses to its minimum', () => {
    const [kept] = recordsOf(bytesOf('nowhere.demo.local'));
    assert.deepEqual([kept?.type, kept?.ttl, kept?.rdata.readUInt32BE(kept.rdata.length - 4)], [types.SOA, 30, 30]);
  });

  it('3, 5: limits the negative TTL to the shortest TTL of the services in the zone', () => {
    for (const [ttls, expected] of [
      [[300, 5], 5],
      [[300], 30],
      [[0], 0],
    ] as const) {
      const names = ttls.map((_, index) => `s${index}.z.test`);
      const { dns, domains } = configure({ zones: [{ name: 'z.test' }] }, names);
      const { zones } = zoneSet({ dns, domains: domains.map((domain, index) => ({ ...domain, ttl: ttls[index] })) }, ':53');
      const zone = [...zones.values()][0] ?? assert.fail();
      const { ttlSeconds, rdata } = soaOf(zone, 1, 'denial');
      const minimum = Buffer.from(rdata[0] ?? []).readUInt32BE((rdata[0]?.length ?? 4) - 4);
      assert.deepEqual([ttlSeconds, minimum, nsecRing(zone).ttlSeconds], [expected, expected, expected]);
    }
  });

  it('7: returns SERVFAIL without cacheable records if no server is available', () => {
    for (const type of [types.A, types.AAAA, types.ANY]) {
      const { rcode, answers, authorities, additionals } = read(ask('down.demo.local', { type }));
      assert.deepEqual([rcode, answers, authorities, additionals], ['SERVFAIL', [], [], []]);
    }
  });
});

describe('RFC 4592', () => {
  /** The zone of section 2.2.1 without `sub.*`, which cannot be configured. */
  const example = {
    name: 'example.test',
    nameservers: [{ name: 'ns.example.com' }],
    records: [
      { name: '*', type: 'TXT', text: 'this is a wildcard' },
      { name: '*', type: 'MX', target: 'host1.example.test' },
      { name: 'host1', type: 'A', address: '192.0.2.1' },
      { name: '_ssh._tcp.host1', type: 'SRV', port: 22, target: 'host1.example.test' },
      { name: '_ssh._tcp.host2', type: 'SRV', port: 22, target: 'host2.example.test' },
      { name: 'subdel', type: 'NS', target: 'ns.example.com' },
      { name: '*.loop', type: 'CNAME', target: 'x.loop.example.test' },
    ],
  };
  const zones = zoneSet(configure({ zones: [example] }, ['*.shop.example.test']), '192.0.2.53:53');
  const tables = [createAnswerTable(zones), createAnswerTable(zones, signedZones(['example.test']))];
  for (const table of tables) table.publish([serviceAnswer('*.shop.example.test', { A: ['192.0.2.1', '192.0.2.2'] })]);
  const [plain, secure] = tables.map((table) => both(table)) as [ReturnType<typeof both>, ReturnType<typeof both>];
  const said = (name: string, type: keyof typeof types) => {
    const { rcode, answers, authorities } = read(plain(`${name}.example.test`, { type: types[type] }));
    secure(`${name}.example.test`, { type: types[type], ...dnssecOk });
    if (answers.length > 0) return lines(answers).join();
    if (authorities[0]?.type === 'NS') return 'referral';
    return rcode === 'NOERROR' ? 'NODATA' : rcode;
  };

  const rows: readonly (readonly [name: string, type: keyof typeof types, reply: string])[] = [
    ['host3', 'MX', 'host3.example.test MX 10 host1.example.test'],
    ['host3', 'A', 'NODATA'],
    ['foo.bar', 'TXT', 'foo.bar.example.test TXT this is a wildcard'],
    ['*', 'TXT', '*.example.test TXT this is a wildcard'],
    ['host1', 'MX', 'NODATA'],
    ['_telnet._tcp.host1', 'SRV', 'NXDOMAIN'],
    ['_tcp.host2', 'TXT', 'NODATA'],
    ['host.subdel', 'A', 'referral'],
    ['ghost.*', 'MX', 'NXDOMAIN'],
  ];
  for (const [name, type, reply] of rows) it(`2.2.1: ${name} ${type}`, () => assert.equal(said(name, type), reply));

  it('3.3.1: returns the queried name as the owner, with one sequence of answers for all names', () => {
    const asked = ['a.shop', 'B.shop', 'c.d.shop', '*.shop'].map((name) => said(name, 'A'));
    assert.deepEqual(asked, [
      'a.shop.example.test A 192.0.2.1',
      'B.shop.example.test A 192.0.2.2',
      'c.d.shop.example.test A 192.0.2.1',
      '*.shop.example.test A 192.0.2.2',
    ]);
    assert.equal(said('shop', 'A'), 'NODATA');
  });

  it('4.4: follows a CNAME of a wildcard once, whatever the queried name', () => {
    for (const name of ['a.loop', 'x.loop']) assert.equal(said(name, 'A'), `${name}.example.test CNAME x.loop.example.test`);
  });
});

describe('RFC 9460, 3597, 6698', () => {
  it('2.1, 2.2: sorts service parameters, and encodes them as in appendix D.2', () => {
    const params = {
      alpn: ['h2', 'h3-19'],
      mandatory: ['ipv4hint', 'alpn'],
      ipv4hint: ['192.0.2.1'],
      port: 53,
      ech: 'AAE=',
      ipv6hint: ['2001:db8::1'],
      dohpath: '/q{?dns}',
      ohttp: true,
      'no-default-alpn': true,
    };
    const records = [{ name: 'a', type: 'SVCB', priority: 16, target: 'foo.example.org', params }];
    const table = createAnswerTable(zoneSet(configure({ zones: [{ name: 'z.test', records }] }), ':53'));
    const [record] = recordsOf(both(table)('a.z.test', { type: types.SVCB }).reply ?? assert.fail());
    const expected = [
      '0010 03666f6f076578616d706c65036f726700',
      '0000 0004 00010004',
      '0001 0009 02683205 68332d3139',
      '0002 0000',
      '0003 0002 0035',
      '0004 0004 c0000201',
      '0005 0002 0001',
      '0006 0010 20010db8000000000000000000000001',
      '0007 0008 2f717b3f646e737d',
      '0008 0000',
    ];
    assert.equal(record?.rdata.toString('hex'), expected.join('').replaceAll(' ', ''));
  });

  it('returns configured PTR, TLSA, SVCB, HTTPS and generic records', () => {
    const rdataOf = (name: string, type: number) => recordsOf(bytesOf(`${name}.demo.local`, { type }))[0]?.rdata.toString('hex');
    assert.equal(rdataOf('pointer', types.PTR), Buffer.from('\x04mail\x04demo\x05local\0').toString('hex'));
    assert.equal(rdataOf('_443._tcp.web', types.TLSA), `030101${'ab'.repeat(32)}`);
    assert.equal(rdataOf('web', types.HTTPS), '0001000001000602683302683200030002' + '20fb');
    assert.ok(rdataOf('_dns', types.SVCB)?.startsWith('0002046d61696c0464656d6f'));
    assert.equal(rdataOf('generic', 65_280), '0a000001');
  });
});

describe('RFC 6891', () => {
  const other = Buffer.from([1, 107, 0, 0, 99, 0, 1, 0, 0, 0, 0, 0, 1, 7]);
  const every: readonly [what: string, name: string, asked: Asked][] = [
    ['an answer', 'app.demo.local', {}],
    ['a negative response', 'nowhere.demo.local', {}],
    ['a referral', 'x.cut.demo.local', {}],
    ['SERVFAIL', 'down.demo.local', {}],
    ['REFUSED', 'example.com', {}],
    ['FORMERR by type', 'app.demo.local', { type: types.OPT }],
    ['NOTIMP by type', 'app.demo.local', { type: 200 }],
    ['TC', 'big.demo.local', { type: types.TXT }],
  ];
  const optsIn = (reply: Buffer) => recordsOf(reply).filter(({ type }) => type === types.OPT);

  for (const [what, name, asked] of every) {
    it(`6.1.1: returns one OPT record if the query has one, otherwise none: ${what}`, () => {
      assert.equal(optsIn(bytesOf(name, asked)).length, 0);
      const opts = optsIn(bytesOf(name, { ...asked, edns: {} }));
      assert.deepEqual(
        opts.map(({ owner, section }) => [owner, section]),
        [['.', 'additional']],
      );
    });
  }

  it('6.1.1: accepts OPT at any position in the additional section', () => {
    for (const tail of [Buffer.concat([other, optRecord({})]), Buffer.concat([optRecord({}), other])]) {
      assert.equal(optsIn(bytesOf('app.demo.local', { counts: [1, 0, 0, 2], tail })).length, 1);
    }
  });

  it('6.1.1, 7: returns FORMERR with an empty OPT record for two OPT records or a malformed record after OPT', () => {
    const subnet = optRecord({ options: subnetOption(1, 24, 0, [192, 0, 2]) });
    for (const tail of [Buffer.concat([subnet, optRecord({})]), Buffer.concat([subnet, other.subarray(0, -1)])]) {
      const reply = bytesOf('app.demo.local', { counts: [1, 0, 0, 2], tail });
      assert.equal(reply.readUInt16BE(2) & 0xf, 1);
      assert.deepEqual(
        optsIn(reply).map(({ rdata }) => rdata.length),
        [0],
      );
    }
  });

  it('6.1.3, 6.1.4: returns version 0, and no flag except DO', () => {
    for (const version of [0, 1, 255]) {
      const [opt] = optsIn(bytesOf('app.demo.local', { edns: { version, flags: 0xffff } }));
      assert.equal((opt?.ttl ?? 0) & 0xffffff, 0x008000);
    }
  });

  it('6.2.3: treats a UDP size below 512 as 512', () => {
    const lengthFor = (size: number) => bytesOf('middle.demo.local', { type: types.TXT, edns: { size } }).length;
    assert.equal(lengthFor(0), lengthFor(512));
    const fits = (size: number) => read(ask('demo.local', { type: types.NS, edns: { size } })).answers.length;
    assert.deepEqual([fits(0), fits(1), fits(511)], [2, 2, 2]);
  });

  it('6.2.5: limits UDP responses to 1232 bytes, whatever the client accepts', () => {
    const of = both(demoTable(signed));
    for (const name of allNames) {
      for (const type of allTypes) assert.ok((of(name, { type, edns: { size: 65_535, flags: 0x8000 } }).reply?.length ?? 0) <= 1232);
    }
  });
});

describe('RFC 7871', () => {
  const option = subnetOption(1, 24, 0, [10, 1, 2]);
  const scopeOf = (reply: Buffer | null) => {
    const opt = reply === null ? undefined : recordsOf(reply).find(({ type }) => type === types.OPT);
    return opt === undefined || opt.rdata.length === 0 ? undefined : opt.rdata[7];
  };
  const variant = (address: string) => ({ selection: 'sequence' as const, variants: [{ addresses: [address], weight: 1 }] });
  const placed: ServiceAnswer = {
    ...serviceAnswer('app.demo.local', {}),
    families: {
      A: { tier: 'healthy', answerSet: variant('192.0.2.1'), regionAnswerSets: [{ region: 'eu', answerSet: variant('192.0.2.2') }] },
      AAAA: { tier: undefined, answerSet: { selection: 'sequence', variants: [] } },
    },
    clientRegions: clientRegions(),
  };
  const table = demoTable();
  table.setClients(clientsOf([{ cidr: '10.0.0.0/8', region: 'eu', comment: null, source: 'config' }]));
  table.publish([placed]);
  const ofPlaces = both(table);
  const subnet = { edns: { options: option } };

  it('7.2.1: returns scope 0 for responses that do not depend on the client', () => {
    const asked: [string, Asked][] = [
      ['x.cut.demo.local', {}],
      ['nowhere.demo.local', {}],
      ['app.demo.local', { type: types.TXT }],
      ['app.demo.local', { type: types.AAAA }],
      ['demo.local', { type: types.MX }],
      ['example.com', {}],
      ['down.demo.local', {}],
    ];
    for (const [name, more] of asked) assert.equal(scopeOf(ofPlaces(name, { ...more, ...subnet }).reply), 0, name);
    assert.equal(scopeOf(ofPlaces('app.demo.local', subnet).reply), 8, 'this answer depends on the client');
  });

  it('7.2.1: returns the option only if the query has it, with the same family, prefix and address', () => {
    assert.equal(scopeOf(ofPlaces('app.demo.local', { edns: {} }).reply), undefined);
    assert.equal(scopeOf(ofPlaces('app.demo.local').reply), undefined);
    const opt = recordsOf(ofPlaces('app.demo.local', subnet).reply ?? assert.fail()).find(({ type }) => type === types.OPT);
    assert.deepEqual(opt?.rdata, subnetOption(1, 24, 8, [10, 1, 2]));
  });

  it('7.1.2, 7.5: returns scope 0 and no address to a client that sends prefix 0', () => {
    const opt = recordsOf(ofPlaces('app.demo.local', { edns: { options: subnetOption(1, 0, 0, []) } }).reply ?? assert.fail()).at(-1);
    assert.deepEqual(opt?.rdata, subnetOption(1, 0, 0, []));
  });

  it('7.2.1: includes the scope in a truncated response', () => {
    const many = {
      ...placed.families.A,
      answerSet: {
        selection: 'sequence' as const,
        variants: [{ addresses: Array.from({ length: 90 }, (_, index) => `192.0.2.${index}`), weight: 1 }],
      },
    };
    const large = demoTable();
    large.setClients(table.clients);
    large.publish([{ ...placed, families: { A: { ...many, tier: 'healthy' }, AAAA: undefined } }]);
    const reply = both(large)('app.demo.local', { edns: { options: subnetOption(1, 24, 0, [192, 0, 2]) } }).reply ?? assert.fail();
    // The scope excludes 192.0.0.0/24, which has no place.
    assert.deepEqual([decode(reply).flag_tc, scopeOf(reply)], [true, 23]);
  });
});

describe('RFC 8482', () => {
  it('4.1, 4.4: returns the same single RRset for ANY over UDP and TCP', () => {
    for (const name of ['demo.local', 'mail.demo.local', 'mixed.demo.local', 'www.demo.local']) {
      const typesIn = (transport: 'udp' | 'tcp') =>
        [
          ...new Set(
            recordsOf(bytesOf(name, { type: types.ANY }, transport)).map(({ type, section }) => (section === 'answer' ? type : 0)),
          ),
        ].filter((type) => type !== 0);
      assert.equal(typesIn('udp').length, 1, name);
      assert.deepEqual(typesIn('udp'), typesIn('tcp'));
    }
  });

  it('4.1: signs the RRset for ANY with DO, and returns only types that NSEC lists', () => {
    const of = both(demoTable(signed));
    for (const name of allNames) {
      const reply = of(name, { type: types.ANY, ...dnssecOk }, 'tcp').reply ?? assert.fail(name);
      const answer = recordsOf(reply).filter(({ section, type }) => section === 'answer' && type !== types.RRSIG);
      const nsec = read(of(name, { type: types.NSEC, ...dnssecOk }, 'tcp')).answers.find(({ type }) => type === 'NSEC');
      if (answer.length === 0 || nsec === undefined) continue;
      const named = (nsec as unknown as { data: { rrtypes: string[] } }).data.rrtypes;
      const said = Object.entries(types).find(([, type]) => type === answer[0]?.type)?.[0] ?? '';
      // dns-packet does not know all types.
      assert.ok(named.includes(said) || named.includes(`UNKNOWN_${answer[0]?.type}`), `${name}: ${said} of ${named}`);
    }
  });
});
