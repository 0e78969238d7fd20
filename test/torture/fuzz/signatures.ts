/**
 * What a server with TSIG keys must reply (RFC 8945 sections 5.2 and 5.3), given the reply of the reference responder, which ignores
 * signatures. It shares no code with `src/dns/update/tsig.ts` and `signed-request.ts`, which it is compared with.
 */

import { createHmac } from 'node:crypto';
import { type Rcode, types } from '../../../src/dns/protocol/codes.ts';
import { dnsLimits } from '../../../src/dns/protocol/limits.ts';
import { type Name, nameOf, readName, skipName } from '../../../src/dns/protocol/names.ts';
import { locateRecords } from '../../../src/dns/protocol/records.ts';
import { emptyReply, encodeReply, replyBytesMax } from '../../../src/dns/protocol/reply.ts';
import type { Transport } from '../../../src/dns/protocol/statistics.ts';
import { type Heading, headerBytes, parsePacket } from '../../../src/dns/protocol/wire.ts';
import { nameBytes, numbers16, readRecord } from '../../../src/dns/update/message.ts';
import type { TsigKey } from '../../../src/dns/update/tsig.ts';

interface Tsig {
  readonly keyName: Name;
  readonly algorithm: Name;
  readonly timeSeconds: number;
  readonly fudge: number;
  readonly mac: Buffer;
  readonly originalId: number;
  readonly error: number;
  readonly other: Buffer;
}

const none = Buffer.alloc(0);
const errors = { BADSIG: 16, BADKEY: 17, BADTIME: 18, BADTRUNC: 22 };
const counted = (bytes: Buffer) => Buffer.concat([numbers16(bytes.length), bytes]);

function timeBytes(seconds: number): Buffer {
  const bytes = Buffer.alloc(6);
  bytes.writeUIntBE(seconds, 0, 6);
  return bytes;
}

export function macOf({ algorithm, secret }: TsigKey, covered: readonly Buffer[], tsig: Omit<Tsig, 'mac'>): Buffer {
  const names = [nameBytes(tsig.keyName), numbers16(255, 0, 0), nameBytes(tsig.algorithm)];
  const all = [...covered, ...names, timeBytes(tsig.timeSeconds), numbers16(tsig.fudge, tsig.error), counted(tsig.other)];
  return createHmac(algorithm.slice('hmac-'.length), secret).update(Buffer.concat(all)).digest();
}

export function withTsig(message: Buffer, { keyName, algorithm, timeSeconds, fudge, mac, originalId, error, other }: Tsig): Buffer {
  const times = [timeBytes(timeSeconds), numbers16(fudge)];
  const rdata = Buffer.concat([nameBytes(algorithm), ...times, counted(mac), numbers16(originalId, error), counted(other)]);
  const signed = Buffer.concat([message, nameBytes(keyName), numbers16(types.TSIG, 255, 0, 0), counted(rdata)]);
  signed.writeUInt16BE((message.readUInt16BE(10) + 1) & 0xffff, 10);
  return signed;
}

/** The start of each record after the question; none if they do not end with the packet. */
function recordStarts(packet: Buffer): readonly number[] {
  const starts: number[] = [];
  let at = (skipName(packet, headerBytes) ?? Infinity) + 4;
  for (let left = packet.readUInt16BE(6) + packet.readUInt16BE(8) + packet.readUInt16BE(10); left > 0; left -= 1) {
    const fixed = at < packet.length ? skipName(packet, at) : undefined;
    if (fixed === undefined || fixed + 10 > packet.length) return [];
    starts.push(at);
    at = fixed + 10 + packet.readUInt16BE(fixed + 8);
  }
  return at === packet.length ? starts : [];
}

/** Undefined: it is malformed. */
function tsigAt(packet: Buffer, start: number): Tsig | undefined {
  const place = locateRecords(packet)?.records.find((each) => each.start === start);
  const record = place && readRecord(packet, place);
  const algorithm = record && readName(record.rdata, 0);
  if (record?.class !== 255 || record.ttlSeconds !== 0 || algorithm === undefined) return undefined;
  const fields = record.rdata.subarray(algorithm.end);
  const rest = fields.length < 10 ? none : fields.subarray(10 + fields.readUInt16BE(8));
  if (rest.length < 6 || rest.length !== 6 + rest.readUInt16BE(4)) return undefined;
  return {
    keyName: record.name,
    algorithm: algorithm.name,
    timeSeconds: fields.readUIntBE(0, 6),
    fudge: fields.readUInt16BE(6),
    mac: fields.subarray(10, fields.length - rest.length),
    originalId: rest.readUInt16BE(0),
    error: rest.readUInt16BE(2),
    other: rest.subarray(6),
  };
}

export type TsigResult = 'unsigned' | 'malformed' | 'valid' | keyof typeof errors;

interface Verified {
  readonly result: TsigResult;
  /** Adds the TSIG of the response, if it has one. */
  readonly sign: (response: Buffer) => Buffer;
}

const withoutTsig = (result: TsigResult): Verified => ({ result, sign: (response) => response });

export function verify(packet: Buffer, keys: readonly TsigKey[], nowSeconds: number): Verified {
  const isRead = packet.length >= headerBytes && packet.length <= dnsLimits.queryBytesMax && packet[2]! < 0x80;
  const starts = isRead && packet.readUInt16BE(4) === 1 && packet.readUInt16BE(10) > 0 ? recordStarts(packet) : [];
  const start = starts.find((at) => packet.readUInt16BE(skipName(packet, at)!) === types.TSIG);
  if (start === undefined) return withoutTsig('unsigned');
  const tsig = start === starts.at(-1) ? tsigAt(packet, start) : undefined;
  if (tsig === undefined) return withoutTsig('malformed');
  const key = keys.find(({ name, algorithm }) => name === tsig.keyName && nameOf(algorithm) === tsig.algorithm);
  if (key === undefined) return rejected('BADKEY', tsig, packet.length);
  const header = [numbers16(tsig.originalId), packet.subarray(2, 10), numbers16(packet.readUInt16BE(10) - 1)];
  const mac = macOf(key, [...header, packet.subarray(headerBytes, start)], tsig);
  if (tsig.mac.length > mac.length || 2 * tsig.mac.length < mac.length) return withoutTsig('malformed');
  if (!tsig.mac.equals(mac.subarray(0, tsig.mac.length))) return rejected('BADSIG', tsig, packet.length);
  if (Math.abs(nowSeconds - tsig.timeSeconds) > Math.min(tsig.fudge, 300))
    return signedWith(key, 'BADTIME', { ...tsig, error: errors.BADTIME, other: timeBytes(nowSeconds) });
  const current = { ...tsig, timeSeconds: nowSeconds, error: 0, other: none };
  return tsig.mac.length < mac.length
    ? signedWith(key, 'BADTRUNC', { ...current, error: errors.BADTRUNC })
    : signedWith(key, 'valid', current);
}

/** A client without a key must not get a response that is longer than its query. */
function rejected(result: keyof typeof errors, tsig: Tsig, queryBytes: number): Verified {
  const sign = (response: Buffer) => {
    const signed = withTsig(response, { ...tsig, mac: none, error: errors[result], other: none });
    return signed.length > queryBytes ? response : signed;
  };
  return { result, sign };
}

/** `tsig`: that of the response, but with the MAC of the query. */
function signedWith(key: TsigKey, result: TsigResult, tsig: Tsig): Verified {
  const sign = (response: Buffer) => {
    const fields = { ...tsig, fudge: 300, originalId: response.readUInt16BE(0) };
    return withTsig(response, { ...fields, mac: macOf(key, [counted(tsig.mac), response], fields) });
  };
  return { result, sign };
}

export interface Expected {
  readonly reply: Buffer | null;
  readonly rcode: Rcode | undefined;
  /** The length of a longer reply that may have been written before it. */
  readonly discardedBytes?: number;
}

/** `respond`: asks the reference responder, which draws a variant, so it is called only if the table answers too. */
export function expectedOf(packet: Buffer, transport: Transport, { result, sign }: Verified, respond: () => Expected): Expected {
  const reading = result === 'unsigned' ? undefined : parsePacket(packet);
  if (reading === undefined || reading.kind === 'dropped' || (reading.kind === 'rejected' && result === 'malformed')) return respond();
  const bytesMax = replyBytesMax(transport, reading.heading);
  if (result !== 'valid') {
    const rcode = result === 'malformed' ? 'FORMERR' : 'NOTAUTH';
    return { reply: sign(encodeReply(withoutCookie(reading.heading), emptyReply(rcode), bytesMax)), rcode };
  }
  const { reply, rcode } = respond();
  const signed = sign(reply!);
  if (signed.length <= bytesMax || reading.kind === 'rejected') return { reply: signed, rcode };
  const shorter = withoutDiagnostics(reply!);
  return { reply: sign(sign(shorter).length <= bytesMax ? shorter : truncated(shorter)), rcode, discardedBytes: signed.length };
}

/** Without the extended error and the NSID, which are the last options. */
function withoutDiagnostics(reply: Buffer): Buffer {
  const opt = recordStarts(reply).find((at) => reply.readUInt16BE(skipName(reply, at)!) === types.OPT);
  if (opt === undefined) return reply;
  let end = opt + 11;
  while (end < reply.length && ![3, 15].includes(reply.readUInt16BE(end))) end += 4 + reply.readUInt16BE(end + 2);
  return Buffer.concat([reply.subarray(0, opt + 9), counted(reply.subarray(opt + 11, end))]);
}

function withoutCookie(heading: Heading): Heading {
  return heading.edns === undefined ? heading : { ...heading, edns: { ...heading.edns, cookie: undefined } };
}

/** Only the question and the OPT, with TC and NOERROR. */
function truncated(reply: Buffer): Buffer {
  const starts = recordStarts(reply);
  const opt = starts.find((at) => reply.readUInt16BE(skipName(reply, at)!) === types.OPT);
  const flags = (reply.readUInt16BE(2) & 0x8100) | 0x0200;
  const header = numbers16(reply.readUInt16BE(0), flags, 1, 0, 0, opt === undefined ? 0 : 1);
  return Buffer.concat([header, reply.subarray(headerBytes, starts[0]), opt === undefined ? none : reply.subarray(opt)]);
}
