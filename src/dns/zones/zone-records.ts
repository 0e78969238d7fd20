/**
 * Converts a configured record to a record of its zone. Its `name` is relative to the zone, or absolute with a final
 * dot; targets are absolute names, and `@` is the zone itself. Errors describe the problem and the remedy.
 */

import { assertNever } from '../../base/assert-never.ts';
import { genericBytes, genericTypeNumber } from '../../base/values/record-data.ts';
import { wrongDigestLength } from '../../commands/settings/ds-digest.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { types } from '../protocol/codes.ts';
import { isAtOrBelow, type Name, nameOf, rootName, textOf } from '../protocol/names.ts';
import { encodeRdata, type RecordBody, textChunks } from '../protocol/rdata.ts';
import { serviceBindingRdata } from './service-binding.ts';

export interface ZoneRecord {
  readonly owner: Name;
  readonly type: number;
  readonly ttlSeconds: number;
  readonly rdata: Buffer;
}

export interface Problem {
  /** A sentence with its remedy. */
  readonly problem: string;
}

/** Queries are counted by `types`, so the rare ones are not listed there. */
const recordTypes = { ...types, NAPTR: 35, SSHFP: 44 } as const;

/** An alias has no form in DNS: its name gets the records of its target. */
export type ServedRecord = Exclude<StaticRecord, { readonly type: 'ALIAS' }>;

export function zoneRecord(record: ServedRecord, zone: Name, defaultTtlSeconds: number): ZoneRecord | Problem {
  const owner = ownerOf(record.name, zone);
  if (typeof owner !== 'string') return owner;
  const rdata = rdataOf(record, zone);
  if ('problem' in rdata) return rdata;
  const type = 'data' in record ? genericTypeNumber(record.type) : recordTypes[record.type];
  return { owner, type, ttlSeconds: record.ttl ?? defaultTtlSeconds, rdata };
}

function ownerOf(text: string, zone: Name): Name | Problem {
  if (text === '@') return zone;
  const owner = nameOf(text.endsWith('.') ? text : `${text}.${textOf(zone)}`);
  if (owner === undefined)
    return {
      problem: `"${text}" is not a valid record name; use a name such as www, *.shops for a wildcard, or @ for the zone itself`,
    };
  if (isAtOrBelow(owner, zone)) return owner;
  return { problem: `"${text}" is outside the zone ${textOf(zone)}; omit the final dot for a name in the zone` };
}

/** The target as dns-packet expects it; `.` means no target (RFC 2782, RFC 7505), or the owner (RFC 9460). */
function targetOf({ target }: { readonly target: string }, zone: Name): string | Problem {
  if (target === '@') return textOf(zone);
  if (target.includes('.')) return target;
  return { problem: `the target "${target}" is not a complete name; use ${target}.${textOf(zone)}` };
}

function rdataOf(record: ServedRecord, zone: Name): Buffer | Problem {
  if ('data' in record) return Buffer.from(genericBytes(record.data));
  if ('params' in record) {
    const target = targetOf(record, zone);
    return typeof target === 'string' ? serviceBindingRdata(record.priority, nameOf(target) ?? rootName, record.params) : target;
  }
  // The library rejects digest types that it does not know.
  if (record.type === 'SSHFP')
    return Buffer.concat([Buffer.from([record.algorithm, record.fingerprint_type]), Buffer.from(record.fingerprint, 'hex')]);
  const body = bodyOf(record, zone);
  return 'problem' in body ? body : encodeRdata(body);
}

type LibraryRecord = Exclude<ServedRecord, { readonly data: string } | { readonly params: object } | { readonly type: 'SSHFP' }>;

function bodyOf(record: LibraryRecord, zone: Name): RecordBody | Problem {
  switch (record.type) {
    case 'A':
    case 'AAAA':
      return { type: record.type, data: record.address };
    case 'CNAME':
    case 'NS':
    case 'PTR': {
      const target = targetOf(record, zone);
      return typeof target === 'string' ? { type: record.type, data: target } : target;
    }
    case 'MX': {
      const target = targetOf(record, zone);
      return typeof target === 'string' ? { type: 'MX', data: { preference: record.preference, exchange: target } } : target;
    }
    case 'SRV': {
      const target = targetOf(record, zone);
      const { priority, weight, port } = record;
      return typeof target === 'string' ? { type: 'SRV', data: { priority, weight, port, target } } : target;
    }
    case 'NAPTR': {
      const replacement = targetOf(record, zone);
      const { order, preference, flags, service: services, regexp } = record;
      if (typeof replacement !== 'string') return replacement;
      return { type: 'NAPTR', data: { order, preference, flags, services, regexp, replacement } };
    }
    case 'TXT':
      return { type: 'TXT', data: textChunks(typeof record.text === 'string' ? [record.text] : record.text) };
    case 'CAA':
      // The library's type allows three tags, but any tag is encoded in the same way.
      return { type: 'CAA', data: { flags: record.flags, tag: record.tag as 'issue', value: record.value } };
    case 'DS': {
      const wrong = wrongDigestLength(record);
      if (wrong !== undefined) {
        return {
          problem: `a DS digest of type ${record.digest_type} has ${wrong.expected} bytes, and this one has ${wrong.bytes}; copy the whole digest`,
        };
      }
      const { key_tag: keyTag, algorithm, digest_type: digestType, digest } = record;
      return { type: 'DS', data: { keyTag, algorithm, digestType, digest: Buffer.from(digest, 'hex') } };
    }
    case 'DNSKEY':
      return { type: 'DNSKEY', data: { flags: record.flags, algorithm: record.algorithm, key: Buffer.from(record.public_key, 'base64') } };
    case 'TLSA': {
      const { usage, selector, matching_type: matchingType, certificate } = record;
      return { type: 'TLSA', data: { usage, selector, matchingType, certificate: Buffer.from(certificate, 'hex') } };
    }
    default:
      return assertNever(record);
  }
}
