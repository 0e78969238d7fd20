/**
 * Encodes rdata with dns-packet. Names are lower case, complete and uncompressed, as signatures require. Accepts validated values
 * only: dns-packet checks neither names nor lengths.
 */
import { type Answer, encode } from 'dns-packet';
import type { Family } from '../../projections/answers/address-family.ts';

/** Bytes before the rdata of a message with one record at the root: header, root name, type, class, TTL, length. */
const bytesBeforeRdata = 12 + 1 + 2 + 2 + 4 + 2;

/** A record without owner and TTL, as dns-packet defines it. */
export type RecordBody = Answer extends infer A
  ? A extends { readonly type: unknown; readonly data: unknown }
    ? Pick<A, 'type' | 'data'>
    : never
  : never;

export function encodeRdata(body: RecordBody): Buffer {
  return encode({ type: 'response', answers: [{ ...body, name: '.', ttl: 0 } as Answer] }).subarray(bytesBeforeRdata);
}

/** Encodes texts as character-strings. A long one is split; readers of TXT records join them again (RFC 7208 section 3.3). */
export function textRdata(texts: string | readonly string[]): Buffer {
  const chunks = [texts].flat().flatMap(
    (text) =>
      Buffer.from(text)
        .toString('latin1')
        .match(/.{1,255}/gs) ?? [''],
  );
  return Buffer.from(chunks.map((chunk) => String.fromCharCode(chunk.length) + chunk).join(''), 'latin1');
}

/** Encodes an address. IPv4 addresses are frequent, so they do not need dns-packet. */
export function addressRdata(family: Family, address: string): Buffer {
  if (family !== 'A') return encodeRdata({ type: family, data: address });
  const bytes = Buffer.allocUnsafe(4).fill(0);
  for (let at = 0, index = 0; at < address.length; at += 1) {
    if (address[at] === '.') index += 1;
    else bytes[index] = 10 * (bytes[index] as number) + address.charCodeAt(at) - 0x30;
  }
  return bytes;
}
