/**
 * Transaction signatures (TSIG, RFC 8945): signs a request, and verifies all messages of its response. The signature of each message
 * covers that of the one before, so none can be replaced, left out or repeated. For a server, it verifies a request and signs the response.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { types } from '../protocol/codes.ts';
import { type Name, nameOf, readName } from '../protocol/names.ts';
import { encodeRecord, nameBytes, numbers16, type Response } from './message.ts';

export interface TsigKey {
  readonly name: Name;
  readonly algorithm: 'hmac-sha256' | 'hmac-sha384' | 'hmac-sha512';
  readonly secret: Uint8Array;
}

export const classAny = 255;
/** Permitted difference of the clocks in seconds, as section 10 recommends. */
export const fudgeSeconds = 300;
/** Messages of a response without a signature between two signed ones (section 5.3.1). */
const unsignedMax = 99;

export const tsigErrors = { badSignature: 16, badKey: 17, badTime: 18, badTruncation: 22 } as const;

export interface Signature {
  readonly algorithm: Name;
  readonly timeSeconds: number;
  readonly fudge: number;
  readonly mac: Buffer;
  readonly originalId: number;
  readonly error: number;
  readonly other: Buffer;
}

export const time48 = (seconds: number) =>
  numbers16(Math.floor(seconds / 2 ** 32), Math.floor(seconds / 2 ** 16) % 2 ** 16, seconds % 2 ** 16);
const withLength = (bytes: Buffer) => Buffer.concat([numbers16(bytes.length), bytes]);
const hmac = ({ algorithm, secret }: TsigKey, parts: readonly Buffer[]) =>
  createHmac(algorithm.replace('hmac-', ''), secret).update(Buffer.concat(parts)).digest();

/** What a signature covers besides the message (section 4.3.3). */
function variables(key: TsigKey, { timeSeconds, fudge, error, other }: Omit<Signature, 'mac' | 'originalId' | 'algorithm'>): Buffer {
  const owner = [nameBytes(key.name), numbers16(classAny, 0, 0), nameBytes(nameOf(key.algorithm)!)];
  return Buffer.concat([...owner, time48(timeSeconds), numbers16(fudge, error), withLength(other)]);
}

export interface SignedRequest {
  readonly bytes: Buffer;
  readonly mac: Buffer;
}

export function signRequest(message: Buffer, key: TsigKey, timeSeconds: number): SignedRequest {
  const fields = { timeSeconds, fudge: fudgeSeconds, error: 0, other: Buffer.alloc(0) };
  const mac = hmac(key, [message, variables(key, fields)]);
  const signature = { ...fields, algorithm: nameOf(key.algorithm)!, mac, originalId: message.readUInt16BE(0) };
  return { bytes: withSignature(message, key.name, signature), mac };
}

export function withSignature(message: Buffer, keyName: Name, signature: Signature): Buffer {
  const { algorithm, timeSeconds, fudge, mac, originalId, error, other } = signature;
  const times = [time48(timeSeconds), numbers16(fudge)];
  const rdata = Buffer.concat([nameBytes(algorithm), ...times, withLength(mac), numbers16(originalId, error), withLength(other)]);
  const bytes = Buffer.concat([message, encodeRecord({ name: keyName, type: types.TSIG, class: classAny, ttlSeconds: 0, rdata })]);
  bytes.writeUInt16BE(message.readUInt16BE(10) + 1, 10);
  return bytes;
}

/** The message as its sender signed it. `start`: of the TSIG record. */
function beforeSigning(bytes: Buffer, start: number, { originalId }: Signature): Buffer {
  const message = Buffer.from(bytes.subarray(0, start));
  message.writeUInt16BE(originalId, 0);
  message.writeUInt16BE(message.readUInt16BE(10) - 1, 10);
  return message;
}

/** The complete MAC that a request must have. `start`: of its TSIG record. */
export function requestMacOf(bytes: Buffer, start: number, key: TsigKey, signature: Signature): Buffer {
  return hmac(key, [beforeSigning(bytes, start, signature), variables(key, signature)]);
}

export function signResponse(
  message: Buffer,
  key: TsigKey,
  request: Signature,
  fields: Pick<Signature, 'timeSeconds' | 'error' | 'other'>,
): Buffer {
  const signature = { ...request, ...fields, fudge: fudgeSeconds, originalId: message.readUInt16BE(0) };
  const mac = hmac(key, [withLength(request.mac), message, variables(key, signature)]);
  return withSignature(message, key.name, { ...signature, mac });
}

/**
 *     message                                                            result
 *     error BADKEY or BADSIG                                             `key-rejected`
 *     error BADTIME                                                      `clock-differs`, by the time in the message
 *     signed with the key, at a time that differs by over 300 s          `clock-differs`
 *     signed with the key                                                `signed`
 *     without a signature, after a signed message of a long response     `unsigned`: a later signature must cover it
 *     anything else                                                      `invalid`
 */
export type Verification =
  | { readonly result: 'signed' | 'unsigned' }
  | { readonly result: 'key-rejected'; readonly error: 'BADKEY' | 'BADSIG' }
  /** Positive: the clock of the nameserver is ahead. */
  | { readonly result: 'clock-differs'; readonly bySeconds: number }
  | { readonly result: 'invalid'; readonly problem: string };

/** Returns a function that verifies the messages of the response in their order. */
export function responseVerifier(key: TsigKey, requestMac: Buffer) {
  let previousMac = requestMac;
  let isFirst = true;
  let unsigned: Buffer[] = [];

  return (bytes: Buffer, { last }: Response, nowSeconds: number): Verification => {
    if (last?.type !== types.TSIG) {
      if (isFirst) return { result: 'invalid', problem: 'it is not signed' };
      if (unsigned.push(bytes) > unsignedMax) return { result: 'invalid', problem: 'too many messages are not signed' };
      return { result: 'unsigned' };
    }
    const signature = parseSignature(last.rdata);
    if (signature === undefined) return { result: 'invalid', problem: 'its signature is malformed' };
    const { error, timeSeconds, fudge } = signature;
    // These cannot be signed. A forged one prevents the update, as a lost packet would.
    if (error === tsigErrors.badKey || error === tsigErrors.badSignature)
      return { result: 'key-rejected', error: error === tsigErrors.badKey ? 'BADKEY' : 'BADSIG' };
    if (last.name !== key.name || signature.algorithm !== nameOf(key.algorithm))
      return { result: 'invalid', problem: 'it is signed with another key' };

    const message = beforeSigning(bytes, last.start, signature);
    const covered = isFirst ? variables(key, signature) : Buffer.concat([time48(timeSeconds), numbers16(fudge)]);
    const expected = hmac(key, [withLength(previousMac), ...unsigned, message, covered]);
    if (signature.mac.length !== expected.length || !timingSafeEqual(signature.mac, expected))
      return { result: 'invalid', problem: 'its signature is wrong' };

    const serverSeconds = error === tsigErrors.badTime && signature.other.length === 6 ? signature.other.readUIntBE(0, 6) : timeSeconds;
    const bySeconds = serverSeconds - nowSeconds;
    if (error === tsigErrors.badTime || Math.abs(bySeconds) > fudgeSeconds) return { result: 'clock-differs', bySeconds };
    previousMac = signature.mac;
    isFirst = false;
    unsigned = [];
    return { result: 'signed' };
  };
}

export function parseSignature(rdata: Buffer): Signature | undefined {
  const algorithm = readName(rdata, 0);
  if (algorithm === undefined || algorithm.end + 10 > rdata.length) return undefined;
  const at = algorithm.end;
  const macEnd = at + 10 + rdata.readUInt16BE(at + 8);
  if (macEnd + 6 > rdata.length || macEnd + 6 + rdata.readUInt16BE(macEnd + 4) !== rdata.length) return undefined;
  return {
    algorithm: algorithm.name,
    timeSeconds: rdata.readUIntBE(at, 6),
    fudge: rdata.readUInt16BE(at + 6),
    mac: rdata.subarray(at + 10, macEnd),
    originalId: rdata.readUInt16BE(macEnd),
    error: rdata.readUInt16BE(macEnd + 2),
    other: rdata.subarray(macEnd + 6),
  };
}
