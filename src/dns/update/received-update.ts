/**
 * The server's side of a dynamic update (RFC 2136) with TSIG (RFC 8945): authenticates it, reads it and encodes the response. Before the
 * MAC is verified, records are only skipped, and no response is longer than its request. No input throws (I9).
 */
import { timingSafeEqual } from 'node:crypto';
import { types } from '../protocol/codes.ts';
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, nameOf, readName, skipName } from '../protocol/names.ts';
import { headerBytes } from '../protocol/wire.ts';
import { numbers16, opcodes, rcodes, readRecord, type WireRecord } from './message.ts';
import {
  classAny,
  fudgeSeconds,
  parseSignature,
  requestMacOf,
  type Signature,
  signResponse,
  type TsigKey,
  time48,
  tsigErrors,
  withSignature,
} from './tsig.ts';

export type UpdateRcode = keyof typeof rcodes;

/** What a DNS server needs to accept updates. */
export interface UpdateService {
  keys(): readonly TsigKey[];
  /** Registers a callback for changed keys. */
  onKeys(callback: () => void): void;
  /** Responses by their code, in memory that all threads share. `respond` counts its own. */
  readonly counts: Uint32Array;
  /** The response, at once if the update is not authenticated. Never rejects. */
  respond(packet: Uint8Array, address: string): Buffer | Promise<Buffer>;
}

export const createUpdateCounts = (): Uint32Array => new Uint32Array(new SharedArrayBuffer(16 * Uint32Array.BYTES_PER_ELEMENT));

/** Returns the response. */
export function countUpdateResponse(counts: Uint32Array, response: Buffer): Buffer {
  Atomics.add(counts, response.readUInt8(3) & 0xf, 1);
  return response;
}

export function countsByRcode(counts: Uint32Array): readonly (readonly [number, UpdateRcode])[] {
  const sent = ['NOERROR', 'FORMERR', 'SERVFAIL', 'NOTIMP', 'REFUSED', 'NOTAUTH', 'NOTZONE'] as const;
  return sent.map((rcode) => [Atomics.load(counts, rcodes[rcode]), rcode]);
}

export interface AuthenticatedUpdate {
  readonly bytes: Buffer;
  readonly zone: { readonly name: Name; readonly type: number; readonly class: number; readonly end: number };
  readonly key: TsigKey;
  readonly signature: Signature;
  readonly isMacTruncated: boolean;
}

const noBytes = Buffer.alloc(0);

/**
 * The update, or the response that rejects it (RFC 8945 section 5.2):
 *
 *     the request                                          response
 *     is too long, or has too many records                 REFUSED
 *     is malformed, or its TSIG is not the last record     FORMERR
 *     has no TSIG                                          REFUSED
 *     names an unknown key, or another algorithm           NOTAUTH with BADKEY, unsigned
 *     has a MAC of an impossible length                    FORMERR
 *     has a wrong MAC                                      NOTAUTH with BADSIG, unsigned
 */
export function authenticate(packet: Uint8Array, keys: readonly TsigKey[]): AuthenticatedUpdate | Buffer {
  const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
  const [zones, prerequisites = 0, updates = 0, additionals = 0] = [4, 6, 8, 10].map((at) => bytes.readUInt16BE(at));
  const count = prerequisites + updates + additionals;
  const name = zones === 1 ? readName(bytes, headerBytes) : undefined;
  if (name === undefined || name.end + 4 > bytes.length) return responseTo(bytes, headerBytes, 'FORMERR');
  const zone = { name: name.name, type: bytes.readUInt16BE(name.end), class: bytes.readUInt16BE(name.end + 2), end: name.end + 4 };
  const plain = (rcode: UpdateRcode) => responseTo(bytes, zone.end, rcode);
  if (additionals === 0 || count > dnsLimits.updateRecordsMax || bytes.length > dnsLimits.queryBytesMax) return plain('REFUSED');

  let start = zone.end;
  for (let index = 1; index < count; index += 1) {
    const at = skipName(bytes, start);
    if (at === undefined || at + 10 > bytes.length || bytes.readUInt16BE(at) === types.TSIG) return plain('FORMERR');
    start = at + 10 + bytes.readUInt16BE(at + 8);
  }
  const last = readRecord(bytes, start);
  if (last?.end !== bytes.length) return plain('FORMERR');
  const { record } = last;
  if (record.type !== types.TSIG) return plain('REFUSED');
  const signature = parseSignature(record.rdata);
  if (signature === undefined || record.class !== classAny || record.ttlSeconds !== 0) return plain('FORMERR');

  const unsigned = (error: number): Buffer => {
    const response = withSignature(plain('NOTAUTH'), record.name, { ...signature, mac: noBytes, error, other: noBytes });
    // The name of the key may have been compressed.
    return response.length <= bytes.length ? response : plain('NOTAUTH');
  };
  const key = keys.find((each) => each.name === record.name && nameOf(each.algorithm) === signature.algorithm);
  if (key === undefined) return unsigned(tsigErrors.badKey);
  const expected = requestMacOf(bytes, start, key, signature);
  const { mac } = signature;
  if (mac.length > expected.length || mac.length < expected.length / 2) return plain('FORMERR');
  if (!timingSafeEqual(mac, expected.subarray(0, mac.length))) return unsigned(tsigErrors.badSignature);
  return { bytes, zone, key, signature, isMacTruncated: mac.length < expected.length };
}

/** With the zone section, if it ends after the header. */
function responseTo(request: Buffer, zoneEnd: number, rcode: UpdateRcode): Buffer {
  const flags = 0x8000 | (opcodes.update << 11) | rcodes[rcode];
  const header = numbers16(request.readUInt16BE(0), flags, zoneEnd > headerBytes ? 1 : 0, 0, 0, 0);
  return Buffer.concat([header, request.subarray(headerBytes, zoneEnd)]);
}

/** The TSIG error of an update with a correct MAC; 0: none. A client cannot widen the time window. */
export function signatureErrorOf({ signature, isMacTruncated }: AuthenticatedUpdate, nowSeconds: number): number {
  if (Math.abs(nowSeconds - signature.timeSeconds) > Math.min(signature.fudge, fudgeSeconds)) return tsigErrors.badTime;
  return isMacTruncated ? tsigErrors.badTruncation : 0;
}

/** With BADTIME it has the time of the client, so that the client can verify it, and that of the server (section 5.2.3). */
export function signedResponse(update: AuthenticatedUpdate, rcode: UpdateRcode, nowSeconds: number, error = 0): Buffer {
  const { bytes, zone, key, signature } = update;
  const times =
    error === tsigErrors.badTime
      ? { timeSeconds: signature.timeSeconds, other: time48(nowSeconds) }
      : { timeSeconds: nowSeconds, other: noBytes };
  return signResponse(responseTo(bytes, zone.end, rcode), key, signature, { ...times, error });
}

/** The prerequisite and update sections; undefined: malformed. */
export function sectionsOf({ bytes, zone }: AuthenticatedUpdate): Record<'prerequisites' | 'updates', readonly WireRecord[]> | undefined {
  const prerequisites = bytes.readUInt16BE(6);
  const records: WireRecord[] = [];
  for (let at = zone.end; records.length < prerequisites + bytes.readUInt16BE(8); ) {
    const read = readRecord(bytes, at);
    if (read === undefined) return undefined;
    records.push(read.record);
    at = read.end;
  }
  return { prerequisites: records.slice(0, prerequisites), updates: records.slice(prerequisites) };
}
