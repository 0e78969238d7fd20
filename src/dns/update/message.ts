/**
 * Encodes queries and updates (RFC 1035 section 4, RFC 2136 section 2), and parses responses. Parsing returns undefined for malformed
 * messages and never throws (I9). It does not interpret rdata, so that a record of an unknown type does not prevent a zone transfer.
 * Only the names in NS, CNAME, MX and SRV records are decompressed.
 */

import { classIn, rcodes as queryRcodes, types } from '../protocol/codes.ts';
import { type Name, readCompressedName } from '../protocol/names.ts';
import { locateRecords, type RecordPlace } from '../protocol/records.ts';

export const opcodes = { query: 0, update: 5 } as const;

/** Response codes, with those of updates (RFC 2136 section 2.2). */
export const rcodes = { ...queryRcodes, YXRRSET: 7, NXRRSET: 8, NOTZONE: 10 } as const;

export interface WireRecord {
  readonly name: Name;
  readonly type: number;
  readonly class: number;
  readonly ttlSeconds: number;
  readonly rdata: Buffer;
}

export interface Request {
  readonly id: number;
  readonly opcode: (typeof opcodes)[keyof typeof opcodes];
  /** The question, or the zone of an update. */
  readonly name: Name;
  readonly type: number;
  /** Of an update. */
  readonly prerequisites?: readonly WireRecord[];
  readonly updates?: readonly WireRecord[];
}

export function encodeRequest({ id, opcode, name, type, prerequisites = [], updates = [] }: Request): Buffer {
  const header = numbers16(id, opcode << 11, 1, prerequisites.length, updates.length, 0);
  return Buffer.concat([header, nameBytes(name), numbers16(type, classIn), ...[...prerequisites, ...updates].map(encodeRecord)]);
}

export function encodeRecord({ name, type, class: recordClass, ttlSeconds, rdata }: WireRecord): Buffer {
  return Buffer.concat([nameBytes(name), numbers16(type, recordClass, ttlSeconds >>> 16, ttlSeconds & 0xffff, rdata.length), rdata]);
}

export const nameBytes = (name: Name): Buffer => Buffer.from(name, 'latin1');

export function numbers16(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(2 * values.length);
  for (const [index, value] of values.entries()) bytes.writeUInt16BE(value, 2 * index);
  return bytes;
}

/** With its position in the message. */
type ReceivedRecord = WireRecord & { readonly start: number };

export interface Response {
  readonly id: number;
  readonly rcode: number;
  readonly answers: readonly WireRecord[];
  /** The last record of the additional section: only there is a signature valid. */
  readonly last: ReceivedRecord | undefined;
}

export function parseResponse(bytes: Buffer): Response | undefined {
  const sections = readSections(bytes);
  if (sections === undefined || bytes.readUInt8(2) < 0x80) return undefined;
  const [answers, , additionals] = sections;
  return { id: bytes.readUInt16BE(0), rcode: bytes.readUInt8(3) & 0xf, answers, last: additionals.at(-1) };
}

type Sections = readonly [answers: ReceivedRecord[], authorities: ReceivedRecord[], additionals: ReceivedRecord[]];

/** In an update, the first two are the prerequisites and the updates. */
export function readSections(bytes: Buffer): Sections | undefined {
  const located = locateRecords(bytes);
  if (located?.end !== bytes.length) return undefined;
  const sections: Sections = [[], [], []];
  for (const place of located.records) {
    const record = readRecord(bytes, place);
    if (record === undefined) return undefined;
    sections[place.section]?.push(record);
  }
  return sections;
}

const bytesBeforeTarget: Readonly<Record<number, number>> = { [types.NS]: 0, [types.CNAME]: 0, [types.MX]: 2, [types.SRV]: 6 };

export function readRecord(bytes: Buffer, { type, start, ownerEnd, dataAt, end }: RecordPlace): ReceivedRecord | undefined {
  const name = readCompressedName(bytes, start)?.name;
  const targetAt = dataAt + (bytesBeforeTarget[type] ?? Infinity);
  const target = targetAt < end ? readCompressedName(bytes, targetAt)?.name : undefined;
  const rdata = target === undefined ? bytes.subarray(dataAt, end) : Buffer.concat([bytes.subarray(dataAt, targetAt), nameBytes(target)]);
  return name && { name, type, class: bytes.readUInt16BE(ownerEnd + 2), ttlSeconds: bytes.readUInt32BE(ownerEnd + 4), rdata, start };
}
