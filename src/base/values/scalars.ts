/** Shared schemas of small values: service name, duration, port, digest. */
import { domainToASCII } from 'node:url';
import { z } from 'zod';
import { isDomainName, isRecordName, isRecordTarget, isServiceName } from './dns-name.ts';
import { canonicalDuration, durationMs, durationPattern, durationText } from './duration.ts';
import { redaction } from './redaction.ts';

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
  z
    .string()
    .transform((text, context) => {
      const name = asciiName(text).toLowerCase().replace(/\.$/, '');
      if (isValid(name)) return name;
      const [foreign] = /[^ -~]/u.exec(name) ?? [];
      const cause = foreign === undefined ? '' : `, without the character ${codePointText(foreign)}`;
      context.issues.push({ code: 'custom', input: text, message: `${expected}${cause}` });
      return z.NEVER;
    })
    .register(redaction, { as: 'pseudonym' });

/** Such as `U+00A0`. */
export function codePointText(character: string): string {
  return `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
}

/** A DNS name without a wildcard. */
export const domainName = canonicalName(isDomainName, 'expected a DNS name such as app.example.com');

/** The name of a service, which may be a wildcard. */
export const serviceName = canonicalName(isServiceName, 'expected a DNS name such as app.example.com or *.example.com');

export const recordName = canonicalName(isRecordName, 'expected a DNS name such as app.example.com or *.example.com');
export const recordTarget = canonicalName(isRecordTarget, 'expected a DNS name such as app.example.com');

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
    .refine((text) => !durationPattern.test(text) || durationMs(text) >= minMs, `expected at least ${durationText(minMs)}`)
    .register(redaction, { as: 'kept' });
}

/** Lower-case hexadecimal SHA-256. */
export const sha256 = z
  .string()
  .regex(/^[0-9a-f]{64}$/, 'expected 64 hexadecimal digits')
  .register(redaction, { as: 'pseudonym' });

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
      .refine((text) => !/^\d{3}-\d{3}$/.test(text) || text.slice(0, 3) <= text.slice(4), statusExpected)
      .register(redaction, { as: 'kept' }),
  ],
  statusExpected,
);

/** Request headers, with values of the characters that HTTP allows. */
export const httpHeaders = z.record(
  z
    .string()
    .regex(/^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/, 'expected a header name')
    .register(redaction, { as: 'pseudonym' }),
  z
    .string()
    .regex(/^[\t\x20-\x7e\x80-\xff]*$/, 'expected a header value: one line, without control characters')
    .register(redaction, { as: 'pseudonym' }),
);
