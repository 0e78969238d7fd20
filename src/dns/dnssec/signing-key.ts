/**
 * Signing keys (ECDSA P-256 and P-384, RFC 6605) and the records made from them: DNSKEY, DS, CDS and CDNSKEY. Reads and
 * writes no files.
 */
import { createHash, type KeyObject, sign } from 'node:crypto';
import { types } from '../protocol/codes.ts';
import type { Name } from '../protocol/names.ts';
import type { RRset } from '../protocol/reply.ts';
import type { SigningAlgorithm, SigningKey, ZoneSigning } from './zone-signing.ts';

interface Curve {
  readonly algorithm: SigningAlgorithm;
  readonly hash: 'sha256' | 'sha384';
}

const curves: Readonly<Record<string, Curve>> = {
  'P-256': { algorithm: 13, hash: 'sha256' },
  'P-384': { algorithm: 14, hash: 'sha384' },
};

/** A signature consists of two numbers, r and s. */
export const signatureBytes: Readonly<Record<SigningAlgorithm, number>> = { 13: 64, 14: 96 };

export function signingKey(privateKey: KeyObject): SigningKey {
  const { algorithm, hash, publicKey } = readPrivateKey(privateKey);
  const dnskey = dnskeyRdata(algorithm, publicKey);
  return { keyTag: keyTagOf(dnskey), algorithm, dnskey, privateKey, sign: (data) => signData(privateKey, hash, data) };
}

/** The hash is determined by the algorithm. */
export function hashAlgorithmOf(algorithm: SigningAlgorithm): Curve['hash'] {
  return algorithm === 13 ? 'sha256' : 'sha384';
}

export function signData(privateKey: KeyObject, hash: Curve['hash'], data: Uint8Array): Uint8Array {
  return sign(hash, data, { key: privateKey, dsaEncoding: 'ieee-p1363' });
}

function readPrivateKey(key: KeyObject): Curve & { readonly publicKey: Uint8Array } {
  const { crv, x, y } = key.type === 'private' && key.asymmetricKeyType === 'ec' ? key.export({ format: 'jwk' }) : {};
  const curve = curves[crv ?? ''];
  if (curve === undefined || x === undefined || y === undefined) {
    throw new TypeError(
      `zone keys must be private keys on the curve P-256 or P-384, not ${key.type} ${crv ?? key.asymmetricKeyType ?? 'bytes'}; ` +
        'create one with "openssl ecparam -name prime256v1 -genkey -noout"',
    );
  }
  return { ...curve, publicKey: Buffer.concat([Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')]) };
}

/*
 * DNSKEY rdata and key tag (RFC 4034 section 2 and appendix B), DS with SHA-256 (RFC 4509), CDS and CDNSKEY (RFC 7344)
 * including removal (RFC 8078 section 4).
 */

/** Zone key and secure entry point: one combined key does both. */
export const combinedKeyFlags = 257;
const protocolDnssec = 3;
const digestSha256 = 2;

export function dnskeyRdata(algorithm: number, publicKey: Uint8Array, flags: number = combinedKeyFlags): Uint8Array {
  const fixed = Buffer.alloc(4);
  fixed.writeUInt16BE(flags, 0);
  fixed.writeUInt8(protocolDnssec, 2);
  fixed.writeUInt8(algorithm, 3);
  return Buffer.concat([fixed, publicKey]);
}

/** A checksum of the rdata that identifies the key in signatures. Two keys can have the same tag. */
export function keyTagOf(dnskey: Uint8Array): number {
  let sum = 0;
  for (const [index, byte] of dnskey.entries()) sum += index % 2 === 0 ? byte << 8 : byte;
  return (sum + (sum >>> 16)) & 0xffff;
}

/** Rdata of the DS and CDS records for a key of `zone`. */
export function dsRdata(zone: Name, key: Pick<SigningKey, 'dnskey' | 'keyTag'> & { readonly algorithm: number }): Uint8Array {
  const digest = createHash('sha256').update(zone, 'latin1').update(key.dnskey).digest();
  const fixed = Buffer.alloc(4);
  fixed.writeUInt16BE(key.keyTag, 0);
  fixed.writeUInt8(key.algorithm, 2);
  fixed.writeUInt8(digestSha256, 3);
  return Buffer.concat([fixed, digest]);
}

/** Rdata of the DS records for those of the DNSKEY records that are secure entry points. */
export function entryPointDs(zone: Name, dnskeys: readonly Uint8Array[]): readonly Uint8Array[] {
  return dnskeys
    .filter((dnskey) => Buffer.from(dnskey).readUInt16BE(0) === combinedKeyFlags)
    .map((dnskey) => dsRdata(zone, { dnskey, keyTag: keyTagOf(dnskey), algorithm: dnskey[3] as number }));
}

/** The DNSKEY RRset of a zone with these keys. A rotation waits for its TTL. */
export function dnskeyRRset(zone: Name, keys: readonly Pick<SigningKey, 'dnskey'>[], ttlSeconds: number): RRset {
  return { owner: zone, type: types.DNSKEY, ttlSeconds, rdata: keys.map((key) => key.dnskey) };
}

/** CDS and CDNSKEY that request exactly the DS records of these keys from the parent. */
export function parentRequest(
  zone: Name,
  keys: readonly Pick<SigningKey, 'dnskey' | 'keyTag' | 'algorithm'>[],
  ttlSeconds: number,
): { readonly cds: RRset; readonly cdnskey: RRset } {
  const rrset = { owner: zone, ttlSeconds };
  return {
    cds: { ...rrset, type: types.CDS, rdata: keys.map((key) => dsRdata(zone, key)) },
    cdnskey: { ...rrset, type: types.CDNSKEY, rdata: keys.map((key) => key.dnskey) },
  };
}

/**
 * The DS records that this server, as parent, publishes for a nested zone: those that its CDS requests, or that of the key that signs its
 * data. Their TTL is that of the child's keys.
 */
export function dsRRset(child: Name, signing: ZoneSigning): RRset {
  const requested = signing.cds?.rdata ?? [dsRdata(child, signing.dataKey)];
  return { owner: child, type: types.DS, ttlSeconds: signing.dnskey.ttlSeconds, rdata: requested };
}
