/** Records that have blocks of their own, because many responses contain them: the SOA of a zone, and its NSEC records. */

import type { AnswerSource } from '../authority/records-at.ts';
import { types } from '../protocol/codes.ts';
import type { Name } from '../protocol/names.ts';
import { encodeRecords } from '../protocol/records.ts';
import type { RRset } from '../protocol/reply.ts';
import { soaOf, type Zone } from '../zones/zone.ts';

export interface DenialRecords {
  readonly key: Uint8Array;
  readonly records: number;
  readonly body: Uint8Array;
  readonly patches: readonly number[];
}

/** Type, class, TTL, length and rdata. */
const behindOwner = (type: number, ttlSeconds: number, rdata: Uint8Array): Buffer =>
  encodeRecords('', { type, ttlSeconds, rdata: [rdata] });

export interface SoaRecords {
  readonly ttls: { readonly answer: number; readonly denial: number };
  /** The SOA, and each signature over it. */
  readonly behindOwner: readonly Uint8Array[];
}

export function soaRecords(zone: Zone, source: AnswerSource): SoaRecords {
  const soa = soaOf(zone, source.serialOf(zone), 'answer');
  const signatures = source.dnssec?.signaturesOver(zone, soa) ?? [];
  return {
    ttls: { answer: soa.ttlSeconds, denial: soaOf(zone, 0, 'denial').ttlSeconds },
    behindOwner: [
      ...soa.rdata.map((rdata) => behindOwner(types.SOA, soa.ttlSeconds, rdata)),
      ...signatures.map((rdata) => behindOwner(types.RRSIG, soa.ttlSeconds, rdata)),
    ],
  };
}

/** An NSEC record and its signatures, with owners that end in a pointer to the zone. */
export function denialRecords(zone: Zone, nsec: RRset, signatures: readonly Uint8Array[]): DenialRecords {
  const labels = Buffer.from(nsec.owner.slice(0, nsec.owner.length - zone.apex.length), 'latin1');
  const records = [
    ...nsec.rdata.map((rdata) => behindOwner(types.NSEC, nsec.ttlSeconds, rdata)),
    ...signatures.map((rdata) => behindOwner(types.RRSIG, nsec.ttlSeconds, rdata)),
  ];
  const patches: number[] = [];
  let bytes = 0;
  for (const record of records) {
    patches.push(bytes + labels.length);
    bytes += labels.length + 2 + record.length;
  }
  const body = Buffer.concat(records.flatMap((record) => [labels, Buffer.alloc(2), record]));
  return { key: canonicalKey(nsec.owner as Name, zone.apex), records: records.length, body, patches };
}

/*
 * The sort key of a name in its zone (RFC 4034 section 6.1), as bytes: labels below the apex, top down, separated by zero.
 * Bytes 0 and 1 within a label are escaped as two, so that the separator sorts first.
 */

export function canonicalKey(name: Name, apex: Name): Uint8Array {
  const end = name.length - apex.length;
  const starts: number[] = [];
  for (let at = 0; at < end; at += 1 + name.charCodeAt(at)) starts.push(at);
  const key = new Uint8Array(2 * end);
  let written = 0;
  for (let label = starts.length - 1; label >= 0; label -= 1) {
    if (written > 0) key[written++] = 0;
    const start = starts[label] as number;
    for (let at = start + 1; at <= start + name.charCodeAt(start); at += 1) {
      const byte = name.charCodeAt(at);
      if (byte <= 1) key[written++] = 1;
      key[written++] = byte <= 1 ? byte + 1 : byte;
    }
  }
  return key.subarray(0, written);
}
