/**
 * The keys of other signers: DNSKEY records at the apex of a zone, which join its own keys while the zone moves (RFC 6781 section 4.3.5) or
 * has several providers (RFC 8901). They are static records, so they are shared and compared as such, and key sync never sees them.
 */
import type { StaticRecord } from '../../events/settings/zones.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { recordsByOwner, zonesByName } from '../configuration/record-sets.ts';

export type ForeignKey = Extract<StaticRecord, { readonly type: 'DNSKEY' }>;

export function foreignKeysOf(active: ActiveConfiguration | undefined, zone: string): readonly ForeignKey[] {
  const settings = active && zonesByName(active.configuration.dns.zones).get(zone);
  return (settings && recordsByOwner(settings).get(zone))?.filter((record) => record.type === 'DNSKEY') ?? [];
}

export function publicKeyBytes({ public_key: text }: Pick<ForeignKey, 'public_key'>): number {
  return Math.floor((3 * text.replace(/=+$/, '').length) / 4);
}
