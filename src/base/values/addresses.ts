/** Schemas of IP addresses and networks. Apart from the other small values, because their parser is a package that takes time to load. */
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import { spanOfUsual } from '../client-networks.ts';
import { parsedText } from './parsed-text.ts';
import { redaction } from './redaction.ts';

/** Canonical IPv4 notation. Most addresses match it, and addresses are validated often. */
const canonicalIpv4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/;

/**
 * The canonical form of an address: dotted decimal for IPv4, RFC 5952 for IPv6. An IPv4-mapped address such as `::ffff:192.0.2.1` is the
 * IPv4 address in it: no client can use it from an AAAA record. Undefined if the text is not an address.
 */
export function canonicalAddress(text: string): string | undefined {
  if (canonicalIpv4.test(text)) return text;
  if (ipaddr.IPv4.isValidFourPartDecimal(text)) return ipaddr.IPv4.parse(text).toString();
  if (!text.includes(':') || text.includes('%') || !ipaddr.IPv6.isValid(text)) return undefined;
  const parsed = ipaddr.IPv6.parse(text);
  return parsed.isIPv4MappedAddress() ? parsed.toIPv4Address().toString() : parsed.toRFC5952String();
}

export const isSameFamily = (one: string, other: string): boolean => one.includes(':') === other.includes(':');

const addressExpected = 'expected an IP address such as 192.0.2.7 or 2001:db8::7';
const networkExpected = 'expected a network such as 10.0.0.0/8 or 2001:db8::/32';

export const canonicalAddressOr = (message: string) => parsedText(canonicalAddress, () => message).register(redaction, { as: 'pseudonym' });

/** An IP address, converted to canonical form, so that equal addresses are equal text. */
export const address = canonicalAddressOr(addressExpected);

/** The addresses of one host: at most one of each family. */
export const hostAddresses = z
  .array(address)
  .min(1)
  .max(2)
  .refine(([first = '', second]) => second === undefined || !isSameFamily(first, second), 'expected at most one address of each family');

/** An IP address, where a DNS name has a setting of its own. */
export const addressBesideName = canonicalAddressOr(`${addressExpected}; write a DNS name as dns_name`);

/** The canonical form of a network: its first address and the prefix length. Undefined if the text is not a network. */
export function canonicalNetwork(text: string): string | undefined {
  if (spanOfUsual(text) !== undefined) return text;
  const [written = '', prefix = ''] = text.split('/');
  const canonical = canonicalAddress(written);
  if (canonical === undefined || !/^\d{1,3}$/.test(prefix) || text.split('/').length !== 2) return undefined;
  // Not the canonical address: the prefix length belongs to the written family.
  const bytes = ipaddr.parse(written.includes(':') ? written : canonical).toByteArray();
  const length = Number(prefix);
  if (length > 8 * bytes.length) return undefined;
  const first = bytes.map((byte, index) => byte & (0xff00 >> Math.min(8, Math.max(0, length - 8 * index))) & 0xff);
  const address = ipaddr.fromByteArray(first);
  return `${address instanceof ipaddr.IPv6 ? address.toRFC5952String() : address.toString()}/${length}`;
}

/** A network, converted to canonical form. */
export const network = parsedText(canonicalNetwork, () => networkExpected).register(redaction, { as: 'pseudonym' });

/** An address or a network as a network in canonical text; undefined: it is neither. */
export function networkOfClient(text: string): string | undefined {
  const single = canonicalAddress(text);
  return single === undefined ? canonicalNetwork(text) : `${single}/${single.includes(':') ? 128 : 32}`;
}
