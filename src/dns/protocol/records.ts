/** The records of a message (RFC 1035 section 4.1.3): where each of them lies, and their encoding. No input throws (I9). */
import { classIn } from './codes.ts';
import { type Name, skipName, writeName } from './names.ts';
import { headerBytes } from './wire.ts';

export interface RecordPlace {
  /** 0: answer, or prerequisite; 1: authority, or update; 2: additional. */
  readonly section: number;
  readonly type: number;
  readonly start: number;
  /** The end of the owner, which type, class, TTL and length follow. */
  readonly ownerEnd: number;
  readonly dataAt: number;
  readonly end: number;
}

/** `end`: of the last record or question; bytes may follow it. Undefined: the message is malformed. */
export function locateRecords(message: Buffer): { readonly records: readonly RecordPlace[]; readonly end: number } | undefined {
  if (message.length < headerBytes) return undefined;
  let end = headerBytes;
  for (let left = message.readUInt16BE(4); left > 0 && end <= message.length; left -= 1)
    end = (skipName(message, end) ?? message.length) + 4;
  const records: RecordPlace[] = [];
  for (let section = 0; section < 3; section += 1) {
    for (let left = message.readUInt16BE(6 + 2 * section); left > 0; left -= 1) {
      const start = end;
      const ownerEnd = skipName(message, start) ?? message.length;
      const dataAt = ownerEnd + 10;
      if (dataAt > message.length) return undefined;
      end = dataAt + message.readUInt16BE(dataAt - 2);
      records.push({ section, type: message.readUInt16BE(ownerEnd), start, ownerEnd, dataAt, end });
    }
  }
  return end <= message.length ? { records, end } : undefined;
}

interface Records {
  readonly type: number;
  readonly ttlSeconds: number;
  readonly rdata: readonly Uint8Array[];
}

/** `owner`: as the records have it, with one character for each byte. It may end with a pointer, or be empty. */
export function encodeRecords(owner: string, { type, ttlSeconds, rdata }: Records): Buffer {
  const records = Buffer.allocUnsafe(rdata.reduce((sum, each) => sum + owner.length + 10 + each.length, 0));
  let at = 0;
  for (const each of rdata) {
    at = writeName(records, at, owner as Name);
    at = records.writeUInt16BE(type, at);
    at = records.writeUInt16BE(classIn, at);
    at = records.writeUInt32BE(ttlSeconds, at);
    at = records.writeUInt16BE(each.length, at);
    records.set(each, at);
    at += each.length;
  }
  return records;
}

/** The end of an owner that continues at this position of the message. */
export const pointerTo = (offset: number): string => String.fromCharCode(0xc0 | (offset >> 8), offset & 0xff);

export const recordCountOf = (rrsets: readonly Records[]): number => rrsets.reduce((sum, { rdata }) => sum + rdata.length, 0);
