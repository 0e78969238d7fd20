/** The static records of a configuration by their name, and what a name resolves to: for comparing the zones before and after a change. */

import type { warningKinds } from '../../base/values/vocabulary.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { type ActiveConfiguration, differInRecordsOnly, namesOf } from '../../projections/configuration/configuration.ts';
import { changedOwners, closestZoneName, ownerName, recordsByOwner, zonesByName } from '../../projections/configuration/record-sets.ts';
import { answeringWildcard, hasWildcards } from '../settings/hidden-names.ts';
import { ancestorsOf } from '../settings/zones.ts';

export interface ComparedZones {
  readonly active: ActiveConfiguration;
  /** The nameservers that have an address from their zone. */
  readonly nameservers: ReadonlySet<string>;
}

/** `labels`: of the nameservers of zones that list none. */
export function comparedZones(active: ActiveConfiguration, labels: readonly string[]): ComparedZones {
  const nameservers = new Set<string>();
  for (const zone of active.configuration.dns.zones) {
    for (const { name, address } of zone.nameservers) if (address !== undefined) nameservers.add(name);
    for (const label of zone.nameservers.length === 0 ? labels : []) nameservers.add(`${label}.${zone.name}`);
  }
  return { active, nameservers };
}

/** With glue, which a zone above its own may have. */
export function staticRecordsAt({ active }: ComparedZones, owner: string): readonly StaticRecord[] {
  const byName = zonesByName(active.configuration.dns.zones);
  return [...ancestorsOf(owner)].flatMap((name) => {
    const zone = byName.get(name);
    return (zone && recordsByOwner(zone).get(owner)) ?? [];
  });
}

export const hasRecords = (zones: ComparedZones, owner: string): boolean => staticRecordsAt(zones, owner).length > 0;

/** Of the selected records. */
export function ownersIn({ active }: ComparedZones, isSelected: (record: StaticRecord, zone: string) => boolean): ReadonlySet<string> {
  const ownersOf = ({ name, records }: Zone) =>
    records.filter((record) => isSelected(record, name)).map((record) => ownerName(record.name, name));
  return new Set(active.configuration.dns.zones.flatMap(ownersOf));
}

type RecordOf<T> = StaticRecord & { readonly type: T };

export function recordsOfType<T extends StaticRecord['type']>(
  zones: ComparedZones,
  owner: string,
  ...types: readonly T[]
): readonly RecordOf<T>[] {
  return staticRecordsAt(zones, owner).filter((record): record is RecordOf<T> => types.includes(record.type as T));
}

export function isLoadBalanced({ active: { domains, aliases } }: ComparedZones, name: string): boolean {
  const domain = domains.get(aliases.get(name) ?? name);
  return domain !== undefined && namesOf(domain).length > 0;
}

export function hasOwnAddress(zones: ComparedZones, name: string): boolean {
  return isLoadBalanced(zones, name) || zones.nameservers.has(name) || recordsOfType(zones, name, 'A', 'AAAA', 'ALIAS', 'CNAME').length > 0;
}

/** As in `dns/protocol/limits.ts`. */
const aliasesMax = 8;

/** The name itself, or the wildcard that answers for it. Undefined: other nameservers answer. */
function answeringOwner(zones: ComparedZones, name: string): string | undefined {
  const zone = closestZoneName(zones.active.zones, name);
  if (zone === undefined) return undefined;
  if ([...ancestorsOf(name)].some((each) => each.length > zone.length && recordsOfType(zones, each, 'NS').length > 0)) return undefined;
  const { configuration } = zones.active;
  return hasOwnAddress(zones, name) || !hasWildcards(configuration) ? name : (answeringWildcard(configuration, name) ?? name);
}

/** The whole name that a record of this owner has as its target. */
export function targetName({ active }: ComparedZones, owner: string, target: string): string {
  return target === '@' ? (closestZoneName(active.zones, owner) ?? owner) : target;
}

/** Whether the name is in these zones, and leads to no address. */
export function lacksAddress(zones: ComparedZones, name: string, aliasesLeft = aliasesMax): boolean {
  const owner = answeringOwner(zones, name);
  if (owner === undefined) return false;
  const [alias] = recordsOfType(zones, owner, 'CNAME');
  if (alias === undefined) return !hasOwnAddress(zones, owner);
  return aliasesLeft === 0 || lacksAddress(zones, targetName(zones, name, alias.target), aliasesLeft - 1);
}

/** The owner whose addresses the name has, after wildcards, CNAME and ALIAS records. Undefined: it is not in these zones. */
export function addressOwner(zones: ComparedZones, name: string, aliasesLeft = aliasesMax): string | undefined {
  const owner = answeringOwner(zones, name);
  const [alias] = owner === undefined ? [] : recordsOfType(zones, owner, 'CNAME', 'ALIAS');
  if (alias === undefined) return owner;
  return aliasesLeft === 0 ? undefined : addressOwner(zones, targetName(zones, name, alias.target), aliasesLeft - 1);
}

export interface ZoneChange {
  readonly before: ComparedZones;
  readonly after: ComparedZones;
  /** The names whose static records may differ. */
  readonly owners: readonly string[];
  /** The names that may lead to other addresses, or have other targets. Undefined: any. */
  readonly affected: ReadonlySet<string> | undefined;
}

export function zoneChange(before: ComparedZones, after: ComparedZones): ZoneChange {
  const [these, those] = [zonesByName(before.active.configuration.dns.zones), zonesByName(after.active.configuration.dns.zones)];
  const changed = [...new Set([...these.keys(), ...those.keys()])].flatMap((name) => [
    ...changedOwners(these.get(name) ?? { name, records: [] }, those.get(name) ?? { name, records: [] }),
  ]);
  const owners = [...new Set([...changed.filter((owner) => hasRecords(before, owner)), ...changed])];
  const isLocal = differInRecordsOnly(before.active, after.active) && !owners.some((owner) => affectsNamesBelow(owner, before, after));
  return { before, after, owners, affected: isLocal ? withReferrers(after, owners) : undefined };
}

/** A delegation or a wildcard answers for other names, and a name that begins or ends to exist decides which wildcard does. */
function affectsNamesBelow(owner: string, before: ComparedZones, after: ComparedZones): boolean {
  if (owner.startsWith('*') || [before, after].some((zones) => recordsOfType(zones, owner, 'NS').length > 0)) return true;
  return hasRecords(before, owner) !== hasRecords(after, owner) && hasWildcards(before.active.configuration);
}

/** Adds the names whose records lead to them. Undefined: a wildcard is among those. */
function withReferrers(zones: ComparedZones, owners: readonly string[]): ReadonlySet<string> | undefined {
  const names = new Set(owners);
  const leadsThere = (record: StaticRecord, zone: string): boolean =>
    'target' in record && names.has(record.target === '@' ? zone : record.target);
  // The longest chain of CNAMEs, and an MX record before it.
  for (let round = 0, known = 0; round <= aliasesMax + 1 && known < names.size; round += 1) {
    known = names.size;
    for (const owner of ownersIn(zones, leadsThere)) names.add(owner);
  }
  return [...names].some((name) => name.startsWith('*')) ? undefined : names;
}

/** The names with a record of this type whose target may lead elsewhere after the change. */
export function affectedOwners({ after, affected }: ZoneChange, type: 'CNAME' | 'MX'): Iterable<string> {
  if (affected === undefined)
    return ownersIn(after, (record) => record.type === type && 'target' in record && !isLoadBalanced(after, record.target));
  return [...affected].filter((owner) => recordsOfType(after, owner, type).length > 0);
}

/** Something that a change does to a zone, and that its author may not intend. */
export interface Finding {
  readonly kind: (typeof warningKinds)[number];
  readonly name: string;
  readonly message: string;
  readonly remedy: string;
  /** The names whose queries it concerns. Omitted: it is not about queries. */
  readonly queried?: readonly string[];
  /** Whether the change needs force. */
  readonly isGuarded: boolean;
}
