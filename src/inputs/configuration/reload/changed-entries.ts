/**
 * Divides the difference between a file and the accepted one into entries, each of which a start can keep in its accepted form. Parts
 * that replace each other are one entry, because no guard protects a static record whose successor is left out.
 *
 *     the part that differs                                            its entry
 *     a served setting, or the settings of a region or a zone          its own
 *     a name or record that comes or goes with a zone                  that zone
 *     the same at or below a changed delegation                        that NS record set
 *     an alias that is a name or has address records on one side       the name that has the alias
 *     address records that a wildcard replaces                         that wildcard
 *     a name with its servers and token, or its address records        that name
 *     any other record set                                             its own
 */
import { isSame, valueAt } from '../../../base/plain-data.ts';
import { answeringWildcard } from '../../../commands/settings/hidden-names.ts';
import { ancestorsOf } from '../../../commands/settings/zones.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { withFileDefaults } from '../../../events/settings/file-defaults.ts';
import { withoutServers } from '../../../projections/configuration/compact-configuration.ts';
import { namesIn } from '../../../projections/configuration/configuration.ts';
import { closestZoneName, ownerName, recordSetName } from '../../../projections/configuration/record-sets.ts';
import { withSecretsOf } from './kept-secrets.ts';
import { combined, servedSettings, withServedSettings } from './served-settings.ts';

export interface ChangedEntries {
  /** Maps a label such as `name www.example.com` to the names by which a guard may refer to the entry. No entry needs a later one. */
  readonly entries: ReadonlyMap<string, readonly string[]>;
  /** Returns the file with the accepted form of the entries that have these labels. */
  keeping(labels: ReadonlySet<string>): Configuration;
}

interface Part {
  readonly kind: 'setting' | 'region' | 'zone' | 'name' | 'record';
  readonly name: string;
  readonly type?: string;
  readonly value: unknown;
}

export function changedEntries(file: Configuration, stored: Configuration): ChangedEntries {
  const accepted = withSecretsOf(file, withFileDefaults(combined(file, stored)));
  const [old, now] = [partsOf(accepted), partsOf(file)];
  const changed = [...new Map([...old, ...now])].filter(([key]) => !isSame(old.get(key)?.value, now.get(key)?.value));
  const labelOf = entryFinder(file, accepted, new Map(changed));
  // A name needs its region and zone, so these come first and go last.
  function turnOf([key, { kind }]: (typeof changed)[number]): number {
    if (kind === 'name' || kind === 'record') return 1;
    return now.has(key) ? 0 : 2;
  }
  const parts = changed
    .toSorted((one, other) => turnOf(one) - turnOf(other))
    .map(([key, part]) => ({ key, ...part, label: labelOf(part, old.has(key) && now.has(key)) }));
  const byEntry = Map.groupBy(parts, ({ label }) => label);
  return {
    entries: new Map(Array.from(byEntry, ([label, own]) => [label, own.flatMap(({ kind, name }) => (kind === 'region' ? [] : name))])),
    keeping(labels) {
      if (labels.size === 0) return file;
      return withServedSettings(file, mixed(file, accepted, new Set(parts.flatMap(({ key, label }) => (labels.has(label) ? [] : key)))));
    },
  };
}

const recordKey = (zone: string, record: Parameters<typeof recordSetName>[0]): string => `record ${recordSetName(record, zone)} in ${zone}`;

function partsOf(configuration: Configuration): ReadonlyMap<string, Part> {
  const { regions, domains, dns, overwatch } = configuration;
  const parts = new Map<string, Part>();
  const add = (kind: Part['kind'], name: string, value: unknown) => parts.set(`${kind} ${name}`, { kind, name, value });
  for (const [name, paths] of Object.entries(servedSettings)) {
    const values = paths.map((path) => valueAt(configuration, path.split('.')));
    add('setting', name, values);
  }
  for (const region of regions) add('region', region.name, withoutServers(region));
  for (const { records, ...zone } of dns.zones) {
    add('zone', zone.name, zone);
    for (const [key, value] of Map.groupBy(records, (record) => recordKey(zone.name, record))) {
      const [first] = value;
      if (first !== undefined) parts.set(key, { kind: 'record', name: ownerName(first.name, zone.name), type: first.type, value });
    }
  }
  const listed = regions
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
    .flatMap(({ name, servers }) => servers.map((server) => ({ region: name, server })));
  const servers = Map.groupBy(listed, ({ server }) => server.service);
  const byName = new Map(domains.map((domain) => [domain.name, domain]));
  for (const name of new Set([...byName.keys(), ...Object.keys(overwatch.agent_tokens)]))
    add('name', name, [byName.get(name), servers.get(name), Object.hasOwn(overwatch.agent_tokens, name)]);
  return parts;
}

/** Implements the table above. `isInBoth`: both files have the part. */
function entryFinder(file: Configuration, accepted: Configuration, changed: ReadonlyMap<string, Part>) {
  const [old, now] = [namesIn(accepted), namesIn(file)];
  const listedZones = ({ dns }: Configuration) => new Set(dns.zones.map(({ name }) => name));
  const movingZones = listedZones(file).symmetricDifference(listedZones(accepted));
  const cuts = new Set(Array.from(changed.values()).flatMap(({ name, type }) => (type === 'NS' ? name : [])));
  const hasOwnAddress = new Set(
    file.dns.zones.flatMap((zone) => zone.records.flatMap(({ name, type }) => (isAddress(type) ? ownerName(name, zone.name) : []))),
  );
  return ({ kind, name, type }: Part, isInBoth: boolean): string => {
    if (kind !== 'name' && kind !== 'record') return `${kind} ${name}`;
    const zone = [now, old].map(({ zones }) => closestZoneName(zones, name)).find((each) => each !== undefined && movingZones.has(each));
    if (zone !== undefined && !isInBoth) return `zone ${zone}`;
    const cut = [...ancestorsOf(name)].findLast((each) => cuts.has(each));
    if (cut !== undefined && !isInBoth) return `record ${cut} NS`;
    if (type !== undefined && !isAddress(type)) return `record ${name} ${type}`;
    const isLost = kind === 'record' && !hasOwnAddress.has(name) && !now.domains.has(name);
    return `name ${now.aliases.get(name) ?? old.aliases.get(name) ?? (isLost ? answeringWildcard(file, name) : undefined) ?? name}`;
  };
}

const isAddress = (type: string): boolean => ['A', 'AAAA', 'ALIAS', 'CNAME'].includes(type);

/** Returns the accepted configuration with the parts of the file that have the keys in `taken`. */
function mixed(file: Configuration, accepted: Configuration, taken: ReadonlySet<string>): Configuration {
  /** Several items may have one key. */
  const items = <T>(old: readonly T[] = [], now: readonly T[] = [], keyOf: (item: T) => string): T[] => [
    ...old.filter((item) => !taken.has(keyOf(item))),
    ...now.filter((item) => taken.has(keyOf(item))),
  ];
  /** Each item stays in its place, because the first zone gives its nameservers to others. */
  function named<T extends { readonly name: string }>(kind: Part['kind'], old: readonly T[], now: readonly T[]) {
    const [before, after] = [old, now].map((list) => new Map(list.map((item) => [item.name, item])));
    return [...new Set([...old, ...now].map(({ name }) => name))].flatMap((name) => {
      const [was, is] = [before?.get(name), after?.get(name)];
      const item = taken.has(`${kind} ${name}`) ? is : was;
      return item === undefined ? [] : [{ item, was, is }];
    });
  }
  const regions = named('region', accepted.regions, file.regions).map(({ item, was, is }) => ({
    ...withoutServers(item),
    servers: items(was?.servers, is?.servers, ({ service }) => `name ${service}`),
  }));
  const zones = named('zone', accepted.dns.zones, file.dns.zones).map(({ item, was, is }) => ({
    ...item,
    records: items(was?.records, is?.records, (record) => recordKey(item.name, record)),
  }));
  const domains = named('name', accepted.domains, file.domains).map(({ item }) => item);
  const tokens = Object.entries(accepted.overwatch.agent_tokens).filter(([name]) => !taken.has(`name ${name}`));
  const overwatch = { ...accepted.overwatch, agent_tokens: Object.fromEntries(tokens) };
  return Object.entries(servedSettings)
    .flatMap(([name, paths]) => (taken.has(`setting ${name}`) ? paths : []))
    .map((path) => path.split('.'))
    .reduce((all, path) => withValue(all, path, valueAt(file, path)), {
      ...accepted,
      regions,
      domains,
      dns: { ...accepted.dns, zones },
      overwatch,
    });
}

function withValue<T>(data: T, [key = '', ...rest]: readonly string[], value: unknown): T {
  return { ...data, [key]: rest.length === 0 ? value : withValue(valueAt(data, [key]), rest, value) };
}
