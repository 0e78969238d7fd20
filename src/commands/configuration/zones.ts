/**
 * Zones that are added and removed at run time. A zone of the file is removed in the file, whose records and domains depend on it. The rules
 * judge entries, so they also hold for an undo.
 */
import type { IntentEntry } from '../../events/intent/intent.ts';
import { type ActiveConfiguration, isInZone, namesOf } from '../../projections/configuration/configuration.ts';
import { closestZoneName, ownerName, ownerOfSet } from '../../projections/configuration/record-sets.ts';
import type { Subject } from '../../projections/intent/intent.ts';
import { settingsIn } from '../../projections/intent/intent-subjects.ts';
import { glueZoneOf, zonesWithNameservers } from '../../projections/intent/peers.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { firstOf } from '../../projections/problems/words.ts';
import type { Rejection } from '../command.ts';
import { type Configured, isWanted, wholeSubject } from '../intent/intent-values.ts';
import { comparedZones, ownersIn } from './compared-zones.ts';
import type { SetZone } from './zone-commands.ts';

type Problem = Pick<Rejection, 'error' | 'remedy'>;

const rejected = (error: string, remedy: string): Rejection => ({ rejected: 'configuration-inconsistent', error, remedy });

export function newZoneRejection(zone: string, state: Configured, sharesNameservers = false): Rejection | undefined {
  const { dns, overwatch } = state.configuration.configuration;
  if (sharesNameservers && overwatch.nameserver_address === undefined && !dns.zones[0]?.nameservers.length)
    return rejected('this node has no nameservers to share', 'set overwatch.nameserver_address, or list those of the first zone');
  if (/^[\d.]+$/.test(zone)) return rejected(`${zone} is an address, not a zone`, 'use a DNS name such as gslb.example.org');
  const isTaken = zonesWithNameservers(state).some(({ nameservers }) => nameservers.some(({ name }) => name === zone));
  return isTaken ? rejected(`${zone} is the name of a nameserver`, 'use another name') : undefined;
}

/** Every added zone has the nameservers that the first zone lists, so the entry names that zone only if it lists none. */
export function newZoneEntry(name: string, state: Configured, sharesNameservers = false): IntentEntry {
  const [first] = state.configuration.file.configuration.dns.zones;
  const shared = sharesNameservers && first?.nameservers.length === 0 && { nameservers_of: glueZoneOf(state, first.name) };
  return wholeSubject({ section: 'zone', name }, { settings: {}, ...shared }, state);
}

export function zoneEntries({ zone, isServed, sharesNameservers }: SetZone, state: Configured): readonly IntentEntry[] | Rejection {
  const subject = { section: 'zone', name: zone };
  const exists = settingsIn(state.configuration, subject) !== undefined;
  if (isServed) return exists ? [] : (newZoneRejection(zone, state, sharesNameservers) ?? [newZoneEntry(zone, state, sharesNameservers)]);
  if (state.configuration.file.zones.has(zone)) {
    const remedy = 'remove it from the configuration file of each overwatch, and reload';
    return { rejected: 'local-setting', error: `${zone} is a zone of the configuration file`, remedy };
  }
  if (exists || isWanted(state, subject)) return [wholeSubject(subject, null, state)];
  return rejected(`${zone} is not a zone of this node`, 'see the zones with "opengslb zones list"');
}

/** The names that belong to whichever zone is closest. */
function movableNames({ configuration, changedRecords }: ActiveConfiguration): ReadonlySet<string> {
  return new Set([...configuration.domains.flatMap(namesOf), ...changedRecords.map(ownerOfSet)]);
}

export const listed = (names: readonly string[]): string => firstOf(names, 10);

/** `next`: with the change of the subject. */
export function zoneInUse(subject: Subject, next: ActiveConfiguration): Problem | undefined {
  if (subject.section !== 'zone' || next.zones.has(subject.name)) return undefined;
  const names = [...movableNames(next)].filter((name) => isInZone(name, subject.name) && closestZoneName(next.zones, name) === undefined);
  if (names.length === 0) return undefined;
  return { error: `${subjectLabel(subject)}: it still has ${listed(names)}`, remedy: 'remove these names and records first' };
}

/** Names that change their zone are signed with another key than resolvers have cached. A delegation has no signature. */
export function movedNames(active: ActiveConfiguration, next: ActiveConfiguration): Rejection | undefined {
  // Without `dns.zones`, each name is its own zone.
  const apexes = ({ configuration }: ActiveConfiguration): string => configuration.dns.zones.map(({ name }) => name).join();
  if (active.configuration.dns.zones === next.configuration.dns.zones || apexes(active) === apexes(next)) return undefined;
  const signedNames = (of: ActiveConfiguration) => [
    ...of.configuration.domains.flatMap(namesOf),
    ...ownersIn(comparedZones(of, []), ({ type }) => type !== 'NS' && type !== 'DS'),
  ];
  const staying = new Set(signedNames(next));
  const moved = [...new Set(signedNames(active))].flatMap((name) => {
    const [from, to] = [closestZoneName(active.zones, name), closestZoneName(next.zones, name)];
    return staying.has(name) && from !== to ? [{ name, from, to }] : [];
  });
  const { from, to } = moved[0] ?? {};
  if (from === undefined || to === undefined) return undefined;
  const names = moved.flatMap((each) => (each.from === from && each.to === to ? each.name : []));
  const remedy = 'remove them first, or use force with a reason: validating resolvers may reject them until their caches expire';
  return rejected(
    `zone ${isInZone(to, from) ? to : from}: these names would leave the zone ${from} for another one: ${listed(names)}`,
    remedy,
  );
}

/** Conflicts between added zones and the file. */
export function* addedZoneProblems({ configuration, zones, file }: ActiveConfiguration): Iterable<Problem> {
  const ofFile = file.configuration.dns.zones;
  if (configuration.dns.zones.length <= ofFile.length) return;
  for (const name of ofFile.length === 0 ? zones : []) {
    const error = `zone ${name}: the configuration file has no dns.zones, so each name is its own zone`;
    yield { error, remedy: 'list the present zones in dns.zones of each overwatch' };
  }
  for (const { name, records } of ofFile) {
    for (const owner of records.map((record) => ownerName(record.name, name))) {
      const closest = closestZoneName(zones, owner);
      if (closest === undefined || file.zones.has(closest)) continue;
      const error = `zone ${closest}: it would hide ${owner}, which the configuration file has in ${name}`;
      yield { error, remedy: 'remove these records from the file, and set them with "opengslb records set"' };
    }
  }
}
