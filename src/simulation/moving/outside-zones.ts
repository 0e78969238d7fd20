/**
 * What the parent of a moving zone and its other provider serve. Both have only the records that concern the move: the delegation and the
 * DS records, and the nameservers and keys of the apex.
 */
import { type KeyObject, sign } from 'node:crypto';
import type { Answer, DnskeyData, Question, RrsigData } from 'dns-packet';
import { signedBytes } from '../judge/dnssec/validator.ts';
import { tagOfKey } from '../judge/responses.ts';
import type { Sections } from './nameservers.ts';

/** Each record is a line such as `example.com NS ns.example.net`. The TTLs are in seconds. */
export interface OutsideZone {
  readonly records: readonly string[];
  readonly nsTtl: number;
  /** Of the DS records at the parent, and of the DNSKEY records at the provider. */
  readonly keyTtl: number;
}

export interface ProviderKey extends DnskeyData {
  readonly privateKey: KeyObject;
}

export interface ProviderZone extends OutsideZone {
  /** The first signs the keys, and the last all other records. None: the zone is unsigned. */
  readonly signers: readonly ProviderKey[];
}

const algorithm = 13;
const daySeconds = 86_400;

/** Converts a line of a zone file, as the commands print it. */
export function recordLine(printed: string): string {
  const [name = '', ...fields] = printed.split(' ');
  return [name, ...fields.slice(fields.indexOf('IN') + 1)].map((field) => field.replace(/\.$/, '')).join(' ');
}

/** The name and the fields of each record of the type. */
export function outsideRecordsOf({ records }: OutsideZone, wanted: string): readonly (readonly [string, string, ...string[]])[] {
  return records
    .map((line) => line.split(' '))
    .flatMap(([name = '', type, first = '', ...rest]) => (type === wanted ? [[name, first, ...rest]] : []));
}

export function providerKey(privateKey: KeyObject, flags: number): ProviderKey {
  const { x = '', y = '' } = privateKey.export({ format: 'jwk' });
  return { flags, algorithm, key: Buffer.concat([x, y].map((part) => Buffer.from(part, 'base64url'))), privateKey };
}

export function publishedKeysOf(zone: ProviderZone): readonly DnskeyData[] {
  const added = outsideRecordsOf(zone, 'DNSKEY').map(([, flags, , number, key = '']) => ({
    flags: Number(flags),
    algorithm: Number(number),
    key: Buffer.from(key, 'base64'),
  }));
  return [...zone.signers, ...added];
}

const nsRecordsOf = (zone: OutsideZone): Answer[] =>
  outsideRecordsOf(zone, 'NS').map(([name, data]) => ({ type: 'NS', name, ttl: zone.nsTtl, data }));

function unsignedRrsig(typeCovered: string, name: string, ttl: number, now: number): RrsigData {
  const seconds = Math.floor(now / 1_000);
  const validity = { inception: seconds - daySeconds, expiration: seconds + 14 * daySeconds };
  const labels = name.split('.').length;
  return { typeCovered, algorithm, labels, originalTTL: ttl, ...validity, keyTag: 0, signersName: name, signature: Buffer.alloc(64) };
}

/** The signature only shows that the parent is signed. No node has the key of the parent, so none can verify it. */
export function parentResponse(zone: OutsideZone, { name, type }: Question, now: number): Sections | undefined {
  if (!outsideRecordsOf(zone, 'NS').some(([owner]) => owner === name)) return undefined;
  if (type !== 'DS') {
    const glue = outsideRecordsOf(zone, 'A').map(([host, data]): Answer => ({ type: 'A', name: host, ttl: zone.nsTtl, data }));
    return { isReferral: true, authorities: nsRecordsOf(zone), additionals: glue };
  }
  const records = outsideRecordsOf(zone, 'DS').map(([, tag, number, digestType, digest = '']): Answer => {
    const data = { keyTag: Number(tag), algorithm: Number(number), digestType: Number(digestType), digest: Buffer.from(digest, 'hex') };
    return { type: 'DS', name, ttl: zone.keyTtl, data };
  });
  const signature: Answer = { type: 'RRSIG', name, data: unsignedRrsig(records.length > 0 ? 'DS' : 'NSEC', name, zone.keyTtl, now) };
  return records.length > 0 ? { answers: [...records, signature] } : { authorities: [signature] };
}

/** `zone`: undefined while the provider does not have it. */
export function providerResponse(zone: ProviderZone | undefined, { name, type }: Question, now: number): Sections | undefined {
  if (zone === undefined) return undefined;
  if (type === 'NS') return { answers: nsRecordsOf(zone) };
  const [signer] = zone.signers;
  const ttl = zone.keyTtl;
  if (type !== 'DNSKEY' || signer === undefined)
    return { authorities: [{ type: 'SOA', name, ttl, data: { mname: name, rname: name, minimum: ttl } }] };
  const keys = publishedKeysOf(zone).map((data): Answer => ({ type: 'DNSKEY', name, ttl, data }));
  const fields = { ...unsignedRrsig('DNSKEY', name, ttl, now), keyTag: Number(tagOfKey(signer)) };
  const signature = sign('sha256', signedBytes(fields, keys), { key: signer.privateKey, dsaEncoding: 'ieee-p1363' });
  return { answers: [...keys, { type: 'RRSIG', name, ttl, data: { ...fields, signature } }] };
}
