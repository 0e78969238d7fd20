/**
 * Zones, domains, regions and static records that were changed at run time, by API. The active configuration follows from the configuration file and these
 * changes:
 *
 *     changed at run time   in the file   active
 *     no                    yes           the settings of the file
 *     changed               any           the changed settings
 *     removed               yes           none
 *     suspended             any           as without the change
 *
 * A change remains until it is reset. A new configuration file resets the changes that it replaces, and suspends those that do not fit to
 * it: `commands/configuration/replaced-changes.ts`.
 * Servers belong to the file, except for added ones with a DNS name. Those whose domain was removed, or no longer uses their region, are not active either.
 */

import { createMemo, memoize } from '../../base/memoize.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import type { DomainSettings, NamedServerSettings, RecordSettings, RegionSettings } from '../../events/configuration/runtime-changes.ts';
import { type Affecting, affects, type Event, type EventOf, type NewEventOf } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Region } from '../../events/settings/regions.ts';
import { withoutServers, withSettings } from './compact-configuration.ts';
import { type ActiveConfiguration, activeConfigurationOf, type LookupTables, namesIn } from './configuration.ts';
import { type DiscoveredDomains, withDiscovered } from './discovered-domains.ts';
import { publishersWithZones } from './provider-zone.ts';
import { hasRecordSet, withRecordSets } from './record-sets.ts';

export interface RuntimeChange<Settings> {
  readonly name: string;
  /** null: removed. */
  readonly settings: Settings | null;
  /** The event that changed it last. */
  readonly position: number;
  readonly at: number;
  /** Why it does not apply; undefined: it applies. */
  readonly suspended?: string | undefined;
}

/** Sorted by name, and replaced as a whole. */
export interface RuntimeChanges {
  readonly domains: readonly RuntimeChange<DomainSettings>[];
  readonly regions: readonly RuntimeChange<RegionSettings>[];
  /** Omitted: none. */
  readonly records?: readonly RuntimeChange<RecordSettings>[] | undefined;
  readonly zones?: readonly RuntimeChange<Record<string, never>>[] | undefined;
  /** Only those with a DNS name, and none of the file. */
  readonly servers?: readonly RuntimeChange<NamedServerSettings>[] | undefined;
}

export const noChanges: RuntimeChanges = { domains: [], regions: [] };

export function hasChanges({ domains, regions, records = [], zones = [], servers = [] }: RuntimeChanges): boolean {
  return domains.length + regions.length + records.length + zones.length + servers.length > 0;
}

/** Those that apply. */
export const activeChanges = (changes: RuntimeChanges): RuntimeChanges => selected(changes, false);
export const suspendedChanges = (changes: RuntimeChanges): RuntimeChanges => selected(changes, true);

function selected({ domains, regions, records, zones, servers }: RuntimeChanges, areSuspended: boolean): RuntimeChanges {
  const isSelected = ({ suspended }: RuntimeChange<unknown>) => (suspended !== undefined) === areSuspended;
  return {
    domains: domains.filter(isSelected),
    regions: regions.filter(isSelected),
    ...(records && { records: records.filter(isSelected) }),
    ...(zones && { zones: zones.filter(isSelected) }),
    ...(servers && { servers: servers.filter(isSelected) }),
  };
}

/** Regions first, because domains refer to them. */
export const changedSections = ['region', 'zone', 'domain', 'record', 'server'] as const;

interface ChangedSubject {
  readonly section: (typeof changedSections)[number];
  readonly name: string;
}

export function listOfChanges(changes: RuntimeChanges): readonly (ChangedSubject & RuntimeChange<object>)[] {
  return changedSections.flatMap((section) => (changes[`${section}s`] ?? []).map((change) => ({ ...change, section })));
}

/** What an event does to one subject. */
export type Edit = ChangedSubject &
  (
    | { readonly action: 'changed'; readonly settings: object | null }
    | { readonly action: 'reset'; readonly reason: string | null }
    | { readonly action: 'suspended'; readonly reason: string }
  );

/** One event for several, because each rebuilds the tables of all names. */
export function editEvent(edits: readonly Edit[]): NewEventOf<RuntimeChangeEvent['type']> {
  const [only] = edits;
  if (only !== undefined && edits.length === 1 && (only.section === 'domain' || only.section === 'region')) {
    const { section, action, ...data } = only;
    return { type: `${section}.${action}`, data } as NewEventOf<RuntimeChangeEvent['type']>;
  }
  const of = (wanted: ChangedSubject['section']) => {
    const lists: Record<string, unknown[]> = { changed: [], reset: [] };
    for (const { section, action, ...data } of edits) {
      if (section !== wanted) continue;
      if ('reason' in data && data.reason === null) lists.reset?.push(data.name);
      else (lists[action === 'reset' ? 'replaced' : action] ??= []).push(data);
    }
    return lists;
  };
  const has = (wanted: ChangedSubject['section']): boolean => edits.some(({ section }) => section === wanted);
  const data = {
    domains: of('domain'),
    regions: of('region'),
    ...(has('record') && { records: of('record') }),
    ...(has('zone') && { zones: of('zone') }),
    ...(has('server') && { servers: of('server') }),
  };
  return { type: 'configuration.changed', data } as NewEventOf<'configuration.changed'>;
}

/** The inverse of `editEvent`. */
export function editsIn(event: Event): readonly Edit[] {
  if (!changesConfiguration(event) || event.type === 'configuration.applied') return [];
  const lists = listsIn(event);
  return changedSections.flatMap((section): readonly Edit[] => {
    const { changed = [], reset = [], replaced = [], suspended = [] }: Edits<object> = lists[`${section}s`] ?? {};
    return [
      ...changed.map((data) => ({ section, action: 'changed' as const, ...data })),
      ...[...reset.map((name) => ({ name, reason: null })), ...replaced].map((data) => ({ section, action: 'reset' as const, ...data })),
      ...suspended.map((data) => ({ section, action: 'suspended' as const, ...data })),
    ];
  });
}

export type ConfigurationEvent = EventOf<Affecting<'configuration'>>;
export type RuntimeChangeEvent = Exclude<ConfigurationEvent, { type: 'configuration.applied' }>;

/** Whether the event changes domains, regions or other settings. */
export function changesConfiguration(event: Event): event is ConfigurationEvent {
  return affects(event, 'configuration');
}

/** The parts of an event that change the configuration: a new event has no others yet. */
type Placed<E> = E extends ConfigurationEvent ? Pick<E, 'type' | 'data' | 'position' | 'at'> : never;
export type ConfigurationChange = Placed<ConfigurationEvent>;

type Lists = Partial<EventOf<'configuration.changed'>['data']>;

/** An event about one domain or region is a list of one. */
function listsIn({ type, data }: Placed<RuntimeChangeEvent>): Lists {
  if (type === 'configuration.changed') return data;
  const [section, action = ''] = type.split('.');
  return { [`${section}s`]: { [action === 'reset' ? 'replaced' : action]: [data] } };
}

/** `file`: a removed domain or region that the file does not contain needs no change. */
export function changesAfter(changes: RuntimeChanges, event: Placed<RuntimeChangeEvent>, file: LookupTables): RuntimeChanges {
  const lists = listsIn(event);
  const ofFile = { has: (name: string) => hasRecordSet(file.configuration.dns.zones, name) };
  const records = allReplaced(changes.records ?? [], lists.records ?? {}, event, ofFile);
  const zones = allReplaced(changes.zones ?? [], lists.zones ?? {}, event, file.zones);
  const servers = allReplaced(changes.servers ?? [], lists.servers ?? {}, event, new Set());
  return {
    domains: allReplaced(changes.domains, lists.domains ?? {}, event, file.domains),
    regions: allReplaced(changes.regions, lists.regions ?? {}, event, file.regions),
    ...(records.length > 0 && { records }),
    ...(zones.length > 0 && { zones }),
    ...(servers.length > 0 && { servers }),
  };
}

interface Edits<S> {
  readonly changed?: readonly Pick<RuntimeChange<S>, 'name' | 'settings'>[];
  readonly reset?: readonly string[];
  readonly replaced?: readonly { readonly name: string; readonly reason: string }[] | undefined;
  readonly suspended?: Edits<S>['replaced'];
}

function allReplaced<S>(
  changes: readonly RuntimeChange<S>[],
  { changed = [], reset = [], replaced = [], suspended = [] }: Edits<S>,
  { position, at }: Pick<Event, 'position' | 'at'>,
  file: Pick<ReadonlySet<string>, 'has'>,
): readonly RuntimeChange<S>[] {
  const names = new Set([...reset, ...[...changed, ...replaced].map(({ name }) => name)]);
  const reasons = new Map(suspended.map(({ name, reason }) => [name, reason]));
  // Readiness is computed again for all names if the list of changed regions is another object.
  if (names.size + reasons.size === 0) return changes;
  const kept = changes
    .filter(({ name }) => !names.has(name))
    .map((change) => (reasons.has(change.name) ? { ...change, suspended: reasons.get(change.name) } : change));
  const added = changed.filter(({ name, settings }) => settings !== null || file.has(name)).map((change) => ({ ...change, position, at }));
  return [...kept, ...added].sort((a, b) => (a.name < b.name ? -1 : 1));
}

interface Sources {
  readonly configuration: ActiveConfiguration | undefined;
  readonly runtimeChanges: RuntimeChanges;
}

/** The configuration and the changes after an event, without discovered domains. */
export function configurationAfter({ configuration, runtimeChanges }: Sources, event: ConfigurationChange): Sources {
  const { position, at } = event;
  if (event.type === 'configuration.applied')
    return { configuration: withRuntimeChanges(activeConfigurationOf({ ...event.data, position, at }), runtimeChanges), runtimeChanges };
  if (configuration === undefined) return { configuration, runtimeChanges };
  const changes = changesAfter(runtimeChanges, event, configuration.file);
  return { configuration: { ...withRuntimeChanges(configuration, changes), position, at }, runtimeChanges: changes };
}

/** The configuration file with these changes, without discovered domains. */
export function withRuntimeChanges(active: ActiveConfiguration, changes: RuntimeChanges): ActiveConfiguration {
  return { ...active, ...tablesWith(active.file, changes) };
}

/** Completes a restored configuration of the file. */
export function completeConfiguration(state: {
  configuration: ActiveConfiguration | undefined;
  readonly runtimeChanges: RuntimeChanges;
  readonly discovered: DiscoveredDomains;
}): void {
  const { configuration, runtimeChanges, discovered } = state;
  if (configuration === undefined) return;
  state.configuration = withDiscovered(withRuntimeChanges(configuration, runtimeChanges), discovered);
}

/** The last result for each file: a change is previewed several times before it is applied. */
const knownTables = createMemo<LookupTables, { readonly changes: RuntimeChanges; readonly tables: LookupTables }>();

function tablesWith(file: LookupTables, all: RuntimeChanges): LookupTables {
  if (!hasChanges(all)) return file;
  const known = knownTables.get(file);
  if (known !== undefined && haveSameEffect(known.changes, all)) return known.tables;
  const changes = activeChanges(all);
  if (!hasChanges(changes)) return file;
  const { dns } = file.configuration;
  const { records = [], zones: added = [] } = changes;
  const zones = merged(dns.zones, added, ({ name }) => ({ name, nameservers: dns.zones[0]?.nameservers ?? [], records: [] }));
  const { changes: changesBefore, tables: before } = known ?? { changes: noChanges, tables: file };
  // The same objects tell that no domain changed, without a comparison of all.
  const names = haveSameEffect(changesBefore, all, sectionsOfNames) ? before : tablesOfNames(file, changes, zones);
  const configuration = {
    ...names.configuration,
    dns: records.length + added.length === 0 ? dns : { ...dns, zones: withRecordSets(zones, records) },
  };
  const changedRecords = records.flatMap(({ name, settings }) => (settings === null ? [] : [name]));
  const tables = { ...names, configuration, changedRecords };
  knownTables.keep(file, { changes: all, tables });
  return tables;
}

const sectionsOfNames = changedSections.filter((section) => section !== 'record');

/** The tables with all changes but those of records. */
function tablesOfNames(file: LookupTables, changes: RuntimeChanges, zones: Configuration['dns']['zones']): LookupTables {
  const omitted = omittedServers(file, changes);
  const added = (changes.zones ?? []).flatMap(({ name, settings }) => (settings === null ? [] : name));
  const configuration: Configuration = {
    ...file.configuration,
    dns: { ...file.configuration.dns, zones },
    publishers: publishersWithZones(file.configuration, added),
    domains: merged(file.configuration.domains, changes.domains, changedDomain),
    regions: changedRegions(file, changes, omitted),
  };
  const names = namesIn(configuration);
  return { ...file, ...names, named: withSharedNames(namedWithout(file.named, omitted), changes.servers ?? [], names.domains) };
}

/** A domain stays the same object while others change, so that its versions are compared by identity. */
const changedDomain = memoize(({ name, settings }: Applying<DomainSettings>): Domain => ({ name, ...settings }));

function withSharedNames(
  named: LookupTables['named'],
  changes: NonNullable<RuntimeChanges['servers']>,
  domains: LookupTables['domains'],
): LookupTables['named'] {
  if (changes.length === 0) return named;
  const all = new Map(named);
  for (const { name, settings } of changes) {
    const [service = '', endpoint = ''] = name.split(' ');
    const { host, port } = splitHostPort(endpoint);
    if (settings === null || port === undefined || !domains.get(service)?.regions.includes(settings.region)) continue;
    all.set(service, [...(all.get(service) ?? []), { ...settings, service, dns_name: host, port, isShared: true }]);
  }
  return all;
}

/** Whether they differ at most in their events. The order of keys counts, because outputs show it. */
function haveSameEffect(
  one: RuntimeChanges,
  other: RuntimeChanges,
  sections: readonly ChangedSubject['section'][] = changedSections,
): boolean {
  // All previews of one event share its settings, so they need no comparison as text.
  const isEqual = ({ name, suspended, settings }: RuntimeChange<unknown>, to?: RuntimeChange<unknown>): boolean =>
    name === to?.name &&
    suspended === to.suspended &&
    (settings === to.settings || JSON.stringify(settings) === JSON.stringify(to.settings));
  return (
    one === other ||
    sections.every((section) => {
      const [these = [], those = []] = [one[`${section}s`], other[`${section}s`]];
      return these.length === those.length && these.every((change, at) => isEqual(change, those[at]));
    })
  );
}

type Applying<S> = RuntimeChange<S> & { readonly settings: S };

/** The order of the file, then the others by name. */
function merged<T extends { readonly name: string }, S>(
  ofFile: readonly T[],
  changes: readonly RuntimeChange<S>[],
  withChanged: (change: Applying<S>) => T,
): T[] {
  if (changes.length === 0) return [...ofFile];
  const added = new Map(changes.map((change) => [change.name, change]));
  const all: T[] = [];
  const take = (change: RuntimeChange<S>): void => {
    added.delete(change.name);
    if (change.settings !== null) all.push(withChanged(change as Applying<S>));
  };
  for (const item of ofFile) {
    const change = added.get(item.name);
    if (change === undefined) all.push(item);
    else take(change);
  }
  for (const change of added.values()) take(change);
  return all;
}

/** Region -> the services whose servers in it are not active. */
type OmittedServers = ReadonlyMap<string, ReadonlySet<string>>;

function omittedServers(file: LookupTables, { domains }: RuntimeChanges): OmittedServers {
  const omitted = new Map<string, Set<string>>();
  for (const { name, settings } of domains) {
    for (const region of file.domains.get(name)?.regions ?? []) {
      if (!settings?.regions.includes(region)) omitted.getOrInsertComputed(region, () => new Set<string>()).add(name);
    }
  }
  return omitted;
}

/** Returns the same list if nothing changes, because others are derived from it. */
function changedRegions(file: LookupTables, { regions }: RuntimeChanges, omitted: OmittedServers): Region[] {
  const ofFile = file.configuration.regions;
  if (regions.length + omitted.size === 0) return ofFile;
  const changed = merged(ofFile, regions, ({ name, settings }): Region => {
    const before = file.regions.get(name);
    return before === undefined ? { name, ...settings, servers: [] } : withSettings(before, { name, ...settings }, omitted.get(name));
  });
  return changed.map((region) =>
    omitted.has(region.name) && region === file.regions.get(region.name)
      ? withSettings(region, withoutServers(region), omitted.get(region.name))
      : region,
  );
}

function namedWithout(named: LookupTables['named'], omitted: OmittedServers): LookupTables['named'] {
  const services = new Set([...omitted.values()].flatMap((names) => [...names]));
  if (![...services].some((service) => named.has(service))) return named;
  const remaining = new Map(named);
  for (const service of services) {
    const servers = named.get(service)?.filter(({ region }) => !omitted.get(region)?.has(service)) ?? [];
    if (servers.length > 0) remaining.set(service, servers);
    else remaining.delete(service);
  }
  return remaining;
}
