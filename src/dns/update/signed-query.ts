/**
 * Queries with TSIG (RFC 8945 section 5.3). Update clients sign the query with which they find the zone, and discard an unsigned response.
 * A signature gives no other answer and no zone transfer.
 */
import { skipName } from '../protocol/names.ts';
import { headerBytes } from '../protocol/wire.ts';
import { signatureErrorOf, signedFor, verifyRequest, withRejection } from './signed-request.ts';
import type { TsigKey } from './tsig.ts';

export interface QueryKeys {
  keys(): readonly TsigKey[];
  nowSeconds(): number;
}

/** Adds the TSIG to a response. */
export type Sign = (response: Buffer) => Buffer;

interface SignedQuery {
  /** In place of an answer. */
  readonly rcode?: 'FORMERR' | 'NOTAUTH';
  readonly sign?: Sign;
}

/**
 *     the query                                            rcode       TSIG of the response
 *     has no TSIG                                          as usual    none
 *     has a malformed TSIG, or one before another record   FORMERR     none
 *     has an unknown key, or a wrong MAC                   NOTAUTH     BADKEY or BADSIG, without a MAC
 *     has a time that differs, or a truncated MAC          NOTAUTH     BADTIME or BADTRUNC, signed
 *     is signed with a key                                 as usual    signed
 *
 * `packet`: at least a header. It may be overwritten afterwards.
 */
export function readSignedQuery(packet: Uint8Array, { keys, nowSeconds }: QueryKeys): SignedQuery {
  const bytes = Buffer.from(packet);
  const nameEnd = bytes.readUInt16BE(4) === 1 ? skipName(bytes, headerBytes) : undefined;
  const request = nameEnd === undefined ? 'unsigned' : verifyRequest(bytes, keys);
  if (request === 'unsigned') return {};
  if (request === 'malformed') return { rcode: 'FORMERR' };
  if ('error' in request) return { rcode: 'NOTAUTH', sign: (response) => withRejection(response, request, bytes.length) };
  const now = nowSeconds();
  const error = signatureErrorOf(request, now);
  return { ...(error !== 0 && { rcode: 'NOTAUTH' }), sign: (response) => signedFor(request, response, now, error) };
}
