/**
 * Ownership records: for each record set of opengslb, a TXT record names its owner. Their text resembles that of external-dns, which
 * does not accept it as its own. All of them are in one subtree for each type, so that they also exist for the zone itself:
 *
 *     record set in example.com   TXT record
 *     example.com A               _opengslb-a.example.com
 *     app.example.com AAAA        app._opengslb-aaaa.example.com
 *     *.example.com A             _wildcard._opengslb-a.example.com
 *
 * None is below the name of its record set: a name with records below it exists, so a wildcard would not answer for it after its addresses
 * were deleted (RFC 4592 section 2.2.2).
 */
import type { RecordSet } from './record-target.ts';

type RecordKey = Pick<RecordSet, 'name' | 'type'>;

const types = ['A', 'AAAA'] as const;
const wildcardLabel = '_wildcard';
const textPattern = /^heritage=opengslb,opengslb\/owner=([a-z0-9-]{1,63})$/;

const subtreeOf = (type: RecordKey['type'], zone: string) => `_opengslb-${type.toLowerCase()}.${zone}`;

/** The name of the ownership record of a record set in this zone. */
export function ownershipName({ name, type }: RecordKey, zone: string): string {
  const labels = name.slice(0, -zone.length).replace(/^\*\./, `${wildcardLabel}.`);
  return `${labels}${subtreeOf(type, zone)}`;
}

/** The record set of an ownership record with this name. Undefined: it is no ownership record. */
export function ownedRecordSet(name: string, zone: string): RecordKey | undefined {
  const type = types.find((each) => name === subtreeOf(each, zone) || name.endsWith(`.${subtreeOf(each, zone)}`));
  if (type === undefined) return undefined;
  const labels = name.slice(0, -subtreeOf(type, zone).length);
  return { name: `${labels.startsWith(`${wildcardLabel}.`) ? `*${labels.slice(wildcardLabel.length)}` : labels}${zone}`, type };
}

/** The content of an ownership record, without quotes. */
export function ownershipText(owner: string): string {
  return `heritage=opengslb,opengslb/owner=${owner}`;
}

/** Undefined: this is not the text of an ownership record. */
export function ownerIn(text: string): string | undefined {
  return textPattern.exec(text)?.[1];
}
