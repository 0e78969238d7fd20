/**
 * Domains and regions that were changed at run time, by API. The active configuration follows from the configuration file and these
 * changes:
 *
 *     changed at run time   in the file   active
 *     no                    yes           the settings of the file
 *     changed               any           the changed settings
 *     removed               yes           none
 *     suspended             any           as without the change
 *
 * A change remains until it is reset. A new configuration file resets the changes that it replaces, and suspends those that do not fit to
 * it: `commands/replaced-changes.ts`.
 * Servers belong to the file. Those whose domain was removed, or no longer uses their region, are not active either.
 */
import { type Affecting, affects, type Event, type EventOf } from '../events/event.ts';
import type { DomainSettings, RegionSettings } from '../events/runtime-changes.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import type { Domain } from '../events/settings/domains.ts';
import type { Region } from '../events/settings/regions.ts';
import { assertNever } from './assert-never.ts';
import { withoutServers, withSettings } from './compact-configuration.ts';
import { type ActiveConfiguration, evolveConfiguration, type LookupTables, namesIn } from './configuration.ts';
import { type DiscoveredDomains, withDiscovered } from './discovered-domains.ts';
import { getOrCreate } from './endpoint.ts';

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
}

export const noChanges: RuntimeChanges = { domains: [], regions: [] };

export function hasChanges({ domains, regions }: RuntimeChanges): boolean {
  return domains.length + regions.length > 0;
}

/** Those that apply. */
export function activeChanges({ domains, regions }: RuntimeChanges): RuntimeChanges {
  return { domains: domains.filter((change) => !isSuspended(change)), regions: regions.filter((change) => !isSuspended(change)) };
}

export function suspendedChanges({ domains, regions }: RuntimeChanges): RuntimeChanges {
  return { domains: domains.filter(isSuspended), regions: regions.filter(isSuspended) };
}

function isSuspended({ suspended }: RuntimeChange<unknown>): boolean {
  return suspended !== undefined;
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

/** `file`: a removed domain or region that the file does not contain needs no change. */
export function changesAfter(changes: RuntimeChanges, event: Placed<RuntimeChangeEvent>, file: LookupTables): RuntimeChanges {
  switch (event.type) {
    case 'domain.changed':
      return { ...changes, domains: allReplaced(changes.domains, { changed: [event.data] }, event, file.domains) };
    case 'domain.reset':
      return { ...changes, domains: changes.domains.filter(({ name }) => name !== event.data.name) };
    case 'domain.suspended':
      return { ...changes, domains: suspendedIn(changes.domains, event.data) };
    case 'region.changed':
      return { ...changes, regions: allReplaced(changes.regions, { changed: [event.data] }, event, file.regions) };
    case 'region.reset':
      return { ...changes, regions: changes.regions.filter(({ name }) => name !== event.data.name) };
    case 'region.suspended':
      return { ...changes, regions: suspendedIn(changes.regions, event.data) };
    case 'configuration.changed':
      return {
        domains: allReplaced(changes.domains, event.data.domains, event, file.domains),
        regions: allReplaced(changes.regions, event.data.regions, event, file.regions),
      };
    default:
      return assertNever(event);
  }
}

function suspendedIn<S>(
  changes: readonly RuntimeChange<S>[],
  { name, reason }: { readonly name: string; readonly reason: string },
): readonly RuntimeChange<S>[] {
  return changes.map((change) => (change.name === name ? { ...change, suspended: reason } : change));
}

function allReplaced<S>(
  changes: readonly RuntimeChange<S>[],
  { changed, reset = [] }: { readonly changed: readonly Pick<RuntimeChange<S>, 'name' | 'settings'>[]; readonly reset?: readonly string[] },
  { position, at }: Pick<Event, 'position' | 'at'>,
  file: ReadonlyMap<string, unknown>,
): readonly RuntimeChange<S>[] {
  const names = new Set([...reset, ...changed.map(({ name }) => name)]);
  const added = changed.filter(({ name, settings }) => settings !== null || file.has(name)).map((change) => ({ ...change, position, at }));
  return [...changes.filter(({ name }) => !names.has(name)), ...added].sort((a, b) => (a.name < b.name ? -1 : 1));
}

interface Sources {
  readonly configuration: ActiveConfiguration | undefined;
  readonly runtimeChanges: RuntimeChanges;
}

/** The configuration and the changes after an event, without discovered domains. */
export function configurationAfter({ configuration, runtimeChanges }: Sources, event: ConfigurationChange): Sources {
  if (event.type === 'configuration.applied') {
    return { configuration: withRuntimeChanges(evolveConfiguration(event), runtimeChanges), runtimeChanges };
  }
  if (configuration === undefined) return { configuration, runtimeChanges };
  const changes = changesAfter(runtimeChanges, event, configuration.file);
  const { position, at } = event;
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

/** The last result for each file: a change is previewed before it is applied. */
const knownTables = new WeakMap<LookupTables, { readonly changes: RuntimeChanges; readonly tables: LookupTables }>();

function tablesWith(file: LookupTables, all: RuntimeChanges): LookupTables {
  if (!hasChanges(all)) return file;
  const known = knownTables.get(file);
  if (known?.changes === all) return known.tables;
  const changes = activeChanges(all);
  if (!hasChanges(changes)) return file;
  const omitted = omittedServers(file, changes);
  const configuration: Configuration = {
    ...file.configuration,
    domains: merged(file.configuration.domains, changes.domains, (name, settings): Domain => ({ name, ...settings })),
    regions: changedRegions(file, changes, omitted),
  };
  const tables = { ...file, ...namesIn(configuration), named: namedWithout(file.named, omitted) };
  knownTables.set(file, { changes: all, tables });
  return tables;
}

/** The order of the file, then the others by name. */
function merged<T extends { readonly name: string }, S>(
  ofFile: readonly T[],
  changes: readonly RuntimeChange<S>[],
  withChanged: (name: string, settings: S) => T,
): T[] {
  const added = new Map(changes.map((change) => [change.name, change]));
  const kept = ofFile.flatMap((item) => {
    const change = added.get(item.name);
    added.delete(item.name);
    if (change === undefined) return [item];
    return change.settings === null ? [] : [withChanged(item.name, change.settings)];
  });
  return [...kept, ...[...added.values()].flatMap(({ name, settings }) => (settings === null ? [] : [withChanged(name, settings)]))];
}

/** Region -> the services whose servers in it are not active. */
type OmittedServers = ReadonlyMap<string, ReadonlySet<string>>;

function omittedServers(file: LookupTables, { domains }: RuntimeChanges): OmittedServers {
  const omitted = new Map<string, Set<string>>();
  for (const { name, settings } of domains) {
    for (const region of file.domains.get(name)?.regions ?? []) {
      if (!settings?.regions.includes(region)) getOrCreate(omitted, region, () => new Set<string>()).add(name);
    }
  }
  return omitted;
}

/** Returns the same list if nothing changes, because others are derived from it. */
function changedRegions(file: LookupTables, { regions }: RuntimeChanges, omitted: OmittedServers): Region[] {
  const ofFile = file.configuration.regions;
  if (regions.length + omitted.size === 0) return ofFile;
  const changed = merged(ofFile, regions, (name, settings): Region => {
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
