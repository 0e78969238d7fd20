/**
 * Builds zones from their previous version when only a few static records and domains differ. The nodes of their names come from zones
 * that have no other names, and all other nodes are shared. The result equals that of `checkedZoneSet`; a property test compares them.
 */
import { itemsOnlyIn } from '../../base/lists.ts';
import { patched } from '../../base/patched-map.ts';
import { isSame } from '../../base/plain-data.ts';
import type { Zone as ZoneConfiguration } from '../../events/settings/zones.ts';
import type { ListenSetting } from '../../platform/listen.ts';
import { namesOf } from '../../projections/configuration/configuration.ts';
import { changedOwners, recordsOfOwners } from '../../projections/configuration/record-sets.ts';
import { isAtOrBelow, type Name, nameOf, parentOf } from '../protocol/names.ts';
import { closestZone, type Zone, type ZoneNode, type ZoneSet } from './zone.ts';
import { checkedZoneSet, type ZoneSettings } from './zones.ts';

export interface BuiltZones {
  readonly settings: ZoneSettings;
  readonly listenAddress: ListenSetting;
  readonly set: ZoneSet;
}

/** A removed name is compared with all others, to find those below it. For more changes, new zones cost less. */
const ownersMax = 32;

export function zonesAfter(before: BuiltZones | undefined, settings: ZoneSettings, listenAddress: ListenSetting): BuiltZones {
  const isRelative = before !== undefined && isSame(before.listenAddress, listenAddress) && differInNames(before.settings, settings);
  const set = (isRelative ? withChangedNames(before, settings) : undefined) ?? checkedZoneSet(settings, listenAddress);
  return { settings, listenAddress, set };
}

/** Whether everything but records and domains is the same. */
function differInNames(one: ZoneSettings, other: ZoneSettings): boolean {
  const withoutRecords = ({ dns }: ZoneSettings) => ({ ...dns, zones: dns.zones.map((zone) => ({ ...zone, records: [] })) });
  return one.dns.zones.length > 0 && isSame(withoutRecords(one), withoutRecords(other));
}

/** Undefined: too much differs, or there are problems, which name the place of a record in its zone. */
function withChangedNames({ settings: old, listenAddress, set }: BuiltZones, settings: ZoneSettings): ZoneSet | undefined {
  const { dns, domains } = settings;
  const [removed, added] = [itemsOnlyIn(old.domains, domains), itemsOnlyIn(domains, old.domains)];
  if (set.problems.length > 0 || removed.length + added.length > ownersMax) return undefined;
  const services = new Set([...removed, ...added].flatMap(namesOf));
  const changes = dns.zones.map((zone, index) => {
    const own = [...services].filter((service) => zoneOf(set, service)?.name === zone.name);
    return { zone, owners: new Set([...changedOwners(old.dns.zones[index] as ZoneConfiguration, zone), ...own]) };
  });
  if (changes.reduce((sum, { owners }) => sum + owners.size, 0) > ownersMax) return undefined;
  const parts = changes.map(({ zone, owners }) => ({ ...zone, records: recordsOfOwners(zone, owners) }));
  const part = checkedZoneSet({ dns: { ...dns, zones: parts }, domains: [...added] }, listenAddress);
  if (part.problems.length > 0) return undefined;
  const zones = new Map(set.zones);
  for (const { zone, owners } of changes.filter(({ owners }) => owners.size > 0)) {
    const apex = nameOf(zone.name) as Name;
    const [before, ofPart] = [set.zones.get(apex) as Zone, part.zones.get(apex) as Zone];
    const ttlSeconds = Math.min(before.serviceTtlSeconds ?? Infinity, ofPart.serviceTtlSeconds ?? Infinity);
    if (ttlSeconds !== Infinity && !hasServiceWithTtl(set, before, settings, ttlSeconds)) return undefined;
    const nodes = changedNodes(before, owners, services, ofPart);
    zones.set(apex, { ...before, nodes, ...(ttlSeconds !== Infinity && { serviceTtlSeconds: ttlSeconds }) });
  }
  return { ...set, zones };
}

function zoneOf({ zones }: ZoneSet, service: string): Zone | undefined {
  const name = nameOf(service);
  return name && closestZone(zones, name);
}

/** The shortest TTL of a zone is unknown if the last domain with it was changed or removed. */
function hasServiceWithTtl(set: ZoneSet, zone: Zone, { dns, domains }: ZoneSettings, ttlSeconds: number): boolean {
  const isInZone = (service: string): boolean => service.endsWith(zone.name) && zoneOf(set, service) === zone;
  return domains.some((domain) => (domain.ttl ?? dns.default_ttl) === ttlSeconds && namesOf(domain).some(isInZone));
}

const empty: ZoneNode = { rrsets: new Map(), service: undefined };

/** `part`: has the records of these owners, and those of the changed `services` that still exist. */
function changedNodes(zone: Zone, owners: ReadonlySet<string>, services: ReadonlySet<string>, part: Zone): Zone['nodes'] {
  const patch = new Map<Name, ZoneNode>();
  for (const owner of owners) {
    const name = nameOf(owner) as Name;
    const { service } = (services.has(owner) ? part : zone).nodes.get(name) ?? empty;
    patch.set(name, { rrsets: (part.nodes.get(name) ?? empty).rrsets, service });
  }
  const names = [...patch.keys()];
  for (const name of part.nodes.keys()) if (!zone.nodes.has(name) && !patch.has(name)) patch.set(name, empty);
  let nodes = patched(zone.nodes, patch);
  for (const changed of names) {
    for (let name = changed; name !== zone.apex && isUnused(nodes, name); name = parentOf(name) as Name)
      nodes = patched(nodes, new Map([[name, undefined]]));
  }
  return nodes;
}

/** Whether the name has a node, but no records, no service and no names below it. */
function isUnused(nodes: Zone['nodes'], name: Name): boolean {
  const node = nodes.get(name);
  if (node === undefined || node.rrsets.size > 0 || node.service !== undefined) return false;
  for (const other of nodes.keys()) if (other.length > name.length && other.endsWith(name) && isAtOrBelow(other, name)) return false;
  return true;
}
