/**
 * Builds zones from their previous version when only a few static records differ. The nodes of their owners come from zones that have no
 * other records, and all other nodes are shared. The result equals that of `checkedZoneSet`; a property test compares them.
 */
import { patched } from '../../base/patched-map.ts';
import { isSame } from '../../base/plain-data.ts';
import type { Zone as ZoneConfiguration } from '../../events/settings/zones.ts';
import type { ListenSetting } from '../../platform/listen.ts';
import { changedOwners, recordsOfOwners } from '../../projections/configuration/record-sets.ts';
import { isAtOrBelow, type Name, nameOf, parentOf } from '../protocol/names.ts';
import type { Zone, ZoneNode, ZoneSet } from './zone.ts';
import { checkedZoneSet, type ZoneSettings } from './zones.ts';

export interface BuiltZones {
  readonly settings: ZoneSettings;
  readonly listenAddress: ListenSetting;
  readonly set: ZoneSet;
}

/** A removed name is compared with all others, to find those below it. For more changes, new zones cost less. */
const ownersMax = 32;

export function zonesAfter(before: BuiltZones | undefined, settings: ZoneSettings, listenAddress: ListenSetting): BuiltZones {
  const isRelative = before !== undefined && isSame(before.listenAddress, listenAddress) && differInRecords(before.settings, settings);
  const set = (isRelative ? withChangedRecords(before, settings) : undefined) ?? checkedZoneSet(settings, listenAddress);
  return { settings, listenAddress, set };
}

/** Whether everything else is the same. */
function differInRecords(one: ZoneSettings, other: ZoneSettings): boolean {
  const withoutRecords = ({ dns }: ZoneSettings) => ({ ...dns, zones: dns.zones.map((zone) => ({ ...zone, records: [] })) });
  return one.domains === other.domains && one.dns.zones.length > 0 && isSame(withoutRecords(one), withoutRecords(other));
}

/** Undefined: too much differs, or there are problems, which name the place of a record in its zone. */
function withChangedRecords({ settings: old, listenAddress, set }: BuiltZones, { dns }: ZoneSettings): ZoneSet | undefined {
  const changes = dns.zones.map((zone, index) => ({
    zone,
    owners: new Set(changedOwners(old.dns.zones[index] as ZoneConfiguration, zone)),
  }));
  if (set.problems.length > 0 || changes.reduce((sum, { owners }) => sum + owners.size, 0) > ownersMax) return undefined;
  const parts = changes.map(({ zone, owners }) => ({ ...zone, records: recordsOfOwners(zone, owners) }));
  const part = checkedZoneSet({ dns: { ...dns, zones: parts }, domains: [] }, listenAddress);
  if (part.problems.length > 0) return undefined;
  const zones = new Map(set.zones);
  for (const { zone, owners } of changes.filter(({ owners }) => owners.size > 0)) {
    const apex = nameOf(zone.name) as Name;
    const names = Array.from(owners, (owner) => nameOf(owner) as Name);
    zones.set(apex, withNodes(set.zones.get(apex) as Zone, names, part.zones.get(apex) as Zone));
  }
  return { ...set, zones };
}

const empty: ZoneNode = { rrsets: new Map(), service: undefined };

/** `part`: has the records of these names. */
function withNodes(zone: Zone, names: readonly Name[], part: Zone): Zone {
  const patch = new Map<Name, ZoneNode>();
  for (const name of names) patch.set(name, { rrsets: (part.nodes.get(name) ?? empty).rrsets, service: zone.nodes.get(name)?.service });
  for (const name of part.nodes.keys()) if (!zone.nodes.has(name) && !patch.has(name)) patch.set(name, empty);
  let nodes = patched(zone.nodes, patch);
  for (const changed of names) {
    for (let name = changed; name !== zone.apex && isUnused(nodes, name); name = parentOf(name) as Name)
      nodes = patched(nodes, new Map([[name, undefined]]));
  }
  return { ...zone, nodes };
}

/** Whether the name has a node, but no records, no service and no names below it. */
function isUnused(nodes: Zone['nodes'], name: Name): boolean {
  const node = nodes.get(name);
  if (node === undefined || node.rrsets.size > 0 || node.service !== undefined) return false;
  for (const other of nodes.keys()) if (other.length > name.length && other.endsWith(name) && isAtOrBelow(other, name)) return false;
  return true;
}
