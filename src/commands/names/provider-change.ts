/**
 * Gives the zones at a provider the form of own zones, before and after a change, so that the same guards and findings judge both.
 *
 *     a name                                                         is
 *     is configured, and its records are ours or are taken over      load-balanced, without its present addresses
 *     is given back by an undo, or has been and waits for the write  its former records
 *     any other, also a configured one with the records of others    its records as they were read
 */
import type { PlainRecord } from '../../base/values/plain-record.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { type ActiveConfiguration, namesIn, namesOf } from '../../projections/configuration/configuration.ts';
import { isAtProvider, providerZoneFor, providerZonesOf } from '../../projections/configuration/provider-zone.ts';
import { type Handover, handoverOf } from '../../projections/intent/handovers.ts';
import { isHandover, shownSubject } from '../../projections/intent/intent.ts';
import type { Command } from '../command.ts';
import { changesZones, configurationWith } from '../configuration/configuration-with.ts';
import type { Configured, IntentDecision } from '../intent/intent-values.ts';
import type { ReadZone, ZoneContents } from './name-commands.ts';

export interface ProviderChange {
  readonly before: ActiveConfiguration;
  readonly after: ActiveConfiguration;
  /** The names to which the change gives their former records. */
  readonly restored: readonly string[];
}

/** Undefined: the overwatches are the nameservers, or the change adds no server and alters no name. */
export function providerChange(
  { events, entries }: IntentDecision,
  state: Configured,
  zones: readonly ReadZone[] = [],
): ProviderChange | undefined {
  if (providerZonesOf(state.configuration?.configuration).length === 0) return undefined;
  const stated = new Map(entries.filter(isHandover).map((entry) => [shownSubject(entry).name, entry.value as Handover | null]));
  if (stated.size === 0 && !events.some((event) => changesZones(event) || event.type === 'server.registered')) return undefined;
  const contents = contentsOf(state, zones);
  const handoverAfter = (name: string) => (stated.has(name) ? (stated.get(name) ?? undefined) : handoverOf(state.intent, name));
  const restored = [...stated.keys()].filter((name) => stated.get(name)?.action === 'restore');
  return {
    before: asOwnZones(state.configuration, contents, (name) => handoverOf(state.intent, name), []),
    after: asOwnZones(configurationWith(events, state) as ActiveConfiguration, contents, handoverAfter, restored),
    restored,
  };
}

/** The present configuration, with the records of the provider as its static records. */
export function withProviderRecords(state: Configured, zones: readonly ReadZone[]): ActiveConfiguration {
  return asOwnZones(state.configuration, contentsOf(state, zones), (name) => handoverOf(state.intent, name), []);
}

/** The names whose zones are read again for the command, because a person may just have edited them. `add` reads its own. */
export function namesToRead(command: Command): readonly string[] | 'all' {
  if (command.kind === 'undoChange' || command.kind === 'applyFile') return 'all';
  if (command.kind !== 'changeAtRunTime' || command.subject !== 'domain') return [];
  const { change } = command;
  return change.action === 'update' && !('aliases' in change.settings || 'behind' in change.settings) ? [] : [command.name];
}

const unread: ZoneContents = { records: [], owned: new Set(), foreign: new Map() };

function contentsOf({ configuration: active }: Configured, zones: readonly ReadZone[]): ReadonlyMap<string, ZoneContents> {
  const read = new Map(zones.map(({ name, contents }) => [name, contents]));
  return new Map(providerZonesOf(active.configuration).map(({ settings: { zone } }) => [zone, read.get(zone)?.() ?? unread]));
}

/** Implements the table above. */
function asOwnZones(
  active: ActiveConfiguration,
  contents: ReadonlyMap<string, ZoneContents>,
  handoverAt: (name: string) => Handover | undefined,
  restored: readonly string[],
): ActiveConfiguration {
  const { configuration } = active;
  const zoneOf = (name: string): string => providerZoneFor(configuration, name)?.settings.zone ?? '';
  function isServed(name: string): boolean {
    if (!isAtProvider(configuration, name)) return false;
    const { action, former = [] } = handoverAt(name) ?? {};
    if (action === 'take' || (action === 'restore' && former.length > 0)) return action === 'take';
    // The writer takes back what a removal has left.
    const isReleased = (address: string): boolean => action === 'release' && former.some(({ content }) => content === address);
    return contents.get(zoneOf(name))?.foreign.get(name)?.every(isReleased) ?? true;
  }
  const domains = configuration.domains.flatMap((domain) => withNames(domain, isServed));
  const balanced = new Set(domains.flatMap(namesOf));
  const restoredIn = Map.groupBy(restored, (name) => zoneOf(name));
  const zones = Array.from(contents, ([zone, { records, owned }]): Zone => {
    const candidates = [...owned, ...(restoredIn.get(zone) ?? [])];
    const givenBack = new Set(candidates.filter((name) => !balanced.has(name) && handoverAt(name)?.action === 'restore'));
    const isReplaced = ({ name, type }: StaticRecord): boolean =>
      ['A', 'AAAA', 'CNAME'].includes(type) && [balanced, givenBack].some((names) => names.has(name.slice(0, -1)));
    const former = [...givenBack].flatMap((name) => (handoverAt(name)?.former ?? []).map((record) => staticRecordOf(name, record)));
    // Its NS records are among the records. Without a listed nameserver, the default one would count as an existing name.
    return { name: zone, nameservers: [{ name: zone }], records: [...records.filter((record) => !isReplaced(record)), ...former] };
  });
  return { ...active, ...namesIn({ ...configuration, domains, dns: { ...configuration.dns, zones } }) };
}

/** Keeps the object if it loses no name, because a comparison skips the domains that are the same object. */
function withNames(domain: Domain, isKept: (name: string) => boolean): readonly Domain[] {
  const aliases = domain.aliases?.filter(isKept) ?? [];
  if (domain.behind === undefined && aliases.length === 0 && !isKept(domain.name)) return [];
  return [aliases.length === (domain.aliases?.length ?? 0) ? domain : { ...domain, aliases }];
}

/** Without the final dot, unless it is the root. */
export const targetOf = (text: string): string => text.toLowerCase().replace(/(?<=.)\.$/, '');

export function staticRecordOf(owner: string, { type, content }: Pick<PlainRecord, 'type' | 'content'>): StaticRecord {
  const name = `${owner}.`;
  return type === 'CNAME' ? { name, type, target: targetOf(content) } : { name, type, address: content };
}
