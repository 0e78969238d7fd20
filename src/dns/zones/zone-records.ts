/**
 * Converts a configured record to a record of its zone. Its `name` is relative to the zone, or absolute with a final
 * dot; targets are absolute names, and `@` is the zone itself. Errors describe the problem and the remedy.
 */

import assert from 'node:assert/strict';
import ipaddr from 'ipaddr.js';
import { genericBytes } from '../../base/values/record-data.ts';
import { type Fields, fieldsOfRecordType } from '../../base/values/record-text.ts';
import { wrongDigestLength } from '../../commands/settings/ds-digest.ts';
import type { ServiceParameters, StaticRecord } from '../../events/settings/zones.ts';
import { isAtOrBelow, type Name, nameOf, rootName, textOf, wireNameOf } from '../protocol/names.ts';
import { addressRdata, textRdata } from '../protocol/rdata.ts';
import { codeOfType, type FieldKind, fieldKindsOf, parameterNames } from '../zone-file/record-types.ts';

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

/** An alias has no form in DNS: its name gets the records of its target. */
export type ServedRecord = Exclude<StaticRecord, { readonly type: 'ALIAS' }>;

export function zoneRecord(record: ServedRecord, zone: Name, defaultTtlSeconds: number): ZoneRecord | Problem {
  const owner = ownerOf(record.name, zone);
  if (typeof owner !== 'string') return owner;
  const rdata = rdataOf(record, zone);
  if ('problem' in rdata) return rdata;
  return { owner, type: codeOfType(record.type), ttlSeconds: record.ttl ?? defaultTtlSeconds, rdata };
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

/** `.` means no target (RFC 2782, RFC 7505), or the owner (RFC 9460). */
function targetOf(target: string, zone: Name): Name | Problem {
  if (target === '@') return zone;
  if (target.includes('.')) return target === '.' ? rootName : wireNameOf(target.replace(/\.$/, ''));
  return { problem: `the target "${target}" is not a complete name; use ${target}.${textOf(zone)}` };
}

function rdataOf(record: ServedRecord, zone: Name): Buffer | Problem {
  if ('data' in record) return Buffer.from(genericBytes(record.data));
  if ('address' in record) return addressRdata(record.type, record.address);
  const wrong = record.type === 'DS' && wrongDigestLength(record);
  if (wrong) {
    return {
      problem: `a DS digest of type ${record.digest_type} has ${wrong.expected} bytes, and this one has ${wrong.bytes}; copy the whole digest`,
    };
  }
  const target = 'target' in record ? targetOf(record.target, zone) : rootName;
  if (typeof target !== 'string') return target;
  const values: Fields = { ...record, target };
  const fields = fieldsOfRecordType(record.type);
  return Buffer.concat(fieldKindsOf(record.type).map((kind, index) => fieldBytes(kind, values[fields[index] as string] as never)));
}

/** The schema of the record has validated the value. */
function fieldBytes(kind: FieldKind, value: never): Buffer {
  if (kind === 'u8' || kind === 'algorithm' || kind === 'digest-type') return Buffer.of(value);
  if (kind === 'u16') return twoBytes(value);
  if (kind === 'name') return Buffer.from(value, 'latin1');
  if (kind === 'hex' || kind === 'base64') return Buffer.from(value, kind);
  if (kind === 'string' || kind === 'strings') return textRdata(value);
  if (kind === 'parameters') return parametersBytes(value);
  assert(kind === 'text', `no configured record has a field of the kind ${kind}`);
  return Buffer.from(value);
}

const twoBytes = (value: number) => Buffer.of(value >> 8, value & 0xff);

/** The parameters of SVCB and HTTPS records, in the order of their keys (RFC 9460 section 2.2). */
function parametersBytes(values: ServiceParameters): Buffer {
  const encoded = parameterNames.flatMap((name, key) => {
    const value = values[name];
    if (value === undefined || value === false) return [];
    const bytes = parameterBytes(name, value);
    return [twoBytes(key), twoBytes(bytes.length), bytes];
  });
  return Buffer.concat(encoded);
}

function parameterBytes(name: keyof ServiceParameters, value: true | number | string | readonly string[]): Buffer {
  if (value === true) return Buffer.alloc(0);
  if (typeof value === 'number') return twoBytes(value);
  if (typeof value === 'string') return Buffer.from(value, name === 'ech' ? 'base64' : 'utf8');
  if (name === 'mandatory') return Buffer.concat(parameterNames.flatMap((each, key) => (value.includes(each) ? [twoBytes(key)] : [])));
  return name === 'alpn' ? textRdata(value) : Buffer.from(value.flatMap((address) => ipaddr.parse(address).toByteArray()));
}
