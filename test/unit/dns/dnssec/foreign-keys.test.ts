/** The keys of another signer, in the reference responder and in the answer table, which each query compares. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { it } from 'node:test';
import { decode } from 'dns-packet';
import { configurationProblems } from '../../../../src/commands/settings/validate.ts';
import { createAnswerTable } from '../../../../src/dns/compiled/answer-table.ts';
import { parentRequest } from '../../../../src/dns/dnssec/signing-key.ts';
import { types } from '../../../../src/dns/protocol/codes.ts';
import { zoneSet } from '../../../../src/dns/zones/zones.ts';
import { validated } from '../../../../src/simulation/judge/dnssec/validator.ts';
import { anchorsOf, named, signedZones } from '../../../support/dnssec-keys.ts';
import { configurationOf } from '../../../support/given.ts';
import { pairOver } from '../../../support/table-beside-reference.ts';
import { query } from '../authority/demo.ts';

const [parent, zone] = ['example.com', 'shop.example.com'];
const keyOf = (flags: number, bytes: Uint8Array, algorithm = 13) => ({
  type: 'DNSKEY',
  flags,
  algorithm,
  public_key: Buffer.from(bytes).toString('base64'),
});
const [ksk, zsk] = [keyOf(257, Buffer.alloc(64, 1)), keyOf(256, Buffer.alloc(64, 2))];
const rsaKeys = (bytes: number) => [keyOf(257, Buffer.alloc(bytes, 1), 8), keyOf(256, Buffer.alloc(bytes, 2), 8)];
const fileWith = (records: readonly object[]) =>
  configurationOf({
    dns: {
      listen_address: '192.0.2.53:53',
      zones: [
        { name: parent, records: [{ name: 'link', type: 'CNAME', target: zone }] },
        { name: zone, records },
      ],
    },
  } as never);

/** The zone requests its DS record, as in a rotation. */
function served() {
  const signed = signedZones([parent, zone]);
  const signing = signed.signings.get(zone) ?? assert.fail();
  signed.signings.set(zone, { ...signing, ...parentRequest(named(zone), [signing.dataKey], 3_600) });
  const zonesWith = (records: readonly object[]) => zoneSet(fileWith(records), '192.0.2.53:53');
  const pair = pairOver(createAnswerTable(zonesWith([]), signed, () => 1));
  const packetOf = (type: string, name = zone) =>
    pair.ask(query(name, { type: types[type], edns: { flags: 0x8000, size: 4_096 } })) as Buffer;
  return {
    own: signing.dataKey.dnskey.subarray(4),
    packetOf,
    set: (...records: readonly object[]) => pair.writer.replaceZones(zonesWith(records), Date.now()),
    recordsOf(type: string, name = zone) {
      validated(packetOf(type, name), anchorsOf(signed), Date.now());
      return Object(decode(packetOf(type, name))).answers.filter((record) => record.type === type);
    },
  };
}

it('signs the keys of another signer together with its own, with one TTL and without duplicates', () => {
  const { own, set, recordsOf } = served();
  const keys = (name?: string) => recordsOf('DNSKEY', name).map(({ ttl, data }) => [ttl, data.flags, data.key.toString('base64')]);
  const ownKey = keyOf(257, own);
  set(ownKey, { ...ksk, ttl: 5 }, zsk);
  const expected = [ownKey, ksk, zsk].map(({ flags, public_key: key }) => [3_600, flags, key]);
  assert.deepEqual([keys(), keys(`link.${parent}`)], [expected, expected]);
  set();
  assert.deepEqual(keys(), expected.slice(0, 1));
});

it('withholds CDS and CDNSKEY beside another signer, also in its NSEC record', () => {
  const { set, recordsOf } = served();
  const shown = () => [
    recordsOf('CDS').length,
    recordsOf('CDNSKEY').length,
    recordsOf('NSEC')[0].data.rrtypes.filter((type) => /DS|KEY/.test(type)),
  ];
  set(zsk);
  assert.deepEqual(shown(), [0, 0, ['DNSKEY']]);
  set();
  assert.deepEqual(shown(), [1, 1, ['DNSKEY', 'CDS', 'CDNSKEY']]);
});

it('publishes the DS record of the other signer in a parent zone of its own', () => {
  const { own, set, recordsOf } = served();
  const digestOf = (key: Uint8Array) =>
    createHash('sha256')
      .update(named(zone), 'latin1')
      .update(Uint8Array.of(1, 1, 3, 13))
      .update(key)
      .digest('hex');
  const digests = () => recordsOf('DS').map(({ data }) => data.digest.toString('hex'));
  set(ksk, zsk);
  assert.deepEqual(digests(), [own, Buffer.alloc(64, 1)].map(digestOf));
  set();
  assert.deepEqual(digests(), [digestOf(own)]);
});

const problemsOf = (configuration) =>
  configurationProblems(configuration).map(({ severity, path, message }) => `${severity} ${path.at(-1)}: ${message}`);

it('warns exactly when the keys no longer fit into a UDP response', () => {
  const { set, packetOf } = served();
  const results = [481, 482].map((bytes) => {
    set(...rsaKeys(bytes));
    const isWarned = problemsOf(fileWith(rsaKeys(bytes))).some((problem) => problem.includes('resolvers need TCP'));
    return [isWarned, Object(decode(packetOf('DNSKEY'))).flag_tc];
  });
  assert.deepEqual(results, [
    [false, false],
    [true, true],
  ]);
});

for (const [what, records, expected] of [
  ['accepts keys in the form of dig', [{ ...ksk, public_key: ksk.public_key.replace(/.{56}/, '$& ') }, zsk], /^$/],
  ['rejects a key below the apex', [{ ...ksk, name: 'www' }], /^error name: .* belongs at the apex/],
  [
    'rejects a part of a key',
    [{ ...ksk, public_key: ksk.public_key.slice(0, 56) }],
    /^error public_key: .* has 64 bytes, and this one has 42$/,
  ],
  ['rejects an unknown algorithm', [{ ...ksk, algorithm: 3 }], /^error algorithm: resolvers do not validate/],
  ['rejects nine keys', Array.from({ length: 9 }, (_, index) => keyOf(256, Buffer.alloc(64, index))), /^error 8: .* at most 8 keys/],
  ['rejects the generic form', [{ type: 'TYPE48', data: '\\# 1 00' }], /^error type: DNSKEY records have fields/],
  ['warns of a TTL', [{ ...ksk, ttl: 5 }], /^warning ttl: has no effect/],
  ['warns once of another algorithm', rsaKeys(260), /^warning algorithm: .* algorithm 8, and this one 13: .*harden-algo-downgrade.*$/],
  ['warns of SHA-1', [keyOf(256, Buffer.alloc(260, 1), 7)], /^warning algorithm: .* disabled SHA-1 fail/],
] as const) {
  it(what, () => assert.match(problemsOf(fileWith(records)).join('\n'), expected));
}

it('rejects the key of another signer in an unsigned zone', () => {
  const file = fileWith([ksk]);
  const unsigned = { ...file, overwatch: { ...file.overwatch, dnssec: { ...file.overwatch.dnssec, enabled: false } } };
  assert.match(problemsOf(unsigned).join('\n'), /^error type: .* requires a signed zone/);
});
