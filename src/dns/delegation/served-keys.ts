/**
 * Reads the DNSKEY records in the response of a nameserver, and verifies their signatures (RFC 4035 section 5.3). A DS record is of use only
 * if its key signs these records. During a move each side also publishes keys with which it does not sign.
 */

import { createPublicKey, verify, type webcrypto } from 'node:crypto';
import type { Answer, RrsigData } from 'dns-packet';
import { apexOf } from '../dnssec/keys/key-records.ts';
import { rrsigHead, signedRecords } from '../dnssec/rrsig.ts';
import { dnskeyRdata, keyTagOf } from '../dnssec/signing-key.ts';
import { types } from '../protocol/codes.ts';
import type { QueryResult } from '../resolution/query-server.ts';
import { delegationLimits } from './limits.ts';

export interface ServedKey {
  readonly flags: number;
  readonly algorithm: number;
  readonly keyTag: number;
  /** Base64. */
  readonly publicKey: string;
  /** Whether the DNSKEY records have a valid signature of this key. */
  readonly signsKeys: boolean;
}

/** The CDS or the CDNSKEY records of one nameserver. */
export interface DsRequest {
  readonly type: 'CDS' | 'CDNSKEY';
  /** The key tags. An empty list requests the removal of all DS records, and null means that the query failed. */
  readonly tags: number[] | null;
}

/** The algorithm 0 requests the removal (RFC 8078 section 4). */
export function dsRequestsIn(response: QueryResult, type: DsRequest['type']): readonly DsRequest[] {
  if ('failure' in response || response.rcode !== 'NOERROR') return [{ type, tags: null }];
  const rdatas = response.answers.flatMap((record) => (record.type === type && record.data.length >= 4 ? [record.data] : []));
  const ofKeys = rdatas.filter((rdata) => rdata[type === 'CDS' ? 2 : 3] !== 0);
  const tags = new Set(ofKeys.map((rdata) => (type === 'CDS' ? rdata.readUInt16BE(0) : keyTagOf(rdata))));
  return rdatas.length === 0 ? [] : [{ type, tags: [...tags].slice(0, delegationLimits.keysMax) }];
}

const text = (bytes: Buffer): string => bytes.toString('base64url');

/** The length of the exponent, the exponent, and the modulus (RFC 3110 section 2). */
function rsaKey(key: Buffer): webcrypto.JsonWebKey {
  const [start, length] = key[0] === 0 ? [3, key.readUInt16BE(1)] : [1, key.readUInt8(0)];
  return { kty: 'RSA', e: text(key.subarray(start, start + length)), n: text(key.subarray(start + length)) };
}

function curveKey(crv: string, key: Buffer): webcrypto.JsonWebKey {
  return { kty: 'EC', crv, x: text(key.subarray(0, key.length / 2)), y: text(key.subarray(key.length / 2)) };
}

/** RFC 5702, RFC 6605 and RFC 8080. Some systems reject SHA-1, so its algorithms are left out. */
const algorithms: Readonly<Record<number, { readonly hash: string | null; readonly read: (key: Buffer) => webcrypto.JsonWebKey }>> = {
  8: { hash: 'sha256', read: rsaKey },
  10: { hash: 'sha512', read: rsaKey },
  13: { hash: 'sha256', read: (key) => curveKey('P-256', key) },
  14: { hash: 'sha384', read: (key) => curveKey('P-384', key) },
  15: { hash: null, read: (key) => ({ kty: 'OKP', crv: 'Ed25519', x: text(key) }) },
  16: { hash: null, read: (key) => ({ kty: 'OKP', crv: 'Ed448', x: text(key) }) },
};

export function servedKeysIn(answers: readonly Answer[], zone: string, now: number): readonly ServedKey[] {
  const own = answers.filter(({ name }) => name.toLowerCase() === zone);
  const keys = own
    .flatMap((record) => (record.type === 'DNSKEY' ? [record.data] : []))
    .map((key) => ({ ...key, rdata: dnskeyRdata(key.algorithm, key.key, key.flags) }))
    .sort((a, b) => Buffer.compare(a.rdata, b.rdata));
  const rdatas = keys.map(({ rdata }) => rdata);
  const signatures = own
    .flatMap((record) => (record.type === 'RRSIG' && record.data.typeCovered === 'DNSKEY' ? [record.data] : []))
    .filter(({ inception, expiration }) => inception * 1_000 <= now && now <= expiration * 1_000)
    .slice(0, delegationLimits.signaturesMax);
  return keys.slice(0, delegationLimits.keysMax).map(({ flags, algorithm, key, rdata }) => {
    const keyTag = keyTagOf(rdata);
    const signsKeys = signatures.some(
      (each) => each.keyTag === keyTag && each.algorithm === algorithm && isValid(each, key, signedData(each, zone, rdatas)),
    );
    return { flags, algorithm, keyTag, publicKey: key.toString('base64'), signsKeys };
  });
}

/** A signature of another algorithm counts as valid. */
function isValid({ algorithm, signature }: RrsigData, key: Buffer, data: Buffer): boolean {
  const known = algorithms[algorithm];
  if (known === undefined) return true;
  try {
    return verify(
      known.hash,
      data,
      { key: createPublicKey({ key: known.read(key), format: 'jwk' }), dsaEncoding: 'ieee-p1363' },
      signature,
    );
  } catch {
    return false;
  }
}

/** RFC 4034 section 3.1.8.1. */
function signedData(signature: RrsigData, zone: string, rdatas: readonly Uint8Array[]): Buffer {
  const rrset = { owner: apexOf(zone), type: types.DNSKEY, ttlSeconds: signature.originalTTL, rdata: rdatas };
  return Buffer.concat([rrsigHead(rrset, { ...signature, zone: rrset.owner }, signature), signedRecords(rrset)]);
}
