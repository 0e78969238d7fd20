/**
 * Publishes changed answers and SOA serials to the DNS answer table after each change of state, before any other work.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { IncompleteServices } from '../../cluster/joining/joining.ts';
import { challengeAliases } from '../../commands/settings/hidden-names.ts';
import type { Change, Listener } from '../../engine/engine.ts';
import type { Event } from '../../events/event.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { reachableListenAddresses } from '../../platform/listen.ts';
import { type HostName, hostNamesOf, wildcardsWithHosts } from '../../projections/agents/host-names.ts';
import { answerOf, type ServiceAnswer } from '../../projections/answers/answers.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import type { Challenge } from '../../projections/intent/challenges.ts';
import { changesSection } from '../../projections/intent/intent.ts';
import { nameserverLabels, withoutClaims } from '../../projections/intent/nameserver-names.ts';
import { zonesWithNameservers } from '../../projections/intent/peers.ts';
import { allZones, raisedSerials, serialOf } from '../../projections/intent/serials.ts';
import type { State } from '../../projections/state.ts';
import type { ZoneSigningSource } from '../authority/records-at.ts';
import { type AnswerTable, createAnswerTable } from '../compiled/answer-table.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import { createGeography } from '../geography/geography.ts';
import { nameOf } from '../protocol/names.ts';
import { type BuiltZones, zonesAfter } from '../zones/changed-zones.ts';
import { withDerivedNames } from '../zones/derived-names.ts';
import { withHosts, type ZonesWithCopies } from '../zones/host-records.ts';
import type { ZoneSet } from '../zones/zone.ts';
import type { Presigner } from './presigner.ts';
import { createSlicedPublisher } from './sliced-publisher.ts';
import { createZonePublisher } from './zone-publisher.ts';

type Withheld = ZoneSet['withheld'];

/** Builds the answer table from the state. */
export function answersOf(
  state: State,
  signed: ZoneSigningSource,
  geography = createGeography(state),
  withheld?: Withheld,
  incomplete?: IncompleteServices,
): AnswerTable {
  const active = state.configuration as ActiveConfiguration;
  const table = createAnswerTable({ ...zonesOf(state), withheld }, signed, (zone) => serialOf(state.intent, zone.name));
  table.setClients(geography.clients());
  table.publish(answersFor(active.domains.keys(), state, incomplete));
  return table;
}

export interface AnswerPublisher {
  readonly listener: Listener;
  /** Publishes all changes so far, and each later one immediately. */
  begin(table: TableWriter): void;
  /** The country database changed. */
  updateClients(): void;
  /** The addresses of the machine changed, which zones without configured nameservers name; or what is withheld. */
  replaceZones(): void;
  /** Serves these ACME challenges from now on. */
  setChallenges(challenges: readonly Challenge[]): void;
  /** Resolves when DNS answers with the current challenges; to false if it stops before. */
  challengesServed(): Promise<boolean>;
  /** Whether DNS answers with all changes so far. Many names take seconds. */
  isCurrent(): boolean;
  /** Stops publishing. */
  stop(): void;
}

/** If one event or deadline changes more answers than this, they are published in slices. */
const atOnceMax = 256;
/** The same for the serials of zones. */
const zonesAtOnceMax = 32;

/** What has changed in the state since the last publication. */
interface Unpublished {
  readonly services: Set<string>;
  /** Whether one event or deadline changed more than `atOnceMax` of them. */
  isLarge: boolean;
  zones: boolean;
  /** The names of the serials that were raised. */
  readonly serials: Set<string>;
  /** Client networks with another latency; undefined: all. */
  latencies: string[] | undefined;
}

/**
 * Publishes changed answers in the microtask after the events that changed them, once per service, before a command is confirmed.
 * If a configuration or a drain changes many answers or serials, they are published in slices.
 */
export function answerPublisher(
  state: State,
  geography = createGeography(state),
  presigner?: Presigner,
  withheld = (): Withheld => undefined,
  incomplete?: IncompleteServices,
): AnswerPublisher {
  let table: TableWriter | undefined;
  let isDue = false;
  const changed: Unpublished = { services: new Set(), isLarge: false, zones: false, serials: new Set(), latencies: [] };
  const zones = createZonePublisher(state);
  const currentAnswers = (services: Iterable<string>): Iterable<ServiceAnswer> => zones.withCopies(answersFor(services, state, incomplete));
  const slices = createSlicedPublisher(state, { currentTable: () => table, currentAnswers, presigner });

  function updateClients(): void {
    const clients = geography.clients();
    if (table !== undefined && table.clients !== clients) table.setClients(clients);
  }

  function publishSerials(to: TableWriter): void {
    const { serials } = changed;
    const apexes = serials.has(allZones) ? [...to.zones.zones.keys()] : [...serials].flatMap((name) => nameOf(name) ?? []);
    serials.clear();
    if (apexes.length <= zonesAtOnceMax) to.updateSerials(apexes);
    else slices.addSerials(apexes);
  }

  function publishAnswers(to: TableWriter): void {
    const services = [...changed.services];
    changed.services.clear();
    if (services.length > 0) to.publish(currentAnswers(services), state.at, state.position);
  }

  /** New names need their answers before they are compiled. */
  function* publishFirst(to: TableWriter): Steps<void> {
    publishAnswers(to);
    yield* slices.publishNew();
  }

  function publish(): void {
    isDue = false;
    if (table === undefined) return;
    const { services } = changed;
    changed.zones ||= haveHostsChanged(state, services);
    const next = changed.zones ? zonesOf(state) : undefined;
    if (changed.zones)
      for (const service of [...furtherAliases(state).keys(), ...wildcardCopies(state).keys()])
        services.add(state.configuration?.aliases.get(service) ?? service);
    if (changed.isLarge || (changed.zones && services.size > atOnceMax)) {
      slices.addAnswers(services);
      services.clear();
    }
    changed.isLarge = false;
    if (next !== undefined) zones.publishZones(table, { ...next, withheld: withheld() }, publishFirst(table));
    else zones.publishChallenges(table, publishFirst(table));
    changed.zones = false;
    updateClients();
    if (changed.latencies === undefined || changed.latencies.length > 0) table.updateLatencies(changed.latencies);
    changed.latencies = [];
    publishAnswers(table);
    if (changed.serials.size > 0) publishSerials(table);
  }

  function publishSoon(): void {
    if (!isDue) queueMicrotask(publish);
    isDue = true;
  }

  incomplete?.onChange((services) => {
    for (const service of services) {
      changed.services.add(service);
      slices.discardPresigned(service);
    }
    changed.isLarge ||= changed.services.size > atOnceMax;
    publishSoon();
  });

  return {
    listener(change) {
      addChange(changed, change, state);
      for (const service of change.services) slices.discardPresigned(service);
      if (!isEmpty(changed)) publishSoon();
    },
    begin(target) {
      table = target;
      zones.begin(target.zones);
      publish();
    },
    updateClients,
    setChallenges(current) {
      zones.setChallenges(current);
      publishSoon();
    },
    challengesServed: zones.challengesServed,
    isCurrent: () => !isDue && zones.isCurrent() && !slices.hasAnswers(),
    replaceZones() {
      changed.zones = true;
      publish();
    },
    stop() {
      table = undefined;
      zones.stop();
      slices.stop();
    },
  };
}

function addChange(changed: Unpublished, { cause, services }: Change, state: State): void {
  for (const service of services) changed.services.add(service);
  changed.isLarge ||= services.length > atOnceMax;
  if (!('event' in cause)) return;
  const { event } = cause;
  if (changesConfiguration(event) || changesSection(event, 'peer') || changesDerivedNames(event, state)) changed.zones = true;
  for (const name of raisedSerials(event)) changed.serials.add(name);
  if (event.type === 'latency.reported') changed.latencies?.push(...event.data.networks.map(({ network }) => network));
  if (event.type === 'latency.entered' || event.type === 'latency.cleared') changed.latencies?.push(event.data.network);
  if (event.type === 'agent.revoked' || event.type === 'agent.forgotten') changed.latencies = undefined;
}

function isEmpty({ services, serials, zones, latencies }: Unpublished): boolean {
  return services.size + serials.size === 0 && !zones && latencies?.length === 0;
}

const noCandidates: ServiceAnswer['candidates'] = [];

/** As for a service without servers. */
function servfailAnswer({ service, ttlSeconds, algorithm }: ServiceAnswer): ServiceAnswer {
  const empty = { tier: undefined, answerSet: { variants: [], selection: 'sequence' } } as const;
  return { service, ttlSeconds, algorithm, families: { A: empty, AAAA: empty }, candidates: noCandidates };
}

function* answersFor(services: Iterable<string>, state: State, incomplete: IncompleteServices | undefined): Generator<ServiceAnswer> {
  for (const service of services) {
    const answer = answerOf(state, service);
    // DNS has no records for a name behind a wildcard.
    if (answer === undefined || answer.behind !== undefined) continue;
    // Explanations are computed from the state on request; here they would only use memory.
    const published = incomplete?.has(service) ? servfailAnswer(answer) : { ...answer, candidates: noCandidates };
    yield published;
    for (const alias of aliasesOf(state, service)) yield { ...published, service: alias };
  }
}

/** The other names with the answer of a service: its aliases, and the copies of wildcards among all of them. */
function* aliasesOf(state: State, service: string): Generator<string> {
  const { domains } = state.configuration as ActiveConfiguration;
  const lists = [domains.get(service)?.aliases, furtherAliases(state).get(service), wildcardCopies(state).get(service)];
  for (const alias of lists.flatMap((list) => list ?? [])) {
    // A cluster may have a name that a challenge would take from the wildcard.
    if (domains.has(alias)) continue;
    yield alias;
    if (alias.startsWith('*')) yield* aliasesOf(state, alias);
  }
}

const furtherAliases = ({ configuration: active }: State) => challengeAliases((active as ActiveConfiguration).configuration);

/** The zones that were built last from each state. */
const builtZones = new WeakMap<State, BuiltZones>();
/** The names of hosts in them, and the copies of wildcards that these and the names of clusters need. */
const builtHosts = new WeakMap<State, Pick<ZonesWithCopies, 'copies'> & { readonly hosts: readonly HostName[] }>();

const noAliases: ZonesWithCopies['copies'] = new Map();
const wildcardCopies = (state: State): ZonesWithCopies['copies'] => builtHosts.get(state)?.copies ?? noAliases;

/** `services`: those that changed. */
function haveHostsChanged(state: State, services: ReadonlySet<string>): boolean {
  const wildcards = [...(wildcardsWithHosts(state) ?? [])];
  return wildcards.some((wildcard) => services.has(wildcard)) && !isSame(hostNamesOf(state), builtHosts.get(state)?.hosts);
}

/** Whether a wildcard may answer with an address or a CNAME. One that is itself a copy is taken to. */
function hasAnswer({ configuration: active, registry }: State, wildcard: string): boolean {
  const domain = active?.domains.get(active.aliases.get(wildcard) ?? wildcard);
  return domain === undefined || registry.has(domain.name) || domain.fallback_cname !== undefined;
}

/** Whether the names of clusters, or the copies of wildcards that they need, may be others now. */
function changesDerivedNames({ type, data }: Event, { clusterNames }: State): boolean {
  if (type === 'server.registered' || type === 'server.deregistered') return clusterNames.size > 0 && data.service.startsWith('*');
  return type === 'domain.derived' || type === 'domain.removed';
}

function zonesOf(state: State): ZoneSet {
  const active = state.configuration as ActiveConfiguration;
  const { configuration } = active;
  const dns = { ...configuration.dns, zones: zonesWithNameservers(state) };
  const further = furtherAliases(state);
  const withFurther = (domain: Domain): Domain =>
    further.has(domain.name) ? { ...domain, aliases: [...(domain.aliases ?? []), ...(further.get(domain.name) ?? [])] } : domain;
  const domains = further.size === 0 ? configuration.domains : configuration.domains.map(withFurther);
  const settings = withoutClaims({ dns, domains }, active, nameserverLabels(state));
  const built = zonesAfter(builtZones.get(state), settings, reachableListenAddresses(configuration.dns.listen_address));
  builtZones.set(state, built);
  const hosts = hostNamesOf(state);
  const ofHosts = withHosts(built.set, hosts);
  const derived = [...state.discovered].flatMap(([name, { isDerived }]) => (isDerived ? [name] : []));
  const { zones, copies: ofClusters } = withDerivedNames(ofHosts.zones, derived, (wildcard) => hasAnswer(state, wildcard));
  const copies = new Map(ofHosts.copies);
  for (const [wildcard, names] of ofClusters) copies.set(wildcard, [...(copies.get(wildcard) ?? []), ...names]);
  builtHosts.set(state, { hosts, copies });
  return zones;
}
