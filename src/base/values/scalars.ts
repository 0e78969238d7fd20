/** Shared schemas of small values: service name, address, port, digest. */
import { domainToASCII } from 'node:url';
import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import { isDomainName, isServiceName } from './dns-name.ts';
import { canonicalDuration, durationMs, durationPattern, durationText } from './duration.ts';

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

const addressExpected = 'expected an IP address such as 192.0.2.7 or 2001:db8::7';

const canonicalAddressOr = (message: string) =>
  z.string().transform((text, context) => {
    const canonical = canonicalAddress(text);
    if (canonical !== undefined) return canonical;
    context.issues.push({ code: 'custom', input: text, message });
    return z.NEVER;
  });

/** An IP address, converted to canonical form, so that equal addresses are equal text. */
export const address = canonicalAddressOr(addressExpected);

/** The same, where a DNS name has a setting of its own. */
export const addressBesideName = canonicalAddressOr(`${addressExpected}; write a DNS name as dns_name`);

/** The canonical form of a network: its first address and the prefix length. Undefined if the text is not a network. */
export function canonicalNetwork(text: string): string | undefined {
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
export const network = z.string().transform((text, context) => {
  const canonical = canonicalNetwork(text);
  if (canonical !== undefined) return canonical;
  context.issues.push({ code: 'custom', input: text, message: 'expected a network such as 10.0.0.0/8 or 2001:db8::/32' });
  return z.NEVER;
});

export const port = z.int().min(1).max(65_535);

/** The name of an agent; unique among the agents of an overwatch. */
export const agentName = z.string().min(1).max(128);

/**
 * The name with its international labels as DNS has them (IDNA): `bücher` is `xn--bcher-kva`. A label stays as it is if it contains
 * symbols, or Latin letters beside Cyrillic or Greek ones: these look alike, so it is a typing error.
 */
export function asciiName(name: string): string {
  if (!/[^ -~]/.test(name)) return name;
  const isInternational = (label: string) =>
    /^[\p{L}\p{M}\p{N}_-]+$/u.test(label) && /[^ -~]/.test(label) && !(/[a-z]/i.test(label) && /[\p{sc=Cyrl}\p{sc=Grek}]/u.test(label));
  return name.replace(/[^.]+/g, (label) => (isInternational(label) && domainToASCII(label)) || label);
}

/** Text that is converted to canonical form: ASCII, lower case, without a final dot. */
const canonicalName = (isValid: (name: string) => boolean, expected: string) =>
  z.string().transform((text, context) => {
    const name = asciiName(text).toLowerCase().replace(/\.$/, '');
    if (isValid(name)) return name;
    const [foreign] = /[^ -~]/u.exec(name) ?? [];
    const cause = foreign === undefined ? '' : `, without the character ${codePointText(foreign)}`;
    context.issues.push({ code: 'custom', input: text, message: `${expected}${cause}` });
    return z.NEVER;
  });

/** Such as `U+00A0`. */
export function codePointText(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** A DNS name without a wildcard. */
export const domainName = canonicalName(isDomainName, 'expected a DNS name such as app.example.com');

/** The name of a service, which may be a wildcard. */
export const serviceName = canonicalName(isServiceName, 'expected a DNS name such as app.example.com or *.example.com');

const durationExpected = 'expected a duration such as 500ms, 30s or 5m';

/** Names the cause for a number without a unit, which could mean seconds or milliseconds, and for months and years. */
function notDurationText({ input }: { readonly input?: unknown }): string {
  const text = typeof input === 'number' || typeof input === 'string' ? String(input) : '';
  if (/^\d{1,20}(?:\.\d{1,20})?$/.test(text)) return `expected a duration with its unit: write ${text}s if seconds are meant`;
  if (/\d ?(?:M|mo|months?|y|years?)$/.test(text)) return 'expected m for minutes, or d for days: months and years have no fixed length';
  return durationExpected;
}

/** A duration in text, at least `minMs` milliseconds. Other spellings are converted to the notation of `durationPattern`. */
export function duration(minMs = 0): z.ZodString {
  return z
    .string({ error: notDurationText })
    .overwrite(canonicalDuration)
    .regex(durationPattern, { error: notDurationText })
    .refine((text) => !durationPattern.test(text) || durationMs(text) >= minMs, `expected at least ${durationText(minMs)}`);
}

export const sha256Pattern = /^[0-9a-f]{64}$/;
/** Lower-case hexadecimal SHA-256. */
export const sha256 = z.string().regex(sha256Pattern, 'expected 64 hexadecimal digits');

/** A timestamp: whole milliseconds since 1970, UTC. */
export const timestamp = z.int().nonnegative();

/** A time in JSON: RFC 3339 in UTC, with milliseconds. */
export const isoTime = z.iso.datetime({ precision: 3 });

const statusExpected = 'expected a status such as 204, or a range such as 200-299';

/** One HTTP status, or a range from low to high. A class such as `2xx` and a status as text become ranges. */
export const statusRange = z.union(
  [
    z.int().min(100).max(599),
    z
      .string()
      .overwrite((text) =>
        text
          .replace(/^(\d)xx$/i, (_, digit) => `${digit}00-${digit}99`)
          .replace(/^\d{3}$/, '$&-$&')
          .replace(/^(\d{3}) ?[-–] ?/, '$1-'),
      )
      .regex(/^[1-5]\d\d-[1-5]\d\d$/, statusExpected)
      .refine((text) => !/^\d{3}-\d{3}$/.test(text) || text.slice(0, 3) <= text.slice(4), statusExpected),
  ],
  statusExpected,
);

/** Request headers, with values of the characters that HTTP allows. */
export const httpHeaders = z.record(
  z.string().regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/, 'expected a header name'),
  z.string().regex(/^[\t\x20-\x7e\x80-\xff]*$/, 'expected a header value: one line, without control characters'),
);
