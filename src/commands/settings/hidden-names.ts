/**
 * Names that hide a wildcard. It answers only for names whose closest existing ancestor is its parent (RFC 4592 section 2.2.1). So any
 * name with records at or below `app.example.com` hides `*.example.com` from `app.example.com`, and from everything below it.
 * An ACME challenge is the exception, because a program sets it: the names that it would hide become aliases of the wildcard's domain.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { namesOf, zoneOfDomain } from '../../projections/configuration/configuration.ts';
import { changedOwners, ownerOfSet, recordSetNamesIn, recordsByOwner } from '../../projections/configuration/record-sets.ts';
import { wildcardsAbove } from '../../projections/configuration/wildcards.ts';
import { getOrCreate } from '../../projections/servers/endpoint.ts';
import { ownerOf } from './zones.ts';

type Names = Pick<Configuration, 'domains' | 'dns'>;

/** The existing name because of which DNS does not answer for the service with the wildcard above it; undefined: it does. */
export function hidingName(configuration: Names, wildcard: string, service: string): string | undefined {
  return childrenOf(configuration, wildcard).get(childAbove(service, wildcard.slice(2)));
}

/** `b.example.com` of `a.b.example.com` below `example.com`. */
function childAbove(name: string, parent: string): string {
  const labels = name.slice(0, -parent.length - 1);
  return `${labels.slice(labels.lastIndexOf('.') + 1)}.${parent}`;
}

const known = new WeakMap<Names, Map<string, ReadonlyMap<string, string>>>();

/** The existing names directly below the parent of the wildcard, each with a name that has records there or below. */
function childrenOf(configuration: Names, wildcard: string): ReadonlyMap<string, string> {
  const ofConfiguration = known.get(configuration) ?? new Map<string, ReadonlyMap<string, string>>();
  known.set(configuration, ofConfiguration);
  const before = ofConfiguration.get(wildcard);
  if (before !== undefined) return before;
  const parent = wildcard.slice(2);
  const children = new Map<string, string>();
  for (const name of existingNames(configuration)) {
    const child = name.endsWith(`.${parent}`) ? childAbove(name, parent) : undefined;
    if (child !== undefined && !children.has(child)) children.set(child, name);
  }
  ofConfiguration.set(wildcard, children);
  return children;
}

/** The names with records that hide wildcards. */
function* existingNames(configuration: Names): Iterable<string> {
  const challenges = challengesOf(configuration);
  for (const name of namesWithRecords(configuration)) if (!challenges.has(name)) yield name;
}

/** The names of ACME challenges (RFC 8555 section 8.4) whose closest wildcard is that of a domain. */
function challengesOf(configuration: Names): ReadonlySet<string> {
  const { domains, dns } = configuration;
  if (!hasWildcards(configuration)) return new Set();
  const sets = recordSetNamesIn(dns.zones, ({ name }) => name.startsWith('_acme-challenge') || name === '@');
  const challenges = sets.filter((name) => name.startsWith('_acme-challenge.')).map(ownerOfSet);
  if (challenges.length === 0) return new Set();
  const owners = new Set(recordSetNamesIn(dns.zones, isAtWildcard).map(ownerOfSet));
  const balanced = new Set(domains.flatMap(namesOf));
  const closest = (name: string) => wildcardsAbove(name).find((wildcard) => balanced.has(wildcard) || owners.has(wildcard));
  return new Set(challenges.filter((name) => balanced.has(closest(name) ?? '')));
}

const isAtWildcard = ({ name }: StaticRecord): boolean => name.startsWith('*');
const knownWildcards = new WeakMap<readonly unknown[], boolean>();

function hasAny<T>(list: readonly T[], isWildcard: (item: T) => boolean): boolean {
  const known = knownWildcards.get(list) ?? list.some(isWildcard);
  knownWildcards.set(list, known);
  return known;
}

/** Without any, it does not matter to a name which others exist, and that takes long to find. */
export function hasWildcards({ domains, dns }: Names): boolean {
  const ofDomains = hasAny(domains, (domain) => namesOf(domain).some((name) => name.startsWith('*')));
  return ofDomains || hasAny(dns.zones, ({ records }) => records.some(isAtWildcard));
}

/** With the empty non-terminals. */
function withAncestors(names: Iterable<string>): ReadonlySet<string> {
  const all = new Set<string>();
  for (const name of names) for (let each = name; each !== '' && !all.has(each); each = parentOf(each)) all.add(each);
  return all;
}

/** The name and its ancestors that do not exist, and the wildcard that would answer for them. */
function missingNames(name: string, existing: ReadonlySet<string>): { readonly missing: readonly string[]; readonly wildcard: string } {
  const missing: string[] = [];
  let encloser = name;
  for (; encloser !== '' && !existing.has(encloser); encloser = parentOf(encloser)) missing.unshift(encloser);
  return { missing, wildcard: `*.${encloser}` };
}

const knownExisting = new WeakMap<Names, ReadonlySet<string>>();

/** The wildcard that answers for the name, if that has records. Undefined: the name exists. */
export function answeringWildcard(configuration: Names, name: string): string | undefined {
  const existing = knownExisting.get(configuration) ?? withAncestors(existingNames(configuration));
  knownExisting.set(configuration, existing);
  return existing.has(name) ? undefined : missingNames(name, existing).wildcard;
}

const knownAliases = new WeakMap<Names, ReadonlyMap<string, readonly string[]>>();

/** By domain, the further names with its answer: those that ACME challenges would take from its wildcard. */
export function challengeAliases(configuration: Names): ReadonlyMap<string, readonly string[]> {
  const before = knownAliases.get(configuration);
  if (before !== undefined) return before;
  const aliases = new Map<string, readonly string[]>();
  knownAliases.set(configuration, aliases);
  const challenges = challengesOf(configuration);
  if (challenges.size === 0) return aliases;
  const existing = withAncestors(existingNames(configuration));
  const domainOf = new Map(configuration.domains.flatMap((domain) => namesOf(domain).map((name) => [name, domain.name] as const)));
  for (const challenge of challenges) {
    const { missing, wildcard } = missingNames(parentOf(challenge), existing);
    const domain = domainOf.get(wildcard);
    const names = missing.filter(isHostName).flatMap((name) => [name, `*.${name}`]);
    if (domain !== undefined && names.length > 0) aliases.set(domain, [...new Set([...(aliases.get(domain) ?? []), ...names])]);
  }
  return aliases;
}

const isHostName = (name: string): boolean => !/^\*|(?:^|\.)_/.test(name);

/** A zone without nameservers has a default one. */
function* namesWithRecords({ domains, dns: { zones } }: Names): Iterable<string> {
  const names = domains.flatMap(namesOf);
  yield* names;
  const served = zones.length > 0 ? zones : names.map((name) => ({ name: zoneOfDomain(name), nameservers: [], records: [] }));
  for (const { name, nameservers, records } of served) {
    yield name;
    if (nameservers.length === 0) yield `ns1.${name}`;
    for (const nameserver of nameservers) yield nameserver.name;
    for (const record of records) {
      const owner = ownerOf(record.name, name);
      if ('name' in owner) yield owner.name;
    }
  }
}

/** Names that a wildcard served, and that have no addresses any more. `*.NAME` stands for all names below. */
export interface HiddenNames {
  readonly wildcard: string;
  readonly lost: readonly string[];
  /** A new name that hides them. */
  readonly by: string;
}

/**
 * The names that new names take from wildcards. For each name that begins to exist, also as an empty non-terminal:
 *
 *     the name                                it is lost                    the names below it are lost
 *     was not answered by a wildcard          no                            no
 *     is no host name: it has a label _NAME   no                            no
 *     any other                               unless it has addresses       unless they have a wildcard with addresses
 *
 * `hasServers`: whether a domain has addresses, in the configuration before or after.
 */
export function hiddenNames(
  before: Names,
  after: Names,
  hasServers: (domain: string, when: 'before' | 'after') => boolean,
): readonly HiddenNames[] {
  if (!hasWildcards(before)) return [];
  const wildcards = addressedNames(
    before,
    isAtWildcard,
    (name, domain) => name.startsWith('*.') && (domain === undefined || hasServers(domain, 'before')),
  );
  if (wildcards.size === 0 || !mayAddNames(before, after)) return [];
  const existed = withAncestors(existingNames(before));
  /** Name -> the wildcard that answered for it, and the name with records because of which it exists. */
  const taken = new Map<string, Omit<HiddenNames, 'lost'>>();
  for (const by of existingNames(after)) {
    if (existed.has(by)) continue;
    const { missing, wildcard } = missingNames(by, existed);
    if (wildcards.has(wildcard)) for (const name of missing) if (isHostName(name) && !taken.has(name)) taken.set(name, { wildcard, by });
  }
  if (taken.size === 0) return [];
  const kept = addressedNames(
    after,
    () => true,
    (name, domain) => taken.has(zoneOfDomain(name)) && (domain === undefined || hasServers(domain, 'after')),
  );
  const byCause = new Map<string, HiddenNames & { readonly lost: string[] }>();
  for (const [name, cause] of taken) {
    for (const each of [name, `*.${name}`])
      if (!kept.has(each)) getOrCreate(byCause, cause.by, () => ({ ...cause, lost: [] })).lost.push(each);
  }
  return [...byCause.values()];
}

/** False if only records differ, of names that had some. The name of a challenge may begin to count when a wildcard comes or goes. */
function mayAddNames(before: Names, after: Names): boolean {
  if (before.domains !== after.domains || before.dns.zones.length !== after.dns.zones.length) return true;
  return after.dns.zones.some((zone, index) => {
    const old = before.dns.zones[index];
    if (old?.name !== zone.name || old.nameservers !== zone.nameservers) return true;
    return [...changedOwners(old, zone)].some((owner) => owner.startsWith('*') || !recordsByOwner(old).has(owner));
  });
}

const parentOf = (name: string): string => (name.includes('.') ? name.slice(name.indexOf('.') + 1) : '');

/** The selected names of domains, and of static records that lead to addresses. */
function addressedNames(
  { domains, dns }: Names,
  maySelect: (record: StaticRecord) => boolean,
  isSelected: (name: string, domain?: string) => boolean,
): ReadonlySet<string> {
  const names = new Set<string>();
  for (const domain of domains) for (const name of namesOf(domain)) if (isSelected(name, domain.name)) names.add(name);
  const sets = recordSetNamesIn(dns.zones, (record) => maySelect(record) && ['A', 'AAAA', 'CNAME'].includes(record.type));
  for (const owner of sets.map(ownerOfSet)) if (isSelected(owner)) names.add(owner);
  return names;
}
