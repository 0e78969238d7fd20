/**
 * Validates a configuration with changes at run time by the rules for configuration files. The file was valid before, and there may be
 * many thousand domains and servers, so what a change cannot make invalid is left out:
 *
 *     servers with an address   always
 *     servers with a DNS name   never: it may be the name of a new domain
 *     other domains             if one domain changed, and neither settings nor domains refer to others; except those with a name of it
 *     other names               if only records changed, as for other domains; except delegations, the names in changed ones, and nameservers
 */

import type { Steps } from '../../base/steps.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { publishedZones } from '../../events/settings/publishers.ts';
import { withoutServers } from '../../projections/configuration/compact-configuration.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { ownerOfSet, recordSetName, recordsByOwner, recordsOfOwners } from '../../projections/configuration/record-sets.ts';
import { sectionNoun } from '../../projections/intent/subject-label.ts';
import type { ChangeAtRunTime } from '../command.ts';
import { changedRecordProblems } from '../settings/changed-records.ts';
import type { ConfigurationProblem } from '../settings/problem.ts';
import { repeatedRecordProblems } from '../settings/repeated-records.ts';
import { configurationErrors } from '../settings/validate.ts';
import { domainCheckProblems } from './domain-checks.ts';
import { addedZoneProblems } from './zones.ts';

type Changed = Pick<ChangeAtRunTime, 'subject' | 'name'>;

export interface Inconsistency {
  /** With its place. */
  readonly error: string;
  readonly remedy: string;
}

/**
 * The errors of the first rule that fails; empty: the configuration is valid. `changed`: the only change; undefined: any.
 * `changedSets`: the record sets by which it differs from a valid configuration, if it differs in nothing else.
 */
export function* inconsistenciesOf(
  active: ActiveConfiguration,
  changed?: Changed,
  changedSets?: readonly string[],
): Steps<readonly Inconsistency[]> {
  const { configuration, named, changedRecords } = active;
  const ofZones = [...addedZoneProblems(active)];
  if (ofZones.length > 0) return ofZones;
  const ofChecks = changedSets === undefined ? [...domainCheckProblems(active)] : [];
  if (ofChecks.length > 0) return ofChecks;
  const ofRecords = changed === undefined ? [...changedRecordProblems(configuration.dns.zones, changedRecords)] : [];
  yield;
  if (changed === undefined && changedRecords.length > 0 && ofRecords.length === 0)
    for (const problem of repeatedRecordProblems(configuration.dns.zones, configuration.overwatch.dnssec.enabled)) ofRecords.push(problem);
  if (ofRecords.length > 0) return ofRecords;
  const servers = [...named.values()].flat();
  const regions = configuration.regions.map((region): Configuration['regions'][number] => ({
    ...withoutServers(region),
    servers: servers.flatMap(({ region: name, ...server }) => (name === region.name ? [server] : [])),
  }));
  const refersToDomains = servers.length > 0 || publishesNames(configuration) || configuration.domains.some(refersToOthers);
  const domains = changed?.subject !== 'domain' || refersToDomains ? configuration.domains : concerned(configuration.domains, changed.name);
  // The publishers of added zones are copies of the one in the file.
  const part = { ...configuration, regions, domains, publishers: active.file.configuration.publishers };
  const isLocal = changedSets !== undefined && !refersToDomains && !changedSets.some(concernsOtherNames);
  // An error is worded for the whole configuration.
  if (isLocal && (yield* configurationErrors(aroundNames(part, concernedNames(active, changedSets)))).length === 0) return [];
  return (yield* configurationErrors(part)).map((problem) => ({
    error: `${placeOf(problem, part, changed)}${problem.message}`,
    remedy: problem.remedy ?? 'change the settings',
  }));
}

/** The hints of a service binding depend on its target. */
const concernsOtherNames = (set: string): boolean => / (?:SVCB|HTTPS|TYPE\d+)$/.test(set);

/** The owners of the sets, and the names that a delegation among the sets hides or has hidden. */
function concernedNames({ configuration, domains, aliases }: ActiveConfiguration, sets: readonly string[]): ReadonlySet<string> {
  const names = new Set(sets.map(ownerOfSet));
  const cuts = sets.filter((set) => set.endsWith(' NS')).map(ownerOfSet);
  if (cuts.length === 0) return names;
  // For several delegations, all names are validated.
  const suffix = cuts.length === 1 ? `.${cuts[0]}` : '';
  for (const byName of [domains, aliases, ...configuration.dns.zones.map((zone) => recordsByOwner(zone))])
    for (const name of byName.keys()) if (name.endsWith(suffix)) names.add(name);
  return names;
}

/** Only the records and domains that the records of these owners can conflict with. */
function aroundNames(configuration: Configuration, owners: ReadonlySet<string>): Configuration {
  const { dns, domains } = configuration;
  const names = new Set([...owners, ...dns.zones.flatMap(({ nameservers }) => nameservers.map(({ name }) => name))]);
  const zones = dns.zones.map((zone) => {
    const delegations = zone.records.filter(({ type }) => type === 'NS');
    return { ...zone, records: [...new Set([...delegations, ...recordsOfOwners(zone, names)])] };
  });
  return { ...configuration, dns: { ...dns, zones }, domains: withNames(domains, names) };
}

function publishesNames({ publishers }: Configuration): boolean {
  return publishedZones(publishers).length > 0 || publishers.traefik !== undefined;
}

const refersToOthers = ({ behind, discover, fallback_cname: cname }: Domain) => (behind ?? cname) !== undefined || discover === true;

function concerned(domains: readonly Domain[], changed: string): Domain[] {
  return withNames(domains, new Set([changed, ...(domains.find(({ name }) => name === changed)?.aliases ?? [])]));
}

/** The first one as well, because a configuration needs a domain. */
function withNames(domains: readonly Domain[], names: ReadonlySet<string>): Domain[] {
  return domains.filter(({ name, aliases = [] }, index) => index === 0 || names.has(name) || aliases.some((alias) => names.has(alias)));
}

/** `ttl: ` of the changed domain or region itself, `name www.example.com, behind: ` of another. */
function placeOf({ path }: ConfigurationProblem, configuration: Configuration, changed: Changed | undefined): string {
  const [section, index, ...setting] = path;
  const zone = section === 'dns' && index === 'zones' && setting[1] === 'records' ? configuration.dns.zones[Number(setting[0])] : undefined;
  const record = zone?.records[Number(setting[2])];
  if (zone !== undefined && record !== undefined) return `record ${recordSetName(record, zone.name)}: `;
  if ((section !== 'domains' && section !== 'regions') || typeof index !== 'number') return `${path.join('.')}: `;
  const subject = section === 'domains' ? 'domain' : 'region';
  const name = configuration[section][index]?.name;
  const isChanged = changed?.subject === subject && changed.name === name;
  return `${[...(isChanged ? [] : [`${sectionNoun(subject)} ${name}`]), ...(setting.length === 0 ? [] : [setting.join('.')])].join(', ')}: `;
}

/** Those of the subjects, such as `domain www.example.com`, that the problems name, each with its error. All, if they name none. */
export function blamed(subjects: readonly string[], problems: readonly Inconsistency[]): ReadonlyMap<string, string> {
  const errors = problems.map(({ error }) => error.slice(0, 1_000));
  const bySubject = new Map([...errors].reverse().flatMap((error) => subjectsIn(error).map((subject) => [subject, error] as const)));
  // A record of the file may conflict with another type of the same name, or with a delegation above it.
  const byOwner = (subject: string) => (subject.startsWith('record ') ? bySubject.get(`domain ${subject.split(' ')[1]}`) : undefined);
  for (const errorOf of [(subject: string) => bySubject.get(subject), byOwner]) {
    const named = subjects.filter((subject) => errorOf(subject) !== undefined);
    if (named.length > 0) return new Map(named.map((subject) => [subject, errorOf(subject) ?? '']));
  }
  return new Map(subjects.map((subject) => [subject, errors[0] ?? '']));
}

/** What a sentence may name. Regions have names such as `no`, so these count only where one is expected. */
function subjectsIn(sentence: string): readonly string[] {
  return sentence.split(/[\s,:]+/).flatMap((word, index, words) => {
    const before = words[index - 1];
    if (before === 'zone' && index === 1) return [`zone ${word}`];
    if (before === 'record') return [`record ${word} ${words[index + 1]}`, `domain ${word}`];
    return before === 'region' || before === 'named' ? [`domain ${word}`, `region ${word}`] : [`domain ${word}`];
  });
}
