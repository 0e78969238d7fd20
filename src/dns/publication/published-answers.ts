/**
 * Publishes changed answers and SOA serials to the DNS answer table after each change of state, before any other work.
 */

import assert from 'node:assert/strict';
import type { Steps } from '../../base/steps.ts';
import type { IncompleteServices } from '../../cluster/joining/joining.ts';
import type { Listener } from '../../engine/engine.ts';
import type { Event } from '../../events/event.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Time } from '../../platform/host/time.ts';
import { startInSlices } from '../../platform/run-in-slices.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import type { Challenge } from '../../projections/intent/challenges.ts';
import { changesSection } from '../../projections/intent/intent.ts';
import { allZones, raisedSerials, serialOf } from '../../projections/intent/serials.ts';
import type { State } from '../../projections/state.ts';
import type { ZoneSigningSource } from '../authority/records-at.ts';
import { type AnswerTable, createAnswerTable } from '../compiled/answer-table.ts';
import { prepareGroupBlock } from '../compiled/latency-block.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import { createGeography, type Geography } from '../geography/geography.ts';
import { nameOf } from '../protocol/names.ts';
import { withChallenges } from '../zones/challenge-records.ts';
import type { ZoneSet } from '../zones/zone.ts';
import { type AnsweredNames, createAnsweredNames } from './answered-names.ts';
import { turnedServiceOf, updateDoubts } from './doubts.ts';
import type { Presigner } from './presigner.ts';
import { createSlicedPublisher, type SlicedPublisherOptions } from './sliced-publisher.ts';
import { createZonePublisher, withCopiedAnswers } from './zone-publisher.ts';

type Withheld = ZoneSet['withheld'];

interface TableSources {
  readonly signed: ZoneSigningSource;
  readonly geography: Geography;
  readonly withheld: Withheld;
  readonly challenges?: readonly Challenge[];
}

export function tableOf(state: State, names: AnsweredNames, { signed, geography, withheld, challenges = [] }: TableSources): AnswerTable {
  const { zones, copies } = withChallenges({ ...names.buildZones(), withheld }, challenges);
  const table = createAnswerTable(zones, signed, (zone) => serialOf(state.intent, zone.name));
  table.setClients(geography.clients());
  table.publish(withCopiedAnswers(names.answersFor(servicesOf(state.configuration)), copies));
  return table;
}

export interface AnswerPublisher {
  readonly listener: Listener;
  /** Builds the table that this publisher keeps current. */
  firstTable(signed: ZoneSigningSource): AnswerTable;
  /** What that table must equal now. It is built from the state and the challenges, and uses nothing that was published. */
  tableFromNothing(signed: ZoneSigningSource): AnswerTable;
  /** Publishes all changes so far, and each later one immediately. `table`: the writer of the first table. */
  begin(table: TableWriter, queriesByName?: SlicedPublisherOptions['queriesByName']): void;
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
  /** The same, including the serials of zones. Many of those follow after the answers, and no client has to wait for them. */
  isSettled(): boolean;
  /** The number of names that are known to wait for their publication. */
  namesLeft(): number;
  /** Stops publishing. */
  stop(): void;
}

/** If one event or deadline changes more answers than this, they are published in slices. */
export const answersAtOnceMax = ({ slowdown }: Time): number => 256 / slowdown;
/** The same for the serials of zones. */
const zonesAtOnceMax = 32;

/** What has changed in the state since the last publication. */
interface Unpublished {
  readonly services: Set<string>;
  /** The services with a check that has begun or ceased to fail. */
  readonly turned: Set<string>;
  /** Whether one event or deadline changed more than `answersAtOnceMax` of them. */
  isLarge: boolean;
  zones: boolean;
  /** The names that clusters have reported or removed. */
  readonly reported: Set<string>;
  /** The names of the serials that were raised. */
  readonly serials: Set<string>;
  /** Client networks with another latency; undefined: all. */
  latencies: string[] | undefined;
  groups: boolean;
}

const nothingUnpublished = (): Unpublished => ({
  services: new Set(),
  turned: new Set(),
  isLarge: false,
  zones: false,
  reported: new Set(),
  serials: new Set(),
  latencies: [],
  groups: false,
});

/**
 * Publishes changed answers in the microtask after the events that changed them, once per service, before a command is confirmed.
 * If a configuration or a drain changes many answers or serials, they are published in slices.
 */
export function answerPublisher(
  host: Host,
  state: State,
  geography = createGeography(state),
  presigner?: Presigner,
  withheld = (): Withheld => undefined,
  incomplete?: IncompleteServices,
): AnswerPublisher {
  const atOnceMax = answersAtOnceMax(host.time);
  let table: TableWriter | undefined;
  let recentQueries: SlicedPublisherOptions['queriesByName'] | undefined;
  let isDue = false;
  let newCopies: ServiceAnswer[] = [];
  let { reorderings } = state.removedNetworks;
  const changed = nothingUnpublished();
  const names = createAnsweredNames(host.network, state, incomplete);
  const zones = createZonePublisher(state);
  const currentAnswers = (services: Iterable<string>): Iterable<ServiceAnswer> => zones.withCopies(names.answersFor(services));
  const namesServing = (service: string): readonly string[] | undefined =>
    changed.services.has(service) || slices.hasAnswers() || !zones.isCurrent() ? undefined : zones.withCopiedNames(names.namesOf(service));
  const queriesByName = (): ReadonlyMap<string, number> => recentQueries?.() ?? new Map();
  const slices = createSlicedPublisher(host.time, state, {
    currentTable: () => table,
    currentAnswers,
    namesOf: names.namesOf,
    presigner,
    queriesByName,
  });
  const clients = createClientPublisher(host.time, geography, () => table);
  const isCurrent = (): boolean => !isDue && zones.isCurrent() && clients.isCurrent() && !slices.hasAnswers();

  function publishSerials(to: TableWriter): void {
    const { serials } = changed;
    const apexes = serials.has(allZones) ? [...to.zones.zones.keys()] : [...serials].flatMap((name) => nameOf(name) ?? []);
    serials.clear();
    if (apexes.length <= zonesAtOnceMax / host.time.slowdown) to.updateSerials(apexes);
    else slices.addSerials(apexes);
  }

  function publishAnswers(to: TableWriter): void {
    if (newCopies.length > 0) to.publish(zones.withCopies(newCopies.splice(0)), state.at, state.position);
    const services = [...changed.services];
    changed.services.clear();
    if (services.length > 0) to.publish(currentAnswers(services), state.at, state.position);
  }

  /** New names need their answers before they are compiled. */
  function* publishFirst(to: TableWriter): Steps<void> {
    publishAnswers(to);
    yield* slices.publishNew();
  }

  function addServices(services: readonly string[]): void {
    changed.isLarge ||= services.length > atOnceMax;
    for (const service of services) {
      changed.services.add(service);
      slices.discardPresigned(service);
    }
  }

  function publish(): void {
    isDue = false;
    if (table === undefined) return;
    if (changed.turned.size > 0) addServices(updateDoubts(state, table, changed.turned, namesServing));
    changed.turned.clear();
    const { services } = changed;
    changed.zones ||= names.haveHostsChanged(services) || names.haveListsChanged() || names.hasWaitingChanged(changed.reported);
    changed.reported.clear();
    const next = changed.zones ? names.buildZones() : undefined;
    if (changed.zones) newCopies = [...names.answersOfNewCopies(services)];
    if (changed.zones) for (const service of names.servicesWithCopies()) services.add(service);
    if (changed.isLarge || (changed.zones && services.size > atOnceMax)) {
      slices.addAnswers(services);
      services.clear();
    }
    changed.isLarge = false;
    if (next !== undefined) zones.publishZones(table, { ...next, withheld: withheld() }, publishFirst(table));
    else zones.publishChallenges(table, publishFirst(table));
    changed.zones = false;
    changed.groups = false;
    clients.update();
    if (reorderings !== state.removedNetworks.reorderings) changed.latencies = undefined;
    ({ reorderings } = state.removedNetworks);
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
    addServices([...services]);
    changed.isLarge ||= changed.services.size > atOnceMax;
    publishSoon();
  });

  return {
    listener(change) {
      addServices(change.services);
      if ('event' in change.cause) addEvent(changed, change.cause.event, state);
      if (!isEmpty(changed)) publishSoon();
    },
    firstTable(signed) {
      assert(table === undefined, 'I6: the copies of answers are those of the published zones');
      return tableOf(state, names, { signed, geography, withheld: withheld() });
    },
    tableFromNothing(signed) {
      const places = Object.assign(createGeography(state), { databases: geography.databases });
      const sources = { signed, geography: places, withheld: withheld(), challenges: zones.challenges() };
      return tableOf(state, createAnsweredNames(host.network, state, incomplete), sources);
    },
    begin(target, queries) {
      assert(table === undefined, 'I6: a publisher has one table');
      table = target;
      recentQueries = queries;
      zones.begin(target.zones);
      publish();
    },
    updateClients: clients.update,
    setChallenges(current) {
      zones.setChallenges(current);
      publishSoon();
    },
    challengesServed: zones.challengesServed,
    isCurrent,
    isSettled: () => isCurrent() && !slices.hasSerials(),
    namesLeft: () => slices.answerCount() + (table?.staleCount() ?? 0),
    replaceZones() {
      changed.zones = true;
      publish();
    },
    stop() {
      table = undefined;
      zones.stop();
      slices.stop();
      clients.stop();
    },
  };
}

function addEvent(changed: Unpublished, event: Event, state: State): void {
  const turned = turnedServiceOf(state, event);
  if (turned !== undefined) changed.turned.add(turned);
  if (changesConfiguration(event) || changesSection(event, 'peer') || changesSection(event, 'zone') || changesDerivedNames(event, state))
    changed.zones = true;
  if (changesSection(event, 'cluster') || event.type === 'alias.resolved') changed.zones = true;
  if (event.type === 'cluster.reported')
    for (const name of [...event.data.removed, ...event.data.names.map((each) => each.name)]) changed.reported.add(name);
  for (const name of raisedSerials(event)) changed.serials.add(name);
  if (event.type === 'latency.reported') changed.latencies?.push(...event.data.networks.map(({ network }) => network));
  if (event.type === 'latency.reported' || event.type === 'latency.sampled')
    for (const network of state.removedNetworks.last) changed.latencies?.push(network);
  if (event.type === 'latency.entered' || event.type === 'latency.cleared') changed.latencies?.push(event.data.network);
  if (event.type === 'agent.revoked' || event.type === 'agent.forgotten') {
    const { last } = state.removedNetworks;
    changed.latencies = last.length < state.latencies.size ? changed.latencies?.concat(last) : undefined;
  }
  if (event.type === 'latency_groups.learned') changed.groups = true;
}

function isEmpty({ services, turned, serials, reported, zones, latencies, groups }: Unpublished): boolean {
  return services.size + turned.size + serials.size + reported.size === 0 && !zones && !groups && latencies?.length === 0;
}

/** Whether the names of clusters, or the copies of wildcards that they need, may be others now. */
function changesDerivedNames({ type, data }: Event, { clusterNames, intent }: State): boolean {
  if (type === 'server.registered' || type === 'server.deregistered')
    return data.service.startsWith('*') && (clusterNames.size > 0 || intent.has('cluster'));
  if (type === 'agent.revoked' || type === 'agent.forgotten') return intent.has('cluster');
  return type === 'domain.derived' || type === 'domain.removed';
}

interface ClientPublisher {
  update(): void;
  isCurrent(): boolean;
  stop(): void;
}

/**
 * Publishes the regions of clients to the answer table. Mappings and places are published at once. Latency groups follow when their
 * ranges are sorted, which takes several slices if they are many; the table keeps the previous groups until then.
 */
function createClientPublisher(time: Time, geography: Geography, currentTable: () => TableWriter | undefined): ClientPublisher {
  let isSorting = false;
  let cancel = (): void => {};

  function update(): void {
    const table = currentTable();
    if (table === undefined) return;
    const clients = geography.clients();
    const { groups } = clients;
    const isReady = groups === undefined || groups === table.clients.groups;
    if (isReady && table.clients !== clients) table.setClients(clients);
    if (isReady) return;
    if (table.clients.layers !== clients.layers) table.setClients({ ...clients, groups: table.clients.groups });
    // Groups that change all the time must not keep a sort from ending.
    if (isSorting) return;
    isSorting = true;
    const publish = (): void => {
      isSorting = false;
      table.setClients({ ...table.clients, groups });
      update();
    };
    cancel = startInSlices(time, prepareGroupBlock(groups), publish, undefined, 1);
  }

  return { update, isCurrent: () => !isSorting, stop: () => cancel() };
}
