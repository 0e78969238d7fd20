/** Public records of zone keys: the DS for the parent, and the key records of a zone in each stage of a rotation. */
import { createHash } from 'node:crypto';
import { signingPlanOf, type ZoneKey } from '../../../projections/keys/key-rotation.ts';
import { type Name, nameOf, rootName } from '../../protocol/names.ts';
import { dnskeyRdata, dnskeyRRset, parentRequest } from '../signing-key.ts';
import type { SigningKey, ZoneSigning } from '../zone-signing.ts';
import type { DsRecord } from './ds-query.ts';

/** Digests that parents use (RFC 8624 section 3.3). SHA-1 is insecure: it is only recognized, and continues no rotation. */
const digests = { 1: 'sha1', 2: 'sha256', 4: 'sha384' } as const;
export type DigestType = keyof typeof digests;

export const isKnownDigest = (type: number): type is DigestType => type in digests;

interface PublicKey extends Pick<ZoneKey, 'zone' | 'keyTag' | 'publicKey'> {
  readonly algorithm: number;
  /** Default: those of the keys of this program. */
  readonly flags?: number;
}

/** The apex of a configured zone, whose name is always valid. */
export function apexOf(zone: string): Name {
  return nameOf(zone) ?? rootName;
}

export function dsRecordOf({ zone, keyTag, algorithm, publicKey, flags }: PublicKey, digestType: DigestType): DsRecord {
  const dnskey = dnskeyRdata(algorithm, Buffer.from(publicKey, 'base64'), flags);
  const digest = createHash(digests[digestType]).update(apexOf(zone), 'latin1').update(dnskey).digest('hex');
  return { keyTag, algorithm, digestType: Number(digestType), digest };
}

/** All DS records that a parent may publish for a key. */
export function dsRecordsOf(key: PublicKey): readonly DsRecord[] {
  return [dsRecordOf(key, 2), dsRecordOf(key, 4)];
}

/** TTL in the suggested DS record; parents use their own. */
export const dsTtlSeconds = 3_600;

/** `example.com. 3600 IN DS 12345 13 2 HEX`, as registrars take it. */
export function dsText(key: PublicKey): string {
  return `${key.zone}. ${dsTtlSeconds} IN DS ${dsData(dsRecordOf(key, 2))}`;
}

export function dsData({ keyTag, algorithm, digestType, digest }: DsRecord): string {
  return `${keyTag} ${algorithm} ${digestType} ${digest.toUpperCase()}`;
}

/*
 * The key records of a zone: shown keys, their signers, the key that signs all other data, and the request to the parent.
 * The table of stages is in projections/keys/key-rotation.ts.
 */

/** `ttlSeconds`: of the records about keys. Undefined: the zone has no key yet. */
export function zoneSigningOf(
  apex: Name,
  keys: readonly ZoneKey[],
  ttlSeconds: number,
  signingKeyOf: (key: ZoneKey) => SigningKey,
): ZoneSigning | undefined {
  const plan = signingPlanOf(keys);
  if (plan === undefined) return undefined;
  const shown = plan.shown.map(signingKeyOf);
  return {
    dnskey: dnskeyRRset(apex, shown, ttlSeconds),
    ...(plan.announced !== undefined && parentRequest(apex, [signingKeyOf(plan.announced)], ttlSeconds)),
    dataKey: signingKeyOf(plan.signsData),
    dnskeySigners: shown,
  };
}
