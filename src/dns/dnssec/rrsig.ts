/**
 * RRSIG records and the data that a signature covers (RFC 4034 section 3). Times are arguments; the clock is never
 * read.
 */

import { isWildcard, type Name, writeName } from '../protocol/names.ts';
import { encodeRecords } from '../protocol/records.ts';
import type { RRset } from '../protocol/reply.ts';
import { canonicalRdata } from './nsec.ts';

/** Seconds since 1970, as 32-bit serial numbers that wrap around in 2106 (RFC 4034 section 3.1.5). */
export interface Validity {
  readonly inception: number;
  readonly expiration: number;
}

/** The signer fields of a signature. */
export type Signer = { readonly keyTag: number; readonly algorithm: number; readonly zone: Name };

const fixedBytes = 18;
/** Positions of the two times in the rdata. */
const expirationAt = 8;
const inceptionAt = 12;

/** Rdata of the RRSIG before the signature: type covered, algorithm, labels, TTL, times, key tag, signer. Then `rest`. */
export function rrsigHead(rrset: RRset, signer: Signer, validity: Validity, rest: ArrayLike<number> = []): Buffer {
  const head = Buffer.allocUnsafe(fixedBytes + signer.zone.length + rest.length);
  head.writeUInt16BE(rrset.type, 0);
  head.writeUInt8(signer.algorithm, 2);
  head.writeUInt8(labelsOf(signedOwnerOf(rrset)), 3);
  head.writeUInt32BE(zoneTtlOf(rrset), 4);
  head.writeUInt32BE(validity.expiration >>> 0, expirationAt);
  head.writeUInt32BE(validity.inception >>> 0, inceptionAt);
  head.writeUInt16BE(signer.keyTag, 16);
  head.set(rest, writeName(head, fixedBytes, signer.zone));
  return head;
}

/** The TTL in the zone, which is signed. Denials send the SOA with a shorter one. */
function zoneTtlOf(rrset: RRset): number {
  return rrset.zoneTtlSeconds ?? rrset.ttlSeconds;
}

function signedOwnerOf(rrset: RRset): Name {
  return rrset.wildcard ?? rrset.owner;
}

/** Labels without the root and without the `*` of a wildcard (RFC 4034 section 3.1.3). */
function labelsOf(owner: Name): number {
  let labels = 0;
  for (let at = 0; at < owner.length - 1; at += 1 + owner.charCodeAt(at)) labels += 1;
  return isWildcard(owner) ? labels - 1 : labels;
}

/** The records as signed: uncompressed, in canonical order (RFC 4034 section 3.1.8.1). */
export function signedRecords(rrset: RRset): Buffer {
  return encodeRecords(signedOwnerOf(rrset), { type: rrset.type, ttlSeconds: zoneTtlOf(rrset), rdata: canonicalRdata(rrset.rdata) });
}
