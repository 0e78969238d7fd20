/**
 * The names that DNS answers for a state: its zones, and the answer of each service under all its names. Hosts, clusters and challenges
 * hide names from wildcards, so those get copies of their answers, which depend on the zones that were built last.
 */

import { removedAndAppended } from '../../base/lists.ts';
import { isSame } from '../../base/plain-data.ts';
import type { IncompleteServices } from '../../cluster/joining/joining.ts';
import { waitingNamesOf, waitingPlacementsOf } from '../../commands/kubernetes/waiting-names.ts';
import { challengeAliases } from '../../commands/settings/hidden-names.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { Network } from '../../platform/host/network.ts';
import { reachableListenAddresses } from '../../platform/listen.ts';
import { type HostName, hostNamesOf, wildcardsWithHosts } from '../../projections/agents/host-names.ts';
import { answerOf, type ServiceAnswer } from '../../projections/answers/answers.ts';
import { doubtedAddressesOf } from '../../projections/answers/doubt.ts';
import { aliasRecordsOf } from '../../projections/configuration/alias-records.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { matchesAny, wildcardDomainsOf } from '../../projections/configuration/wildcards.ts';
import { nameserverLabels, withoutClaims } from '../../projections/intent/nameserver-names.ts';
import { zonesWithNameservers } from '../../projections/intent/peers.ts';
import { unlistedWildcards } from '../../projections/kubernetes/cluster-terms.ts';
import type { State } from '../../projections/state.ts';
import { withAliases } from '../zones/alias-nodes.ts';
import { type DerivedZones, derivedZonesAfter } from '../zones/changed-branches.ts';
import { type BuiltZones, zonesAfter } from '../zones/changed-zones.ts';
import { withHosts, type ZonesWithCopies } from '../zones/host-records.ts';
import { withUnreportedNames } from '../zones/unreported-names.ts';
import type { ZoneSet } from '../zones/zone.ts';

export interface AnsweredNames {
  /** The zones of the current state. They share with the previous ones what has not changed. */
  buildZones(): ZoneSet;
  /** The current answers of these services, under all their names in those zones. */
  answersFor(services: Iterable<string>): Iterable<ServiceAnswer>;
  /** The service, and its other names in those zones. */
  namesOf(service: string): readonly string[];
  /** The services whose answers have copies in those zones, except for the names of clusters, which may need thousands. */
  servicesWithCopies(): readonly string[];
  /** The copies that the names of clusters need in those zones, and did not need in the previous zones. */
  answersOfNewCopies(changed: ReadonlySet<string>): Iterable<ServiceAnswer>;
  /** Whether hosts have other names than in those zones. `services`: those that changed. */
  haveHostsChanged(services: ReadonlySet<string>): boolean;
  /** Whether the names of clusters may be missing below other wildcards than in those zones. */
  haveListsChanged(): boolean;
  /** Whether one of these names has begun or ceased to wait for an address since those zones. */
  hasWaitingChanged(names: Iterable<string>): boolean;
}

type Copies = ZonesWithCopies['copies'];

export function createAnsweredNames(network: Network, state: State, incomplete: IncompleteServices | undefined): AnsweredNames {
  let configured: BuiltZones | undefined;
  let hosts: readonly HostName[] | undefined;
  let derived: DerivedZones | undefined;
  let copies: Copies = new Map();
  /** The services that aliases and hosts copy. */
  let copiedServices: readonly string[] = [];
  /** The copies for clusters in the previous zones. */
  let earlierCopies: Copies | undefined;
  let unlisted: readonly string[] = [];
  let waiting: ReadonlySet<string> = new Set();
  const isUsed = (wildcard: string): boolean => hasAnswer(state, wildcard);
  const domainNameOf = (service: string): string => state.configuration?.aliases.get(service) ?? service;

  function publishedAnswerOf(service: string): ServiceAnswer | undefined {
    const answer = answerOf(state, service);
    // DNS has no records for a name behind a wildcard.
    if (answer === undefined || answer.behind !== undefined) return undefined;
    if (incomplete?.has(service)) return servfailAnswer(answer);
    // Explanations are computed from the state on request; here they would only use memory.
    return { ...answer, candidates: noCandidates, ...(doubtedAddressesOf(state, answer).length > 0 && { isDoubted: true }) };
  }

  return {
    buildZones() {
      configured = configuredZones(network, state, configured);
      hosts = hostNamesOf(state);
      waiting = waitingNamesOf(state);
      const base = withAliasesAndHosts(state, configured.set, hosts);
      earlierCopies = derived?.copies;
      derived = derivedZonesAfter(derived, { base: base.zones, services: derivedNamesOf(state), waiting: [...waiting] }, isUsed);
      copiedServices = [...base.copies.keys()];
      copies = joinedCopies(base.copies, derived.copies);
      unlisted = unlistedWildcards(state);
      const wildcards = unlisted.length === 0 ? [] : wildcardDomainsOf(state.configuration).filter((name) => matchesAny(name, unlisted));
      return withUnreportedNames({ zones: derived.zones, copies }, wildcards, isUsed);
    },
    *answersFor(services) {
      for (const service of services) {
        const published = publishedAnswerOf(service);
        if (published === undefined) continue;
        yield published;
        for (const alias of aliasesOf(state, copies, service)) yield copyOf(state, published, alias);
      }
    },
    namesOf: (service) => [service, ...aliasesOf(state, copies, service)],
    servicesWithCopies: () => [...furtherAliases(state).keys(), ...copiedServices].map(domainNameOf),
    *answersOfNewCopies(changed) {
      for (const [wildcard, names] of newCopies(earlierCopies, derived?.copies ?? new Map(), changed)) {
        // A wildcard that is itself a copy has no answer here. Its original is among `servicesWithCopies`.
        const answer = names.size === 0 ? undefined : publishedAnswerOf(domainNameOf(wildcard));
        if (answer !== undefined) for (const name of names) if (!state.configuration?.domains.has(name)) yield copyOf(state, answer, name);
      }
    },
    haveHostsChanged(services) {
      const wildcards = [...(wildcardsWithHosts(state) ?? [])];
      return wildcards.some((wildcard) => services.has(wildcard)) && !isSame(hostNamesOf(state), hosts);
    },
    haveListsChanged: () => !isSame(unlistedWildcards(state), unlisted),
    hasWaitingChanged: (names) => [...names].some((name) => waiting.has(name) !== waitingPlacementsOf(state, name).length > 0),
  };
}

const noCandidates: ServiceAnswer['candidates'] = [];

/** As for a service without servers, but with another extended error. */
function servfailAnswer({ service, ttlSeconds, algorithm }: ServiceAnswer): ServiceAnswer {
  const empty = { tier: undefined, answerSet: { variants: [], selection: 'sequence' } } as const;
  return { service, ttlSeconds, algorithm, families: { A: empty, AAAA: empty }, candidates: noCandidates, isIncomplete: true };
}

/** A name of a cluster may get the CNAME of its wildcard, which the other records beside an ALIAS do not allow. */
function copyOf({ configuration: active }: State, answer: ServiceAnswer, service: string): ServiceAnswer {
  const isUnusable = answer.cname !== undefined && aliasRecordsOf(active as ActiveConfiguration).has(service);
  return { ...(isUnusable ? servfailAnswer(answer) : answer), service };
}

/** The other names with the answer of a service: its aliases, and the copies of wildcards among all of them. */
function* aliasesOf(state: State, copies: Copies, service: string): Generator<string> {
  const { domains } = state.configuration as ActiveConfiguration;
  const lists = [domains.get(service)?.aliases, furtherAliases(state).get(service), copies.get(service)];
  for (const alias of lists.flatMap((list) => list ?? [])) {
    // A cluster may have a name that a challenge would take from the wildcard.
    if (domains.has(alias)) continue;
    yield alias;
    if (alias.startsWith('*')) yield* aliasesOf(state, copies, alias);
  }
}

const furtherAliases = ({ configuration: active }: State) => challengeAliases((active as ActiveConfiguration).configuration);

function configuredZones(network: Network, state: State, before: BuiltZones | undefined): BuiltZones {
  const active = state.configuration as ActiveConfiguration;
  const { configuration } = active;
  const dns = { ...configuration.dns, zones: zonesWithNameservers(state) };
  const further = furtherAliases(state);
  const withFurther = (domain: Domain): Domain =>
    further.has(domain.name) ? { ...domain, aliases: [...(domain.aliases ?? []), ...(further.get(domain.name) ?? [])] } : domain;
  const domains = further.size === 0 ? configuration.domains : configuration.domains.map(withFurther);
  const settings = withoutClaims({ dns, domains }, active, nameserverLabels(state));
  return zonesAfter(before, settings, reachableListenAddresses(network, configuration.dns.listen_address));
}

/** Aliases come first, because hosts copy wildcards. */
function withAliasesAndHosts(state: State, configured: ZoneSet, hosts: readonly HostName[]): ZonesWithCopies {
  const ofAliases = withAliases(configured, aliasRecordsOf(state.configuration as ActiveConfiguration).values(), state.aliasTargets);
  const { zones, copies } = withHosts(ofAliases.zones, hosts);
  return { zones, copies: joinedCopies(ofAliases.copies, copies) };
}

function joinedCopies(first: Copies, second: Copies): Copies {
  const copies = new Map(first);
  for (const [service, names] of second) copies.set(service, copies.get(service)?.concat(names) ?? names);
  return copies;
}

function derivedNamesOf({ discovered }: State): readonly string[] {
  const names: string[] = [];
  for (const [name, { isDerived }] of discovered) if (isDerived) names.push(name);
  return names;
}

/** A copy is also new if its name was a domain until now, and so is among the `changed` services. */
function* newCopies(before: Copies | undefined, now: Copies, changed: ReadonlySet<string>): Iterable<[string, ReadonlySet<string>]> {
  for (const [wildcard, names] of now) {
    const { appended } = removedAndAppended(before?.get(wildcard) ?? [], names);
    yield [wildcard, new Set([...appended, ...names.filter((name) => changed.has(name))])];
  }
}

/** Whether a wildcard may answer with an address or a CNAME. One that is itself a copy is taken to. */
function hasAnswer({ configuration: active, registry }: State, wildcard: string): boolean {
  const domain = active?.domains.get(active.aliases.get(wildcard) ?? wildcard);
  return domain === undefined || registry.has(domain.name) || domain.fallback_cname !== undefined;
}
