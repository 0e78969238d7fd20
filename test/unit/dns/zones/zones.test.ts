import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decode } from 'dns-packet';
import { createAnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { textOf } from '../../../../src/dns/protocol/names.ts';
import { zoneSet } from '../../../../src/dns/zones/zones.ts';
import type { ListenSetting } from '../../../../src/platform/listen.ts';
import { asker, configure, demoConfiguration, lines, read, serviceAnswer } from '../authority/demo.ts';

const zonesOf = (dns: object, domains: readonly string[] = [], listenAddress: ListenSetting = '192.0.2.53:53') =>
  zoneSet(configure(dns, domains), listenAddress);
const askZones = (dns: object, domains: readonly string[] = [], listenAddress?: ListenSetting) =>
  asker(createAnswerTable(zonesOf(dns, domains, listenAddress)));

describe('zones without configuration', () => {
  it('are created for each domain, with ns1 at the listen address', () => {
    const ask = askZones({}, ['app.demo.local', 'api.demo.local']);
    const reply = read(ask('app.demo.local', { type: 2 }));
    assert.deepEqual(lines(reply.answers), ['app.demo.local NS ns1.app.demo.local']);
    assert.deepEqual(lines(reply.additionals), ['ns1.app.demo.local A 192.0.2.53']);
    assert.equal(read(ask('demo.local')).rcode, 'REFUSED');
    assert.deepEqual(zonesOf({}, ['app.demo.local']).problems, []);
  });

  it('have IPv6 glue for an IPv6 listen address', () => {
    const both = askZones({}, ['app.demo.local'], ['192.0.2.53:53', '[2001:db8::53]:53']);
    assert.equal(read(both('app.demo.local', { type: 2 })).additionals.length, 2);
    const reply = read(askZones({}, ['app.demo.local'], '[2001:DB8::53]:53')('ns1.app.demo.local', { type: 28 }));
    assert.deepEqual(lines(reply.answers), ['ns1.app.demo.local AAAA 2001:db8::53']);
  });

  it('have no glue if the node listens on all addresses, and log a warning', () => {
    for (const listenAddress of [':53', '0.0.0.0:53', '[::]:53']) {
      const set = zonesOf({}, ['app.demo.local'], listenAddress);
      assert.equal(set.warnings.length, 1, listenAddress);
      assert.match(set.warnings[0] ?? '', /zone app\.demo\.local: nameserver ns1\.app\.demo\.local has no address.*dns\.zones/);
      assert.equal(read(asker(createAnswerTable(set))('ns1.app.demo.local')).rcode, 'NXDOMAIN');
    }
  });

  it('can be nested: the outer zone delegates to the inner one', () => {
    const ask = askZones({}, ['demo.local', 'deep.app.demo.local']);
    assert.equal(read(ask('deep.app.demo.local', { type: 6 })).answers[0]?.name, 'deep.app.demo.local');
    assert.equal(read(ask('deep.app.demo.local', { type: 43 })).authorities[0]?.name, 'demo.local');
    assert.equal(read(ask('app.demo.local')).rcode, 'NOERROR');
  });
});

describe('configured zones', () => {
  it('contain only their own names, including empty non-terminals', () => {
    const nameservers = [{ name: 'ns.example.com', address: '192.0.2.1' }];
    const records = [{ name: 'a.b.c', type: 'TXT', text: 'deep' }];
    const [zone] = zonesOf({ zones: [{ name: 'demo.local', nameservers, records }] }).zones.values();
    assert.deepEqual([...(zone?.nodes.keys() ?? [])].map(textOf).sort(), [
      'a.b.c.demo.local',
      'b.c.demo.local',
      'c.demo.local',
      'demo.local',
    ]);
  });

  it('do not warn about a nameserver in an inner zone that has its address', () => {
    const inner = { name: 'inner.demo.local', nameservers: [{ name: 'ns.inner.demo.local', address: '192.0.2.1' }] };
    const outer = { name: 'demo.local', nameservers: [{ name: 'ns.inner.demo.local' }] };
    assert.deepEqual(zonesOf({ zones: [outer, inner] }).warnings, []);
  });

  it('have no problems in the demo configuration', () => {
    const { problems, warnings } = zoneSet(demoConfiguration, demoConfiguration.dns.listen_address);
    assert.deepEqual({ problems, warnings }, { problems: [], warnings: [] });
  });

  it('warn about an in-zone nameserver without an address, but not about others', () => {
    const nameservers = [{ name: 'ns1.demo.local' }, { name: 'ns.elsewhere.example' }, { name: 'ns2.demo.local' }];
    const records = [{ name: 'ns2', type: 'A', address: '192.0.2.54' }];
    const { warnings } = zonesOf({ zones: [{ name: 'demo.local', nameservers, records }] });
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', /ns1\.demo\.local/);
  });

  it('accept relative names, absolute names with a final dot, and @', () => {
    const records = ['a.b', 'c.demo.local.', '@', 'D'].map((name) => ({ name, type: 'TXT', text: name }));
    const ask = askZones({ zones: [{ name: 'demo.local', records }] });
    for (const name of ['a.b.demo.local', 'c.demo.local', 'demo.local', 'd.demo.local']) {
      assert.equal(read(ask(name, { type: 16 })).answers.length, 1, name);
    }
  });

  it('accept absolute targets, @ and the root', () => {
    const records = [
      { type: 'MX', target: '.', preference: 0 },
      { name: '_x._tcp', type: 'SRV', port: 0, target: '.' },
      { name: 'www', type: 'CNAME', target: '@' },
      { name: 'far', type: 'CNAME', target: 'Other.Example.' },
    ];
    const ask = askZones({ zones: [{ name: 'demo.local', records }] });
    assert.deepEqual(lines(read(ask('demo.local', { type: 15 })).answers), ['demo.local MX 0 .']);
    assert.deepEqual(lines(read(ask('_x._tcp.demo.local', { type: 33 })).answers), ['_x._tcp.demo.local SRV 0 0 0 .']);
    assert.deepEqual(lines(read(ask('www.demo.local', { type: 5 })).answers), ['www.demo.local CNAME demo.local']);
    assert.deepEqual(lines(read(ask('far.demo.local', { type: 5 })).answers), ['far.demo.local CNAME other.example']);
  });

  it('use the shortest TTL of an RRset, and remove duplicate records', () => {
    const records = [30, 10, 20].map((ttl, index) => ({ name: 'a', type: 'A', address: `192.0.2.${index % 2}`, ttl }));
    const { answers } = read(askZones({ zones: [{ name: 'demo.local', records }] })('a.demo.local'));
    assert.deepEqual(
      answers.map((answer) => (answer as { ttl: number }).ttl),
      [10, 10],
    );
  });

  it('split long text into strings of 255 bytes, and keep configured strings separate', () => {
    const records = [
      { name: 'long', type: 'TXT', text: 'é'.repeat(200) },
      { name: 'short', type: 'TXT', text: ['a', '', 'b'] },
    ];
    const ask = askZones({ zones: [{ name: 'demo.local', records }] });
    const textOf = (name: string) => {
      const bytes = ask(name, { type: 16, edns: {} }).reply;
      assert.ok(bytes);
      const [answer] = (decode(bytes).answers ?? []) as unknown as { data: Buffer[] }[];
      return answer?.data ?? [];
    };
    assert.deepEqual(
      textOf('long.demo.local').map(({ length }) => length),
      [255, 145],
    );
    assert.equal(Buffer.concat(textOf('long.demo.local')).toString(), 'é'.repeat(200));
    assert.deepEqual(textOf('short.demo.local').map(String), ['a', '', 'b']);
  });
});

describe('zoneSet reports', () => {
  const a = { type: 'A', address: '192.0.2.1' };
  const ds = { name: 'safe', type: 'DS', key_tag: 1, algorithm: 13, digest_type: 2, digest: 'ab'.repeat(32) };
  const rows: readonly [what: string, records: readonly object[], problem: RegExp][] = [
    [
      'a wildcard that is not the first label',
      [{ ...a, name: 'a.*' }],
      /dns\.zones\[0\]\.records\[0\]: "a\.\*" is not a valid record name/,
    ],
    [
      'a delegated wildcard',
      [{ name: '*', type: 'NS', target: 'ns.example.com' }],
      /\*\.demo\.local is a wildcard, which cannot be delegated/,
    ],
    ['an empty label', [a, { ...a, name: 'a..b' }], /dns\.zones\[0\]\.records\[1\]: "a\.\.b" is not a valid record name/],
    ['a name outside', [{ ...a, name: 'www.example.com.' }], /"www\.example\.com\." is outside the zone demo\.local/],
    ['a target of one label', [{ name: 'www', type: 'CNAME', target: 'app' }], /use app\.demo\.local/],
    ['NS at the apex', [{ type: 'NS', target: 'ns.example.com' }], /nameservers in dns\.zones\[0\]\.nameservers/],
    [
      'two CNAMEs',
      ['a.example', 'b.example'].map((target) => ({ name: 'www', type: 'CNAME', target })),
      /www\.demo\.local has more than one CNAME/,
    ],
    [
      'a CNAME beside others',
      [
        { name: 'www', type: 'CNAME', target: 'a.example' },
        { ...a, name: 'www' },
      ],
      /www\.demo\.local has a CNAME beside other records/,
    ],
    ['a CNAME at the apex', [{ type: 'CNAME', target: 'a.example' }], /demo\.local has a CNAME beside other records/],
    ['a CNAME at a domain', [{ name: 'app', type: 'CNAME', target: 'a.example' }], /app\.demo\.local has a CNAME beside other records/],
    ['an address at a domain', [{ ...a, name: 'app' }], /app\.demo\.local is a load-balanced name, whose addresses are its servers/],
    [
      'a delegated domain',
      [{ name: 'app', type: 'NS', target: 'ns.example.com' }],
      /app\.demo\.local is a load-balanced name at or below an NS record/,
    ],
    [
      'records at a delegation',
      [
        { name: 'cut', type: 'NS', target: 'ns.example.com' },
        { name: 'cut', type: 'TXT', text: 'x' },
      ],
      /cut\.demo\.local is delegated by/,
    ],
    [
      'records below a delegation',
      [
        { name: 'cut', type: 'NS', target: 'ns.example.com' },
        { name: 'x.cut', type: 'TXT', text: 'x' },
      ],
      /x\.cut\.demo\.local is delegated by/,
    ],
    ['DS at the apex', [{ ...ds, name: '@' }], /records\[0\]: the DS of demo\.local belongs to the parent zone; send it/],
    ['DS without NS', [ds], /safe\.demo\.local has a DS record but no delegation/],
    [
      'DS below a delegation',
      [
        { name: 'safe', type: 'NS', target: 'ns.example.com' },
        { ...ds, name: 'x.safe' },
      ],
      /x\.safe\.demo\.local is delegated by/,
    ],
    [
      'DS of a zone of this server',
      [{ ...ds, name: 'inner' }],
      /the DS of inner\.demo\.local is created from its keys on this node; remove its DS/,
    ],
    [
      'a truncated digest',
      [
        { name: 'safe', type: 'NS', target: 'ns.example.com' },
        { ...ds, digest: 'ab'.repeat(31) },
      ],
      /records\[1\]: a DS digest of type 2 has 32 bytes, and this one has 31; copy/,
    ],
    ['records in an inner zone', [{ name: 'inner', type: 'TXT', text: 'x' }], /inner\.demo\.local is delegated by/],
    ['too many bytes', [{ name: 'big', type: 'TXT', text: 'x'.repeat(50_000) }], /big\.demo\.local has more than 48000 bytes of records/],
  ];
  for (const [what, records, problem] of rows) {
    it(`${what}`, () => {
      const { problems } = zonesOf({ zones: [{ name: 'demo.local', records }, 'inner.demo.local'] }, ['app.demo.local']);
      assert.equal(problems.length, 1, problems.join('\n'));
      assert.match(problems[0] ?? '', problem);
    });
  }

  it('a domain outside all zones, and a duplicate zone', () => {
    const { problems } = zonesOf({ zones: ['demo.local', 'demo.local'] }, ['app.demo.local', 'app.example.com']);
    assert.equal(problems.length, 2);
    assert.match(problems[0] ?? '', /dns\.zones\[1\]: demo\.local is configured twice/);
    assert.match(problems[1] ?? '', /domains\[1\]: app\.example\.com is in none of dns\.zones/);
  });

  it('a zone name that is too long for its nameserver', () => {
    const name = [63, 63, 63, 55].map((length) => 'a'.repeat(length)).join('.');
    assert.match(zonesOf({}, [name]).problems[0] ?? '', /domains\[0\]: .* too long for names in it/);
  });
});

describe('answer table', () => {
  const zones = zonesOf({ zones: ['demo.local', 'other.local'] }, ['app.demo.local', 'app.other.local']);
  const answer = serviceAnswer('app.demo.local', { A: ['192.0.2.1'] });

  it('ignores answers without a load-balanced name', () => {
    const table = createAnswerTable(zones);
    for (const service of ['demo.local', 'gone.demo.local', 'example.com', '']) {
      table.publish([serviceAnswer(service, { A: ['192.0.2.1'] })]);
      assert.equal(table.answerOf(service), undefined);
    }
  });

  it('keeps answers of names in the new zones, and switches zones and answers together', () => {
    const table = createAnswerTable(zones);
    const ask = asker(table);
    table.publish([answer, serviceAnswer('app.other.local', { A: ['192.0.2.2'] })]);
    table.replaceZones(zonesOf({ zones: ['demo.local'] }, ['app.demo.local']));
    assert.deepEqual(lines(read(ask('app.demo.local')).answers), ['app.demo.local A 192.0.2.1']);
    assert.equal(read(ask('app.other.local')).rcode, 'REFUSED');
    assert.equal(table.answerOf('app.other.local'), undefined);
  });
});

it('denials last no longer than a challenge in the zones where a key may add one', () => {
  const ttls = { 'a.test': 5, 'below.a.test': 5, 'b.test': 5, 'below.b.test': 30, '_acme-challenge.c.test': 5, 'd.test': 30 };
  const acme_keys = [{ name: 'k', secret: 'c2VjcmV0', names: ['*.a.test', 'app.b.test', 'c.test'] }];
  const ask = askZones({ zones: Object.keys(ttls), acme_keys });
  for (const [zone, ttl] of Object.entries(ttls)) assert.equal(read(ask(`none.${zone}`)).authorities?.[0]?.ttl, ttl, zone);
});
