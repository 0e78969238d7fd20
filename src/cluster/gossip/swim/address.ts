/**
 * Member addresses: text internally, 4 or 16 bytes on the wire. Each address has one notation: IPv6 is compressed, and
 * IPv4-mapped IPv6 is never used, because other members treat it as a different address.
 */
import ipaddr from 'ipaddr.js';

export interface Address {
  /** `192.0.2.7` or `2001:db8::7`; never a host name. */
  readonly address: string;
  readonly port: number;
}

/** Converts text to 4 or 16 bytes. Throws if the text is not an address, so it is only used for validated text. */
export function addressBytes(text: string): Uint8Array {
  return Uint8Array.from(ipaddr.process(text).toByteArray());
}

/** Converts 4 or 16 bytes to text; undefined for any other length. */
export function addressOfBytes(bytes: Uint8Array): string | undefined {
  if (bytes.length === 4) return bytes.join('.');
  if (bytes.length !== 16) return undefined;
  const parsed = ipaddr.fromByteArray([...bytes]);
  return parsed instanceof ipaddr.IPv6 && parsed.isIPv4MappedAddress() ? parsed.toIPv4Address().toString() : parsed.toString();
}

export function sameAddress(one: Address, other: Address): boolean {
  return one.port === other.port && one.address === other.address;
}

/** Converts the notation of a socket. An address with a zone is returned unchanged; no member has one. */
export function normalizeMemberAddress(text: string): string {
  if (!text.includes(':') || text.includes('%')) return text;
  return addressOfBytes(addressBytes(text)) ?? text;
}

/** Converts to the notation of a socket: an IPv6 socket sends to IPv4 addresses in their mapped form. */
export function socketAddress(address: string, family: 4 | 6): string {
  return family === 6 && !address.includes(':') ? `::ffff:${address}` : address;
}
