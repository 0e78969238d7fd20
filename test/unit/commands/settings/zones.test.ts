import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { z } from 'zod';
import { zoneProblems } from '../../../../src/commands/settings/zones.ts';
import { zoneSet } from '../../../../src/dns/zones/zones.ts';
import { configuration } from '../../../../src/events/settings/configuration.ts';

type Written = z.input<typeof configuration>;
type Zones = NonNullable<NonNullable<Written['dns']>['zones']>;
type Records = Extract<Zones[number], object>['records'];

function parsed(zones: Zones, domains: readonly string[]) {
  return configuration.parse({
    regions: [{ name: 'eu' }],
    domains: domains.map((name) => ({ name, regions: ['eu'] })),
    dns: { zones, listen_address: '127.0.0.1:53' },
  });
}

function problemsOf(zones: Zones, domains: readonly string[] = ['app.example.com']): readonly string[] {
  return [...zoneProblems(parsed(zones, domains))].map(({ severity, path, message, remedy, related }) => {
    const other = related === undefined ? '' : ` <${related.join('.')}>`;
    return `${severity} ${path.slice(2).join('.')}: ${message}; ${remedy}${other}`;
  });
}

interface Row {
  readonly what: string;
  readonly records: Records;
  /** The beginning of each problem, in order, with the path below the zone. */
  readonly says: readonly string[];
}

const glue = { name: 'ns.lab', type: 'A', address: '192.0.2.9' } as const;
const cut = { name: 'lab', type: 'NS', target: 'ns.lab.example.com' } as const;
const ds = { name: 'lab', type: 'DS', key_tag: 60_485, algorithm: 13, digest_type: 2, digest: 'ab'.repeat(32) } as const;

const rows: readonly Row[] = [
  { what: 'accepts a zone without records', records: [], says: [] },
  {
    what: 'accepts each type at a valid name',
    records: [
      { type: 'A', address: '192.0.2.1' },
      { type: 'AAAA', address: '2001:db8::1' },
      { type: 'MX', target: 'mail.example.net' },
      { name: 'none', type: 'MX', preference: 0, target: '.' },
      { type: 'TXT', text: ['a', 'b'] },
      { type: 'CAA', tag: 'issue', value: 'ca.example.net' },
      { name: 'www', type: 'CNAME', target: '@' },
      { name: 'WWW2.example.com.', type: 'CNAME', target: 'app.example.com' },
      { name: '_sip._tcp', type: 'SRV', port: 5060, target: 'sip.example.net' },
      { name: 'app', type: 'TXT', text: 'beside the addresses' },
      { name: 'app', type: 'CAA', tag: 'issue', value: ';' },
      { name: 'app', type: 'MX', target: 'mail.example.net' },
      { name: 'below.app', type: 'A', address: '192.0.2.2' },
      cut,
      glue,
      ds,
      { ...ds, digest_type: 1, digest: 'AB'.repeat(20) },
      { ...ds, digest_type: 4, digest: ' 0a'.repeat(48) },
      { ...ds, digest_type: 5, digest: '00' },
    ],
    says: [],
  },
  // Names.
  ...['', '-b', 'a..b', 'a b', `${'x'.repeat(64)}`, `${'x.'.repeat(130)}x`].map((name) => ({
    what: `rejects the invalid name "${name.slice(0, 10)}"`,
    records: [{ name, type: 'TXT', text: 'x' } as const],
    says: ['error records.0.name: is not a valid DNS name in example.com'],
  })),
  {
    what: 'accepts a wildcard as the first label',
    records: [
      { name: '*', type: 'TXT', text: 'x' },
      { name: '*.app.example.com.', type: 'CNAME', target: 'app.example.com' },
    ],
    says: [],
  },
  {
    what: 'rejects a wildcard as another label, or as part of one',
    records: [
      { name: 'a.*', type: 'TXT', text: 'x' },
      { name: 'a*', type: 'TXT', text: 'x' },
    ],
    says: ['error records.0.name: is not a valid DNS name in example.com', 'error records.1.name: is not a valid DNS name in example.com'],
  },
  {
    what: 'rejects a delegated wildcard',
    records: [{ name: '*', type: 'NS', target: 'ns.example.net' }],
    says: ['error records.0.type: a wildcard cannot be delegated; add NS records for each name'],
  },
  {
    what: 'rejects a fully qualified name of another zone',
    records: [{ name: 'www.example.net.', type: 'TXT', text: 'x' }],
    says: ['error records.0.name: is outside of the zone'],
  },
  {
    what: 'rejects a fully qualified name without the final dot',
    records: [{ name: 'www.example.com', type: 'TXT', text: 'x' }],
    says: ['error records.0.name: is relative to the zone and expands to www.example.com.example.com; write www, or www.example.com. with'],
  },
  {
    what: 'rejects the name of the zone without the final dot',
    records: [{ name: 'example.com', type: 'TXT', text: 'x' }],
    says: ['error records.0.name: is relative to the zone and expands to example.com.example.com; write @'],
  },
  // Values.
  {
    what: 'rejects a target with one label',
    records: [{ name: 'www', type: 'CNAME', target: 'app' }],
    says: ['error records.0.target: targets must be fully qualified, but app has only one label; write app.example.com'],
  },
  { what: 'accepts a text of 255 bytes', records: [{ type: 'TXT', text: 'x'.repeat(255) }], says: [] },
  { what: 'accepts a text of 256 bytes, which is split', records: [{ type: 'TXT', text: 'x'.repeat(256) }], says: [] },
  {
    what: 'counts bytes of a text, not characters',
    records: [{ type: 'TXT', text: ['a', 'ü'.repeat(24_000)] }],
    says: ['error records.0.text: a text of more than 48000 bytes does not fit into a DNS message'],
  },
  ...[
    [1, 19, 20],
    [1, 32, 20],
    [2, 31, 32],
    [2, 20, 32],
    [4, 32, 48],
  ].map(([type = 0, bytes = 0, expected]) => ({
    what: `rejects a digest of type ${type} with ${bytes} bytes`,
    records: [cut, { ...ds, digest_type: type, digest: 'ab'.repeat(bytes) }],
    says: [
      `error records.1.digest: a digest of type ${type} has ${expected} bytes, and this one has ${bytes}; copy the complete digest and its digest_type`,
    ],
  })),
  // SVCB, HTTPS, TLSA and the generic form.
  {
    what: 'accepts service parameters beside a domain',
    records: [
      { name: 'app', type: 'HTTPS', params: { alpn: ['h3', 'h2'], 'no-default-alpn': true, mandatory: ['alpn'] } },
      { name: 'app', type: 'TYPE65', data: '\\# 10 0001000001000302 6832' },
      { name: 'www', type: 'HTTPS', params: { ipv4hint: ['192.0.2.1'] } },
      { type: 'HTTPS', priority: 0, target: 'app.example.com' },
      { name: '_443._tcp.app', type: 'TLSA', usage: 3, selector: 1, matching_type: 1, certificate: 'AB '.repeat(32) },
    ],
    says: [],
  },
  {
    what: 'rejects address hints for a domain, also in the generic form',
    records: [
      { name: 'app', type: 'HTTPS', params: { ipv4hint: ['192.0.2.1'], ipv6hint: ['2001:db8::1'] } },
      { name: 'www', type: 'SVCB', target: 'app.example.com', params: { ipv4hint: ['192.0.2.1'] } },
      { name: 'app', type: 'TYPE65', data: '\\# 11 0001 00 0004 0004 c0000201' },
      { name: 'www', type: 'TYPE64', data: '\\# 27 0001 03415050 076578616d706c65 03636f6d 00 0004 0004 c0000201' },
    ],
    says: [
      'error records.0.params.ipv4hint: app.example.com is a load-balanced name, and address hints would bypass its health checks',
      'error records.0.params.ipv6hint: app.example.com is a load-balanced name',
      'error records.1.params.ipv4hint: app.example.com is a load-balanced name',
      'error records.2.data: app.example.com is a load-balanced name',
      'error records.3.data: app.example.com is a load-balanced name',
    ],
  },
  {
    what: 'rejects parameters of an alias',
    records: [{ type: 'HTTPS', priority: 0, target: 'app.example.com', params: { alpn: ['h2'] } }],
    says: ['error records.0.params: a record with priority 0 is an alias, which has no parameters'],
  },
  {
    what: 'rejects service parameters that contradict each other',
    records: [{ name: 'www', type: 'HTTPS', params: { 'no-default-alpn': true, mandatory: ['port', 'no-default-alpn'] } }],
    says: [
      'error records.0.params.mandatory.0: there is no parameter port',
      'error records.0.params.no-default-alpn: without alpn no protocol remains',
    ],
  },
  ...['000100 0004', '000100 0004 0004 c00002', '000100 0003 0002 01bb 0001 0003 026832', '0001', '0001 40'].map((data) => ({
    what: `rejects a malformed value of TYPE65: ${data}`,
    records: [{ name: 'www', type: 'TYPE65', data: `\\# ${data.replaceAll(' ', '').length / 2} ${data}` } as const],
    says: ['error records.0.data: is not a valid SVCB or HTTPS value (RFC 9460 section 2.2)'],
  })),
  {
    what: 'rejects a generic form of a type with fields, and of types that are no records',
    records: (['TYPE1', 'TYPE6', 'TYPE255', 'TYPE70000'] as const).map((type) => ({ name: 'www', type, data: '\\# 4 c0000201' })),
    says: [
      'error records.0.type: A records have fields of their own; write type: A',
      'error records.1.type: is generated by the server, or not supported',
      'error records.2.type: is not a type of records',
      'error records.3.type: is not a type of records',
    ],
  },
  {
    what: 'rejects a truncated TLSA digest',
    records: [{ name: '_443._tcp', type: 'TLSA', usage: 3, selector: 1, matching_type: 1, certificate: 'ab'.repeat(31) }],
    says: ['error records.0.certificate: a digest of matching_type 1 has 32 bytes, and this one has 31'],
  },
  {
    what: 'rejects a truncated SSHFP fingerprint',
    records: [1, 2, 9].map((type) => ({ type: 'SSHFP', algorithm: 4, fingerprint_type: type, fingerprint: 'ab'.repeat(20) }) as const),
    says: ['error records.1.fingerprint: a fingerprint of type 2 has 32 bytes, and this one has 20'],
  },
  {
    what: 'rejects a NAPTR record that resolvers cannot parse',
    records: [
      { type: 'NAPTR', order: 1, flags: 'u', regexp: '!^(.*)\\!$!sip:\\1@example.com!i' },
      { type: 'NAPTR', order: 2, regexp: '!^.*$!sip:a@example.com' },
      { type: 'NAPTR', order: 3, service: 'ä'.repeat(128) },
    ],
    says: ['error records.1.regexp: is no substitution', 'error records.2.service: has more than 255 bytes'],
  },
  // Records that exclude each other.
  ...[
    { type: 'A', address: '192.0.2.1' } as const,
    { type: 'AAAA', address: '2001:db8::1' } as const,
    { type: 'CNAME', target: 'x.example.net' } as const,
  ].map((record) => ({
    what: `rejects ${record.type} at a domain`,
    records: [{ name: 'app', ...record }],
    says: [
      'error records.0.type: app.example.com is a load-balanced name, whose addresses are its servers; add a server with "opengslb add app.example.com ADDRESS"; for a new name, "opengslb add URL ADDRESS..." replaces such records without a gap; in a file, replace the record in the same edit <domains.0.name>',
    ],
  })),
  {
    what: 'rejects a CNAME at the apex',
    records: [{ type: 'CNAME', target: 'x.example.net' }],
    says: ['error records.0.type: the zone itself cannot be a CNAME'],
  },
  {
    what: 'rejects a CNAME beside other records',
    records: [
      { name: 'www', type: 'TXT', text: 'x' },
      { name: 'www', type: 'CNAME', target: 'x.example.net' },
    ],
    says: [
      'error records.1.type: www.example.com has a CNAME, which excludes all other records; keep the CNAME or the other records <dns.zones.0.records.0>',
    ],
  },
  {
    what: 'rejects two CNAMEs in different notations of one name',
    records: [
      { name: 'www', type: 'CNAME', target: 'x.example.net' },
      { name: 'WWW.example.com.', type: 'CNAME', target: 'y.example.net' },
    ],
    says: [
      'error records.0.type: www.example.com has a CNAME, which excludes all other records',
      'error records.1.type: www.example.com has a CNAME, which excludes all other records',
    ],
  },
  {
    what: 'rejects NS at the apex',
    records: [{ type: 'NS', target: 'ns.example.net' }],
    says: ['error records.0.type: NS records of the zone itself are not allowed'],
  },
  {
    what: 'warns about different TTLs in one record set',
    records: [
      { type: 'A', address: '192.0.2.1' },
      { type: 'A', address: '192.0.2.2', ttl: 5 },
      { type: 'TXT', text: 'x', ttl: 6 },
    ],
    says: [
      'warning records.1.ttl: the A records of example.com have different TTLs, and the lowest applies to all; use the same TTL <dns.zones.0.records.0.ttl>',
    ],
  },
  {
    what: 'warns about a target that is an alias',
    records: [
      { name: 'www', type: 'CNAME', target: 'app.example.com' },
      { name: 'here', type: 'CNAME', target: '@' },
      { type: 'MX', target: 'www.example.com' },
      { name: '_sip._tcp', type: 'SRV', port: 5060, target: 'here.example.com' },
      { name: 'lab', type: 'NS', target: 'www.example.com' },
      { name: 'also', type: 'CNAME', target: 'www.example.com' },
      { name: 'apex', type: 'MX', target: '@' },
    ],
    says: [
      'warning records.2.target: www.example.com is a CNAME, but the target of MX records must not be an alias; use the target of the CNAME',
      'warning records.3.target: here.example.com is a CNAME, but the target of SRV records must not be an alias',
      'warning records.4.target: www.example.com is a CNAME, but the target of NS records must not be an alias',
    ],
  },
  // Delegations.
  {
    what: 'rejects a record beside a delegation',
    records: [cut, glue, { name: 'lab', type: 'TXT', text: 'x' }],
    says: ['error records.2.name: lab.example.com is in the delegated zone lab.example.com, so this record would never be returned'],
  },
  {
    what: 'rejects a record below a delegation',
    records: [cut, glue, { name: 'x.lab', type: 'MX', target: 'mail.example.net' }],
    says: ['error records.2.name: x.lab.example.com is in the delegated zone lab.example.com, so this record would never be returned'],
  },
  {
    what: 'rejects a delegation below a delegation',
    records: [cut, glue, { name: 'x.lab', type: 'NS', target: 'ns.example.net' }],
    says: [
      'error records.2.name: x.lab.example.com is in the delegated zone lab.example.com, so this record would never be returned; move it to that zone <dns.zones.0.records.0>',
    ],
  },
  {
    what: 'rejects a DS record without a delegation',
    records: [cut, glue, { ...ds, name: 'xlab' }],
    says: [
      'error records.2.name: xlab.example.com has no NS record, so its DS record has no delegation; add the NS records of that zone, or remove the DS',
    ],
  },
  {
    what: 'rejects a DS record at the apex',
    records: [{ ...ds, name: '@' }],
    says: ['error records.0.name: the DS record of example.com belongs in its parent zone'],
  },
  {
    what: 'rejects a DS record below a delegation',
    records: [cut, glue, { ...ds, name: 'x.lab' }],
    says: ['error records.2.name: x.lab.example.com is in the delegated zone lab.example.com, so this record would never be returned'],
  },
  {
    what: 'warns about DS records with different TTLs',
    records: [cut, ds, { ...ds, key_tag: 1, ttl: 5 }],
    says: ['warning records.2.ttl: the DS records of lab.example.com have different TTLs'],
  },
  {
    what: 'accepts a name that only ends like the delegated one',
    records: [cut, glue, { name: 'xlab', type: 'TXT', text: 'x' }],
    says: [],
  },
  {
    what: 'rejects a delegation at a domain',
    records: [{ name: 'app', type: 'NS', target: 'ns.example.net' }],
    says: ['error name: app.example.com is at or below the NS record of app.example.com'],
  },
];

for (const { what, records, says } of rows) {
  test(what, () => {
    const zones = [{ name: 'example.com', nameservers: [{ name: 'ns.example.net' }], records: records ?? [] }];
    const all = problemsOf(zones).map((line) => line.replace(/^(\w+) 0\./, '$1 '));
    assert.equal(all.length, says.length, all.join('\n') || 'no problem');
    for (const [index, beginning] of says.entries())
      assert.ok(all[index]?.startsWith(beginning), `${all[index]}\nshould start with\n${beginning}`);
    // The server validates zones separately: a zone that is valid here must be valid there.
    if (says.length === 0) assert.deepEqual(zoneSet(parsed(zones, ['app.example.com']), '127.0.0.1:53').problems, []);
  });
}

test('accepts every domain without configured zones', () => assert.deepEqual(problemsOf([], ['a.example.com', 'b.example.net']), []));

test('rejects a domain outside the configured zones', () => {
  assert.deepEqual(problemsOf(['example.com'], ['app.example.com', 'app.example.net', 'notexample.com', 'example.com']), [
    'error name: app.example.net is not in any zone; add its zone to dns.zones or with "opengslb zones add", or use a name in example.com',
    'error name: notexample.com is not in any zone; add its zone to dns.zones or with "opengslb zones add", or use a name in example.com',
  ]);
});

test('assigns a domain to the closest zone, which the outer zone may delegate', () => {
  const inner = { name: 'sub.example.com', nameservers: [{ name: 'ns.example.net' }] };
  const outer = {
    name: 'example.com',
    nameservers: [{ name: 'ns.example.net' }],
    records: [{ name: 'sub', type: 'NS', target: 'ns.example.net' } as const],
  };
  assert.deepEqual(problemsOf([outer, inner], ['app.sub.example.com']), [
    'warning 0.records.0: sub.example.com is a zone of this node, which is delegated to its own nameservers: this record is not used; remove it',
  ]);
  assert.deepEqual(problemsOf([{ ...outer, records: [] }, inner], ['app.sub.example.com']), []);
});

test('rejects a DS record for a zone of this node, which is generated from its keys', () => {
  const inner = { name: 'sub.example.com', nameservers: [{ name: 'ns.example.net' }] };
  const outer = { name: 'example.com', nameservers: [{ name: 'ns.example.net' }], records: [{ ...ds, name: 'sub' }] };
  assert.deepEqual(problemsOf([outer, inner], []), [
    'error 0.records.0.name: sub.example.com is a zone of this node, whose DS record is generated from its keys; remove the DS record',
  ]);
});

test('rejects records of the outer zone below another zone of this node', () => {
  const outer = { name: 'example.com', records: [{ name: 'x.sub', type: 'TXT', text: 'x' } as const] };
  const [problem, ...others] = problemsOf([outer, 'sub.example.com'], []);
  assert.match(problem ?? '', /^error 0\.records\.0\.name: x\.sub\.example\.com is in the delegated zone sub\.example\.com/);
  assert.deepEqual(others, []);
});

const nameservers: readonly (readonly [what: string, zone: Exclude<Zones[number], string>, says: readonly string[]])[] = [
  ['outside the zone requires no address', { name: 'example.com', nameservers: [{ name: 'ns.example.net' }] }, []],
  [
    'inside the zone requires an address',
    { name: 'example.com', nameservers: [{ name: 'ns1.example.com' }] },
    ['ns1.example.com is inside the zone and requires a glue address'],
  ],
  [
    'inside the zone is accepted with an address',
    { name: 'example.com', nameservers: [{ name: 'ns1.example.com', address: '192.0.2.53' }] },
    [],
  ],
  [
    'inside the zone is accepted with an address record',
    { name: 'example.com', nameservers: [{ name: 'ns1.example.com' }], records: [{ name: 'ns1', type: 'AAAA', address: '2001:db8::53' }] },
    [],
  ],
  [
    'must not be a CNAME',
    {
      name: 'example.com',
      nameservers: [{ name: 'ns.example.com', address: '192.0.2.53' }],
      records: [{ name: 'ns', type: 'CNAME', target: 'x.example.net' }],
    },
    ['ns.example.com is a CNAME, which a nameserver cannot be'],
  ],
  [
    'must not be a name',
    { name: 'example.com', nameservers: [{ name: 'app.example.com', address: '192.0.2.53' }] },
    ['app.example.com is a load-balanced name, and a nameserver requires a fixed address'],
  ],
  [
    'must not be below a delegation',
    { name: 'example.com', nameservers: [{ name: 'ns.lab.example.com', address: '192.0.2.53' }], records: [cut] },
    ['ns.lab.example.com is at or below the NS record of lab.example.com'],
  ],
];

for (const [what, zone, says] of nameservers) {
  test(`a nameserver ${what}`, () => {
    const all = problemsOf([zone]);
    assert.equal(all.length, says.length, all.join('\n') || 'no problem');
    for (const [index, words] of says.entries()) assert.ok(all[index]?.startsWith(`error 0.nameservers.0.name: ${words}`), all[index]);
  });
}
