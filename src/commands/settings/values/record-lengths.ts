/** The lengths in SSHFP and NAPTR records. Resolvers that parse these types reject a whole response with a malformed one. */
import type { StaticRecord } from '../../../events/settings/zones.ts';
import { type ConfigurationPath, type ConfigurationProblem, error } from '../problem.ts';

type Problems = Iterable<ConfigurationProblem>;

/** By fingerprint type (RFC 4255 section 3.1.2, RFC 6594). */
const fingerprintBytes: Readonly<Record<number, number>> = { 1: 20, 2: 32 };

export function* fingerprintProblems(record: Extract<StaticRecord, { type: 'SSHFP' }>, path: ConfigurationPath): Problems {
  const [expected, bytes] = [fingerprintBytes[record.fingerprint_type], record.fingerprint.length / 2];
  if (expected === undefined || bytes === expected) return;
  const message = `a fingerprint of type ${record.fingerprint_type} has ${expected} bytes, and this one has ${bytes}`;
  yield error([...path, 'fingerprint'], message, 'copy the complete fingerprint and its fingerprint_type');
}

/** A delimiter, a pattern, the delimiter, a replacement, the delimiter, and perhaps `i` (RFC 3402 section 3.2). */
const substitution = /^([^\d\\i])(?:\\.|(?!\1)[^\\])+\1(?:\\.|(?!\1)[^\\])*\1i?$/s;

export function* rewriteProblems(record: Extract<StaticRecord, { type: 'NAPTR' }>, path: ConfigurationPath): Problems {
  for (const field of ['service', 'regexp'] as const)
    if (new TextEncoder().encode(record[field]).length > 255) yield error([...path, field], 'has more than 255 bytes', 'shorten it');
  if (record.regexp !== '' && record.regexp.length <= 255 && !substitution.test(record.regexp))
    yield error([...path, 'regexp'], 'is no substitution', 'write it as !PATTERN!REPLACEMENT!, without quotes');
}
