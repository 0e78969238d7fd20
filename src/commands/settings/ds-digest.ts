/**
 * Validates the length of a DS record's digest (RFC 4034 section 5.1.4, RFC 4509, RFC 6605). A digest that was copied
 * incompletely matches no key and makes the zone bogus.
 */
import type { StaticRecord } from '../../events/settings/zones.ts';

type DsRecord = Extract<StaticRecord, { readonly type: 'DS' }>;

/** By digest type. Unknown types may have any length. */
const bytesByType: ReadonlyMap<number, number> = new Map([
  [1, 20],
  [2, 32],
  [4, 48],
]);

/** The actual and the required length; undefined if the length is correct. */
export function wrongDigestLength({
  digest_type: type,
  digest,
}: DsRecord): { readonly bytes: number; readonly expected: number } | undefined {
  const bytes = digest.length / 2;
  const expected = bytesByType.get(type) ?? bytes;
  return bytes === expected ? undefined : { bytes, expected };
}
