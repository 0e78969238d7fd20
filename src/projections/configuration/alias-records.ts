/**
 * The ALIAS records of a configuration, and where each gets its addresses. A target in the zones of this node is read from them: a
 * resolver would ask the previous provider of a zone that is moving here, or this node itself.
 *
 *     the target, or the wildcard that matches it       source
 *     is outside the zones, or delegated                a lookup
 *     has a CNAME or an ALIAS                           that of its target
 *     is load-balanced                                  that service; none if it may answer with a CNAME
 *     has addresses, or is a listed nameserver          these
 *     any other                                         a lookup, because the zone may still, or already, be at another provider
 */
import { memoize } from '../../base/memoize.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { type ActiveConfiguration, cnameTargetsOf, namesOf } from './configuration.ts';
import { closestZoneName, ownerName, recordsByOwner, zonesByName } from './record-sets.ts';

export type AliasSource =
  | { readonly kind: 'lookup'; readonly name: string; readonly isMissingHere?: true }
  | { readonly kind: 'service'; readonly service: string }
  | { readonly kind: 'addresses'; readonly addresses: readonly string[] }
  | { readonly kind: 'none'; readonly reason: string };

export interface AliasRecord {
  readonly owner: string;
  readonly target: string;
  readonly ttlSeconds: number;
  readonly source: AliasSource;
}

/** As in `dns/protocol/limits.ts`. */
const aliasesMax = 8;

const aliasesAmong = memoize((records: Zone['records']) => records.filter((record) => record.type === 'ALIAS'));

/** By owner. */
export const aliasRecordsOf = memoize((active: ActiveConfiguration): ReadonlyMap<string, AliasRecord> => {
  const { zones, default_ttl: defaultTtlSeconds } = active.configuration.dns;
  const aliases = new Map<string, AliasRecord>();
  for (const zone of zones) {
    for (const record of aliasesAmong(zone.records)) {
      const [owner, target] = [ownerName(record.name, zone.name), targetIn(zone, record.target)];
      aliases.set(owner, { owner, target, ttlSeconds: record.ttl ?? defaultTtlSeconds, source: sourceOf(active, target, aliasesMax) });
    }
  }
  return aliases;
});

/** The names that are looked up for the aliases. */
export const aliasLookupsOf = memoize((active: ActiveConfiguration): ReadonlySet<string> => {
  return new Set([...aliasRecordsOf(active).values()].flatMap(({ source }) => (source.kind === 'lookup' ? [source.name] : [])));
});

/** The name outside the zones, or below a delegation, that is looked up for an alias. */
export function outsideTargetOf(active: ActiveConfiguration, owner: string): string | undefined {
  const source = aliasRecordsOf(active).get(owner)?.source;
  return source?.kind === 'lookup' && !source.isMissingHere ? source.name : undefined;
}

const targetIn = (zone: Zone, target: string): string => (target === '@' ? zone.name : target);
const parentName = (name: string): string => name.slice(name.indexOf('.') + 1);

/** Implements the table above. */
function sourceOf(active: ActiveConfiguration, name: string, aliasesLeft: number): AliasSource {
  const zones = zonesByName(active.configuration.dns.zones);
  const zone = zones.get(closestZoneName(zones, name) ?? '');
  if (zone === undefined || isDelegated(zone, name)) return { kind: 'lookup', name };
  const owner = matchingOwner(active, zone, name);
  const records = recordsByOwner(zone).get(owner) ?? [];
  const next = records.find((record) => record.type === 'CNAME' || record.type === 'ALIAS');
  if (next !== undefined) {
    if (aliasesLeft === 0) return { kind: 'none', reason: `its chain of aliases is a loop, or has more than ${aliasesMax} names` };
    return sourceOf(active, targetIn(zone, next.target), aliasesLeft - 1);
  }
  const domain = domainAt(active, owner);
  if (domain !== undefined) {
    const mayBeCname = domain.fallback_cname !== undefined || cnameTargetsOf(active, domain.name).length > 0;
    return mayBeCname ? { kind: 'none', reason: `${name} may answer with a CNAME` } : { kind: 'service', service: domain.name };
  }
  const addresses = addressesAt(zone, owner, records);
  return addresses.length > 0 ? { kind: 'addresses', addresses } : { kind: 'lookup', name, isMissingHere: true };
}

function isDelegated(zone: Zone, name: string): boolean {
  if (name === zone.name) return false;
  const records = recordsByOwner(zone).get(name) ?? [];
  return records.some(({ type }) => type === 'NS') || isDelegated(zone, parentName(name));
}

/** A domain behind a wildcard has no name in DNS. */
function domainAt({ domains, aliases }: ActiveConfiguration, name: string): Domain | undefined {
  const domain = domains.get(aliases.get(name) ?? name);
  return domain?.behind === undefined ? domain : undefined;
}

/** Those of the A and AAAA records of a name. */
export function staticAddressesOf(active: ActiveConfiguration, name: string): readonly string[] {
  const zones = zonesByName(active.configuration.dns.zones);
  const zone = zones.get(closestZoneName(zones, name) ?? '');
  return zone === undefined ? [] : addressesAt(zone, name, recordsByOwner(zone).get(name) ?? []);
}

function addressesAt({ nameservers }: Zone, owner: string, records: readonly StaticRecord[]): readonly string[] {
  const written = [
    ...records.flatMap((record) => ('address' in record ? [record.address] : [])),
    ...nameservers.flatMap(({ name, address }) => (name === owner && address !== undefined ? [address] : [])),
  ];
  return [...new Set(written.flatMap((address) => canonicalAddress(address) ?? []))].sort();
}

/** The name if it exists, otherwise the wildcard below its closest ancestor that does (RFC 4592 section 3.3.1). */
function matchingOwner(active: ActiveConfiguration, zone: Zone, name: string): string {
  if (recordsByOwner(zone).has(name) || domainAt(active, name) !== undefined) return name;
  const existing = existingNames(active);
  let encloser = name;
  while (encloser !== zone.name && !existing.has(encloser)) encloser = parentName(encloser);
  return encloser === name ? name : `*.${encloser}`;
}

/** With empty non-terminals. It visits all names, so only a target without records of its own needs it. */
const existingNames = memoize(({ configuration: { dns, domains } }: ActiveConfiguration): ReadonlySet<string> => {
  const ofZones = dns.zones.flatMap((zone) => [...recordsByOwner(zone).keys(), ...zone.nameservers.map(({ name }) => name)]);
  const names = new Set([...ofZones, ...domains.flatMap(namesOf)]);
  // The loop also reaches the names that it adds.
  for (const name of names) names.add(parentName(name));
  return names;
});
