/** The records of a message (RFC 1035 section 4.1.3): where each of them lies. No input throws (I9). */
import { skipName } from './names.ts';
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
