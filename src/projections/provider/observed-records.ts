/**
 * Which addresses visitors could get for each name at a provider, at any moment of the log. A name has the addresses that were last read
 * from the zone, and those of each nameserver that answered with others. A nameserver that cannot be asked counts as having the zone.
 */
import type { EventOf } from '../../events/event.ts';
import { isAtProvider } from '../configuration/provider-zone.ts';
import type { MutableState, ObservedZone, State } from '../state.ts';

/** Returns the services of the changed names, because their history and their caches depend on the records. */
export function evolveObservedZones(state: MutableState, { data, at }: EventOf<'nameservers.observed'>): readonly string[] {
  const { publisher, nameservers, removed } = data;
  const names = new Map(state.observedZones.get(publisher)?.names);
  for (const name of removed) names.delete(name);
  for (const each of data.names) names.set(each.name, { ...each, at });
  if (names.size === 0) state.observedZones.delete(publisher);
  else state.observedZones.set(publisher, { publisher, nameservers, names });
  const active = state.configuration;
  return [...new Set(data.names.map(({ name }) => active?.aliases.get(name) ?? name))].filter((service) => active?.domains.has(service));
}

/** Undefined: the overwatches answer for the name themselves, or its records have never been read. */
export function observedZoneOf({ observedZones, configuration }: State, name: string): ObservedZone | undefined {
  const zone = observedZones.size === 0 ? undefined : [...observedZones.values()].find(({ names }) => names.has(name));
  return zone && configuration && isAtProvider(configuration.configuration, name) ? zone : undefined;
}

/** One list of addresses for each nameserver, or one for the zone if none is known. A visitor gets one of them. */
export function servedAnswersOf(state: State, name: string): readonly (readonly string[])[] | undefined {
  const zone = observedZoneOf(state, name);
  const records = zone?.names.get(name);
  if (zone === undefined || records === undefined) return undefined;
  // The view of a peer differs too, and is none of the nameservers.
  const current = zone.nameservers.filter(({ name: host }) => !records.differing.some(({ nameserver }) => nameserver === host));
  const answers = [...records.differing, ...current.map(() => records)];
  return (answers.length > 0 ? answers : [records]).map(({ addresses }) => addresses);
}
