/**
 * Names that hide a wildcard. It answers only for names whose closest existing ancestor is its parent (RFC 4592 section 2.2.1). So any
 * name with records at or below `app.example.com` hides `*.example.com` from `app.example.com`, and from everything below it.
 * An ACME challenge is the exception, because a program sets it: the names that it would hide become aliases of the wildcard's domain.
 */

import { itemsOnlyIn } from '../../base/lists.ts';
import { createMemo, memoize } from '../../base/memoize.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { StaticRecord, Zone } from '../../events/settings/zones.ts';
import { namesOf, zoneOfDomain } from '../../projections/configuration/configuration.ts';
import {
  changedOwners,
  hasRecordSet,
  ownerOfSet,
  recordSetNamesIn,
  recordsByOwner,
  zonesByName,
} from '../../projections/configuration/record-sets.ts';
import { wildcardsAbove } from '../../projections/configuration/wildcards.ts';
import { ancestorsOf, ownerOf } from './zones.ts';

type Names = Pick<Configuration, 'domains' | 'dns'>;
type Existing = Pick<ReadonlySet<string>, 'has'>;

/** The existing name because of which DNS does not answer for the service with the wildcard above it; undefined: it does. */
export function hidingName(configuration: Names, wildcard: string, service: string): string | undefined {
  return childrenOf(configuration, wildcard).get(childAbove(service, wildcard.slice(2)));
}

/** `b.example.com` of `a.b.example.com` below `example.com`. */
function childAbove(name: string, parent: string): string {
  const labels = name.slice(0, -parent.length - 1);
  return `${labels.slice(labels.lastIndexOf('.') + 1)}.${parent}`;
}

const knownChildren = memoize((_configuration: Names) => new Map<string, ReadonlyMap<string, string>>());

/** The existing names directly below the parent of the wildcard, each with a name that has records there or below. */
function childrenOf(configuration: Names, wildcard: string): ReadonlyMap<string, string> {
  const ofConfiguration = knownChildren(configuration);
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
const challengesOf = memoize((configuration: Names): ReadonlySet<string> => {
  const { domains, dns } = configuration;
  if (!hasWildcards(configuration)) return new Set();
  const sets = recordSetNamesIn(dns.zones, ({ name }) => name.startsWith('_acme-challenge') || name === '@');
  const challenges = sets.filter((name) => name.startsWith('_acme-challenge.')).map(ownerOfSet);
  if (challenges.length === 0) return new Set();
  const owners = new Set(recordSetNamesIn(dns.zones, isAtWildcard).map(ownerOfSet));
  const balanced = balancedIn(domains).domainOf;
  const closest = (name: string) => wildcardsAbove(name).find((wildcard) => balanced.has(wildcard) || owners.has(wildcard));
  return new Set(challenges.filter((name) => balanced.has(closest(name) ?? '')));
});

const isWildcard = (name: string): boolean => name.startsWith('*');
const isAtWildcard = ({ name }: StaticRecord): boolean => isWildcard(name);
const knownWildcards = createMemo<readonly unknown[], boolean>();

function hasAny<T>(list: readonly T[], isWanted: (item: T) => boolean): boolean {
  return knownWildcards.get(list) ?? knownWildcards.keep(list, list.some(isWanted));
}

/** Without any, it does not matter to a name which others exist, and that takes long to find. */
export function hasWildcards({ domains, dns }: Names): boolean {
  const ofDomains = hasAny(
    domains,
    ({ name, aliases, behind }) => behind === undefined && (isWildcard(name) || aliases?.some(isWildcard) === true),
  );
  return ofDomains || hasAny(dns.zones, ({ records }) => records.some(isAtWildcard));
}

/** With the empty non-terminals. */
function withAncestors(names: Iterable<string>): ReadonlySet<string> {
  const all = new Set<string>();
  for (const name of names) for (let each = name; each !== '' && !all.has(each); each = parentOf(each)) all.add(each);
  return all;
}

/** The name and its ancestors that do not exist, and the wildcard that would answer for them. */
function missingNames(name: string, existing: Existing): { readonly missing: readonly string[]; readonly wildcard: string } {
  const missing: string[] = [];
  let encloser = name;
  for (; encloser !== '' && !existing.has(encloser); encloser = parentOf(encloser)) missing.unshift(encloser);
  return { missing, wildcard: `*.${encloser}` };
}

interface BalancedNames {
  readonly domainOf: ReadonlyMap<string, string>;
  /** Their ancestors. */
  readonly above: ReadonlySet<string>;
}

/** A change of records keeps the list of domains. */
const balancedIn = memoize((domains: Names['domains']): BalancedNames => {
  const domainOf = new Map<string, string>();
  for (const domain of domains) for (const name of namesOf(domain)) domainOf.set(name, domain.name);
  return { domainOf, above: withAncestors(Array.from(domainOf.keys(), parentOf)) };
});

/** `existingNames` with the empty non-terminals. */
const existingIn = memoize((configuration: Names): Existing => {
  const isIndexed = configuration.dns.zones.length > 0 && challengesOf(configuration).size === 0;
  return isIndexed ? indexedNames(configuration) : withAncestors(existingNames(configuration));
});

/** Collects only the names above others. The rest is found in the indexes that earlier versions of the configuration have. */
function indexedNames({ domains, dns }: Names): Existing {
  const { domainOf, above } = balancedIn(domains);
  const parents = dns.zones.flatMap((zone) => [...new Set(Array.from(recordsByOwner(zone).keys(), parentOf))]);
  const others = withAncestors([...dns.zones.flatMap(ownNamesOf), ...parents]);
  const hasRecords = (name: string): boolean =>
    [...ancestorsOf(name)].some((apex) => {
      const zone = zonesByName(dns.zones).get(apex);
      return zone !== undefined && recordsByOwner(zone).has(name);
    });
  return { has: (name) => domainOf.has(name) || above.has(name) || others.has(name) || hasRecords(name) };
}

/** The wildcard that answers for the name, if that has records. Undefined: the name exists. */
export function answeringWildcard(configuration: Names, name: string): string | undefined {
  const existing = existingIn(configuration);
  return existing.has(name) ? undefined : missingNames(name, existing).wildcard;
}

/** By domain, the further names with its answer: those that ACME challenges would take from its wildcard. */
export const challengeAliases = memoize((configuration: Names): ReadonlyMap<string, readonly string[]> => {
  const aliases = new Map<string, readonly string[]>();
  const challenges = challengesOf(configuration);
  if (challenges.size === 0) return aliases;
  const existing = existingIn(configuration);
  const { domainOf } = balancedIn(configuration.domains);
  for (const challenge of challenges) {
    const { missing, wildcard } = missingNames(parentOf(challenge), existing);
    const domain = domainOf.get(wildcard);
    const names = missing.filter(isHostName).flatMap((name) => [name, `*.${name}`]);
    if (domain !== undefined && names.length > 0) aliases.set(domain, [...new Set([...(aliases.get(domain) ?? []), ...names])]);
  }
  return aliases;
});

export const isHostName = (name: string): boolean => !/^\*|(?:^|\.)_/.test(name);

/** A zone without nameservers has a default one. */
function ownNamesOf({ name, nameservers }: Pick<Zone, 'name' | 'nameservers'>): readonly string[] {
  return [name, ...(nameservers.length === 0 ? [`ns1.${name}`] : nameservers.map((nameserver) => nameserver.name))];
}

function* namesWithRecords({ domains, dns: { zones } }: Names): Iterable<string> {
  const names = domains.flatMap(namesOf);
  yield* names;
  const served = zones.length > 0 ? zones : names.map((name) => ({ name: zoneOfDomain(name), nameservers: [], records: [] }));
  for (const { name, nameservers, records } of served) {
    yield* ownNamesOf({ name, nameservers });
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
  const served = new Map<string, boolean>();
  const isServed = (wildcard: string): boolean =>
    served.getOrInsertComputed(wildcard, () => hasAddresses(before, wildcard, (domain) => hasServers(domain, 'before')));
  /** Name -> the wildcard that answered for it, and the name with records because of which it exists. */
  const taken = new Map<string, Omit<HiddenNames, 'lost'>>();
  for (const by of possiblyNewNames(before, after)) {
    const { missing, wildcard } = missingNames(by, existingIn(before));
    if (missing.length === 0 || !isServed(wildcard)) continue;
    for (const name of missing) if (isHostName(name) && !taken.has(name)) taken.set(name, { wildcard, by });
  }
  const isKept = (name: string): boolean => hasAddresses(after, name, (domain) => hasServers(domain, 'after'));
  const byCause = new Map<string, HiddenNames & { readonly lost: string[] }>();
  for (const [name, cause] of taken) {
    for (const each of [name, `*.${name}`])
      if (!isKept(each)) byCause.getOrInsertComputed(cause.by, () => ({ ...cause, lost: [] })).lost.push(each);
  }
  return [...byCause.values()];
}

/** If only records and domains differ, their new names; otherwise all names. Whether that of a challenge counts depends on the wildcards. */
function possiblyNewNames(before: Names, after: Names): Iterable<string> {
  const added = itemsOnlyIn(after.domains, before.domains).flatMap(namesOf);
  const removed = itemsOnlyIn(before.domains, after.domains).flatMap(namesOf);
  const affectsChallenges = (name: string): boolean =>
    (isWildcard(name) || name.startsWith('_acme-challenge.')) && challengesOf(before).size + challengesOf(after).size > 0;
  const hasSameZones = after.dns.zones.length > 0 && before.dns.zones.length === after.dns.zones.length;
  if (!hasSameZones || [...added, ...removed].some(affectsChallenges)) return existingNames(after);
  for (const [index, zone] of after.dns.zones.entries()) {
    const old = before.dns.zones[index];
    if (old?.name !== zone.name || old.nameservers !== zone.nameservers) return existingNames(after);
    for (const owner of changedOwners(old, zone)) {
      if (affectsChallenges(owner)) return existingNames(after);
      if (!recordsByOwner(old).has(owner)) added.push(owner);
    }
  }
  return added;
}

const parentOf = (name: string): string => (name.includes('.') ? name.slice(name.indexOf('.') + 1) : '');

/** From a domain, or from static records. */
function hasAddresses({ domains, dns }: Names, name: string, hasServers: (domain: string) => boolean): boolean {
  const domain = balancedIn(domains).domainOf.get(name);
  return (
    (domain !== undefined && hasServers(domain)) ||
    ['A', 'AAAA', 'ALIAS', 'CNAME'].some((type) => hasRecordSet(dns.zones, `${name} ${type}`))
  );
}
