/**
 * Static records as subjects that can change at run time: all records of one name and type (an RRset), named `www.example.com TXT`. A set
 * belongs to the closest zone above its name, so glue of a nested zone in its parent is in none.
 */

import { createMemo, memoize } from '../../base/memoize.ts';
import { keysToCompare, patched } from '../../base/patched-map.ts';
import { characterStrings } from '../../base/values/record-data.ts';
import type { RecordSettings } from '../../events/configuration/runtime-changes.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';

/** `@` is the zone itself, `www` is relative to it, `www.example.com.` is absolute. Not validated. */
export function ownerName(text: string, zone: string): string {
  if (text === '@') return zone;
  return text.endsWith('.') ? text.slice(0, -1) : `${text}.${zone}`;
}

export function recordSetName({ name, type }: Pick<StaticRecord, 'name' | 'type'>, zone: string): string {
  return `${ownerName(name, zone)} ${type}`;
}

export const ownerOfSet = (name: string): string => name.slice(0, name.indexOf(' '));

/** The longest of the zones that contains the name. */
export function closestZoneName(zones: Pick<ReadonlySet<string>, 'has'>, name: string): string | undefined {
  if (zones.has(name)) return name;
  return name.includes('.') ? closestZoneName(zones, name.slice(name.indexOf('.') + 1)) : undefined;
}

/** The same for equal sets: with absolute names, sorted, and without duplicates. Long texts are split. */
export function recordSetOf(owner: string, records: readonly StaticRecord[]): RecordSettings {
  const split = records.map((record) => (record.type === 'TXT' ? { ...record, text: characterStrings(record.text) } : record));
  if (split.length === 1) return { records: split.map((record) => ({ ...record, name: `${owner}.` })) };
  const texts = split.map((record) => [JSON.stringify({ ...record, name: '' }), { ...record, name: `${owner}.` }] as const);
  return { records: [...new Map(texts)].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, record]) => record) };
}

type ZoneRecords = Pick<Zone, 'name' | 'records'>;
type RecordsByOwner = ReadonlyMap<string, readonly StaticRecord[]>;

/** By the list of records. The index of a list from `withRecordSets` is a patch of the file's. */
const knownOwners = createMemo<Zone['records'], { readonly zone: string; readonly index: RecordsByOwner }>();

export function recordsByOwner({ name, records }: ZoneRecords): RecordsByOwner {
  const known = knownOwners.get(records);
  if (known?.zone === name) return known.index;
  const index = Map.groupBy(records, (record) => ownerName(record.name, name));
  knownOwners.keep(records, { zone: name, index });
  return index;
}

/** Visits the smaller of both: there may be many records, or many zones with a name in each. */
export function recordsOfOwners(zone: ZoneRecords, owners: ReadonlySet<string>): StaticRecord[] {
  const index = recordsByOwner(zone);
  const found = owners.size < index.size ? [...owners] : [...index.keys()].filter((owner) => owners.has(owner));
  return found.flatMap((owner) => index.get(owner) ?? []);
}

/** The owners whose records are other objects in two versions of a zone. A change at run time keeps those of all other records. */
export function* changedOwners(before: ZoneRecords, after: ZoneRecords): Iterable<string> {
  const [these, those] = [recordsByOwner(before), recordsByOwner(after)];
  for (const owner of keysToCompare(these, those)) {
    const [was = [], now = []] = [these.get(owner), those.get(owner)];
    if (was.length !== now.length || was.some((record, index) => record !== now[index])) yield owner;
  }
}

export const zonesByName = memoize((zones: readonly Zone[]): ReadonlyMap<string, Zone> => new Map(zones.map((zone) => [zone.name, zone])));

function recordsOfSet(zones: readonly Zone[], name: string): readonly StaticRecord[] {
  const [byName, owner] = [zonesByName(zones), ownerOfSet(name)];
  const zone = byName.get(closestZoneName(byName, owner) ?? '');
  const type = name.slice(owner.length + 1);
  const records = zone && recordsByOwner(zone).get(owner);
  return records?.filter((record) => record.type === type) ?? [];
}

export function hasRecordSet(zones: readonly Zone[], name: string): boolean {
  return recordsOfSet(zones, name).length > 0;
}

/** The sets that give the name its addresses, and that a load-balanced name therefore replaces. */
export function addressRecordSets(zones: readonly Zone[], owner: string): readonly string[] {
  return ['A', 'AAAA', 'ALIAS', 'CNAME'].map((type) => `${owner} ${type}`).filter((name) => hasRecordSet(zones, name));
}

export function recordSetIn(zones: readonly Zone[], name: string): RecordSettings | undefined {
  const records = recordsOfSet(zones, name);
  return records.length === 0 ? undefined : recordSetOf(ownerOfSet(name), records);
}

/** All of them, in the order of their first records. */
export function recordSetsIn(zones: readonly Zone[]): ReadonlyMap<string, RecordSettings> {
  const sets = new Map<string, StaticRecord[]>();
  for (const [name, record] of recordsOfSets(zones, () => true)) sets.getOrInsertComputed(name, () => []).push(record);
  return new Map(Array.from(sets, ([name, records]) => [name, recordSetOf(ownerOfSet(name), records)]));
}

/** The names of the sets that have a selected record. */
export function recordSetNamesIn(zones: readonly Zone[], isSelected: (record: StaticRecord) => boolean): readonly string[] {
  return [...new Set(Array.from(recordsOfSets(zones, isSelected), ([name]) => name))];
}

function* recordsOfSets(zones: readonly Zone[], isSelected: (record: StaticRecord) => boolean): Iterable<readonly [string, StaticRecord]> {
  const byName = zonesByName(zones);
  for (const zone of zones) {
    for (const record of zone.records.filter(isSelected)) {
      const owner = ownerName(record.name, zone.name);
      if (closestZoneName(byName, owner) === zone.name) yield [`${owner} ${record.type}`, record];
    }
  }
}

interface ChangedSet {
  readonly name: string;
  /** null: removed. */
  readonly settings: RecordSettings | null;
}

/** The zones with these sets instead of their own. No set is named twice. */
export function withRecordSets(zones: readonly Zone[], sets: readonly ChangedSet[]): Zone[] {
  const byName = zonesByName(zones);
  const byZone = Map.groupBy(sets, (set) => closestZoneName(byName, ownerOfSet(set.name)));
  return zones.map((zone) => (byZone.has(zone.name) ? zoneWithSets(zone, byZone.get(zone.name) ?? []) : zone));
}

function zoneWithSets(zone: Zone, sets: readonly ChangedSet[]): Zone {
  const index = recordsByOwner(zone);
  const patch = new Map<string, readonly StaticRecord[] | undefined>();
  const replaced = new Set<StaticRecord>();
  for (const { name, settings } of sets) {
    const owner = ownerOfSet(name);
    const before = (patch.has(owner) ? patch.get(owner) : index.get(owner)) ?? [];
    const type = name.slice(owner.length + 1);
    for (const record of before) if (record.type === type) replaced.add(record);
    const after = before.filter((record) => record.type !== type).concat(settings?.records ?? []);
    patch.set(owner, after.length === 0 ? undefined : after);
  }
  const records = zone.records.filter((record) => !replaced.has(record));
  for (const { settings } of sets) records.push(...(settings?.records ?? []));
  knownOwners.keep(records, { zone: zone.name, index: patched(index, patch) });
  return { ...zone, records };
}
