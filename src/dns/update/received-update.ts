/**
 * The server's side of a dynamic update (RFC 2136): authenticates it, reads it and encodes the response. Before the MAC is verified, no
 * response is longer than its request. No input throws (I9).
 */
import { dnsLimits } from '../protocol/limits.ts';
import { type Name, readName } from '../protocol/names.ts';
import { headerBytes } from '../protocol/wire.ts';
import { numbers16, opcodes, rcodes } from './message.ts';
import { signedFor, type VerifiedRequest, verifyRequest, withRejection } from './signed-request.ts';
import type { TsigKey } from './tsig.ts';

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

export interface AuthenticatedUpdate extends VerifiedRequest {
  readonly bytes: Buffer;
  readonly zone: { readonly name: Name; readonly type: number; readonly class: number; readonly end: number };
}

/**
 * The update, or the response that rejects it (RFC 8945 section 5.2):
 *
 *     the request                                          response
 *     is too long, or has too many records                 REFUSED
 *     is malformed, as `verifyRequest` defines it          FORMERR
 *     has no TSIG                                          REFUSED
 *     has an unknown key, or a wrong MAC                   NOTAUTH with BADKEY or BADSIG, unsigned
 */
export function authenticate(packet: Uint8Array, keys: readonly TsigKey[]): AuthenticatedUpdate | Buffer {
  const bytes = Buffer.from(packet.buffer, packet.byteOffset, packet.byteLength);
  const [zones, prerequisites = 0, updates = 0, additionals = 0] = [4, 6, 8, 10].map((at) => bytes.readUInt16BE(at));
  const count = prerequisites + updates + additionals;
  const name = zones === 1 ? readName(bytes, headerBytes) : undefined;
  if (name === undefined || name.end + 4 > bytes.length) return responseTo(bytes, headerBytes, 'FORMERR');
  const zone = { name: name.name, type: bytes.readUInt16BE(name.end), class: bytes.readUInt16BE(name.end + 2), end: name.end + 4 };
  const plain = (rcode: UpdateRcode) => responseTo(bytes, zone.end, rcode);
  if (count > dnsLimits.updateRecordsMax || bytes.length > dnsLimits.queryBytesMax) return plain('REFUSED');
  const request = verifyRequest(bytes, () => keys);
  if (request === 'unsigned') return plain('REFUSED');
  if (request === 'malformed') return plain('FORMERR');
  return 'error' in request ? withRejection(plain('NOTAUTH'), request, bytes.length) : { bytes, zone, ...request };
}

/** With the zone section, if it ends after the header. */
function responseTo(request: Buffer, zoneEnd: number, rcode: UpdateRcode): Buffer {
  const flags = 0x8000 | (opcodes.update << 11) | rcodes[rcode];
  const header = numbers16(request.readUInt16BE(0), flags, zoneEnd > headerBytes ? 1 : 0, 0, 0, 0);
  return Buffer.concat([header, request.subarray(headerBytes, zoneEnd)]);
}

export function signedResponse(update: AuthenticatedUpdate, rcode: UpdateRcode, nowSeconds: number, error = 0): Buffer {
  return signedFor(update, responseTo(update.bytes, update.zone.end, rcode), nowSeconds, error);
}
