/**
 * The server's side of TSIG (RFC 8945 section 5.2), for updates and queries: finds the signature of a request and verifies it. Before the
 * MAC is verified, records are only skipped. No input throws (I9).
 */

import { timingSafeEqual } from 'node:crypto';
import { types } from '../protocol/codes.ts';
import { type Name, nameOf } from '../protocol/names.ts';
import { locateRecords } from '../protocol/records.ts';
import { readRecord } from './message.ts';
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

export interface VerifiedRequest {
  readonly key: TsigKey;
  readonly signature: Signature;
  readonly isMacTruncated: boolean;
}

interface RejectedRequest {
  readonly error: number;
  readonly keyName: Name;
  readonly signature: Signature;
}

const noBytes = Buffer.alloc(0);

/**
 *     the request                                          result
 *     is malformed, or its TSIG is not the last record     `malformed`
 *     has no TSIG                                          `unsigned`
 *     names an unknown key, or another algorithm           rejected with BADKEY
 *     has a MAC of an impossible length                    `malformed`
 *     has a wrong MAC                                      rejected with BADSIG
 */
export function verifyRequest(bytes: Buffer, keys: () => readonly TsigKey[]): VerifiedRequest | RejectedRequest | 'unsigned' | 'malformed' {
  if (bytes.readUInt16BE(10) === 0) return 'unsigned';
  const located = locateRecords(bytes);
  if (located?.end !== bytes.length) return 'malformed';
  const place = located.records.find(({ type }) => type === types.TSIG);
  if (place === undefined) return 'unsigned';
  const record = place.end === bytes.length ? readRecord(bytes, place) : undefined;
  if (record === undefined) return 'malformed';
  const signature = parseSignature(record.rdata);
  if (signature === undefined || record.class !== classAny || record.ttlSeconds !== 0) return 'malformed';

  const key = keys().find((each) => each.name === record.name && nameOf(each.algorithm) === signature.algorithm);
  if (key === undefined) return { error: tsigErrors.badKey, keyName: record.name, signature };
  const expected = requestMacOf(bytes, record.start, key, signature);
  const { mac } = signature;
  if (mac.length > expected.length || mac.length < expected.length / 2) return 'malformed';
  if (!timingSafeEqual(mac, expected.subarray(0, mac.length))) return { error: tsigErrors.badSignature, keyName: record.name, signature };
  return { key, signature, isMacTruncated: mac.length < expected.length };
}

/** The TSIG error of a request with a correct MAC; 0: none. A client cannot widen the time window. */
export function signatureErrorOf({ signature, isMacTruncated }: VerifiedRequest, nowSeconds: number): number {
  if (Math.abs(nowSeconds - signature.timeSeconds) > Math.min(signature.fudge, fudgeSeconds)) return tsigErrors.badTime;
  return isMacTruncated ? tsigErrors.badTruncation : 0;
}

/** Adds a TSIG with the error and without a MAC (section 5.3.2), unless the response would be longer than its request. */
export function withRejection(response: Buffer, { error, keyName, signature }: RejectedRequest, requestBytes: number): Buffer {
  const complete = withSignature(response, keyName, { ...signature, mac: noBytes, error, other: noBytes });
  // The name of the key may have been compressed.
  return complete.length <= requestBytes ? complete : response;
}

/** With BADTIME it has the time of the client, so that the client can verify it, and that of the server (section 5.2.3). */
export function signedFor({ key, signature }: VerifiedRequest, response: Buffer, nowSeconds: number, error = 0): Buffer {
  const times =
    error === tsigErrors.badTime
      ? { timeSeconds: signature.timeSeconds, other: time48(nowSeconds) }
      : { timeSeconds: nowSeconds, other: noBytes };
  return signResponse(response, key, signature, { ...times, error });
}
