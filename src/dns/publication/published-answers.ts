/**
 * Publishes changed answers and SOA serials to the DNS answer table after each change of state, before any other work.
 */

import type { Steps } from '../../base/steps.ts';
import { challengeAliases } from '../../commands/settings/hidden-names.ts';
import type { Listener } from '../../engine/engine.ts';
import { reachableListenAddresses } from '../../platform/listen.ts';
import { answerOf, type ServiceAnswer } from '../../projections/answers/answers.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import type { Challenge } from '../../projections/intent/challenges.ts';
import { changesSection } from '../../projections/intent/intent.ts';
import { zonesWithNameservers } from '../../projections/intent/peers.ts';
import { allZones, raisedSerials, serialOf } from '../../projections/intent/serials.ts';
import type { State } from '../../projections/state.ts';
import type { ZoneSigningSource } from '../authority/records-at.ts';
import { type AnswerTable, createAnswerTable } from '../compiled/answer-table.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import { createGeography } from '../geography/geography.ts';
import { type Name, nameOf } from '../protocol/names.ts';
import { type ChallengedZones, withChallenges } from '../zones/challenge-records.ts';
import type { ZoneSet } from '../zones/zone.ts';
import { checkedZoneSet } from '../zones/zones.ts';
import type { Presigner } from './presigner.ts';

/** Builds the answer table from the state. */
export function answersOf(state: State, signed: ZoneSigningSource, geography = createGeography(state)): AnswerTable {
  const active = state.configuration as ActiveConfiguration;
  const table = createAnswerTable(zonesOf(state), signed, (zone) => serialOf(state.intent, zone.name));
  table.setClients(geography.clients());
  table.publish(answersFor(active.domains.keys(), state));
  return table;
}

export interface AnswerPublisher {
  readonly listener: Listener;
  /** Publishes all changes so far, and each later one immediately. */
  begin(table: TableWriter): void;
  /** The country database changed. */
  updateClients(): void;
  /** The addresses of the machine changed, which zones without configured nameservers name. */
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
/** Duration of a slice, after which the event loop runs other work. */
const sliceMs = 5;
/** Answers that may wait for their signatures. */
const unsignedMax = 2_048;

/**
 * Publishes changed answers in the microtask after the events that changed them, once per service, before a command is confirmed.
 * If a configuration or a drain changes many answers, they are published in slices, because compiling and signing ten thousand answers
 * would block the event loop. So are the serials of many zones, because each needs a signature. The `presigner` signs the answers
 * of the next slices meanwhile.
 */
export function answerPublisher(state: State, geography = createGeography(state), presigner?: Presigner): AnswerPublisher {
  let table: TableWriter | undefined;
  const changed = new Set<string>();
  let zonesChanged = false;
  let hasLargeChange = false;
  let isDue = false;
  let zoneBuilds = 0;
  /** The zones without challenges. */
  let baseZones: ZoneSet | undefined;
  let challenges: readonly Challenge[] = [];
  let challengesChanged = false;
  let lastBuild: Promise<'answered' | 'cancelled'> = Promise.resolve('answered');
  /** Called when the next build starts. */
  const waitingForBuild: (() => void)[] = [];
  let isStopped = false;
  let copies: ChallengedZones['copies'] = new Map();
  function* answersWithCopies(services: Iterable<string>): Generator<ServiceAnswer> {
    for (const answer of answersFor(services, state)) {
      yield answer;
      for (const service of copies.get(answer.service) ?? []) yield { ...answer, service };
    }
  }
  /** Client networks with another latency; undefined: all. */
  let latencies: string[] | undefined = [];
  /** Services whose answers are published in slices, each as it is at that time. */
  const later = new Set<string>();
  /** The names of the serials that were raised, and the zones whose SOA is not published yet. */
  const [raised, staleZones] = [new Set<string>(), new Set<Name>()];
  let nextSlice: NodeJS.Immediate | undefined;
  /** Answers that were taken from `later` and lacked signatures, until their service changes again; and those that have them now. */
  const [presigned, signed] = [new Map<string, readonly ServiceAnswer[]>(), new Set<string>()];
  function* answersOfSlice(served: TableWriter, until: number): Generator<ServiceAnswer> {
    for (const service of takeUntil(signed, until)) {
      yield* presigned.get(service) ?? [];
      presigned.delete(service);
    }
    const unsigned: string[] = [];
    for (const service of presigned.size < unsignedMax ? takeUntil(later, until) : []) {
      const answers = [...answersWithCopies([service])];
      if (answers.filter((answer) => presigner?.add(answer, served)).length === 0) yield* answers;
      else {
        presigned.set(service, answers);
        unsigned.push(service);
      }
    }
    if (unsigned.length === 0) return;
    void presigner?.sign().then(() => {
      for (const service of unsigned) signed.add(service);
      nextSlice ??= setImmediate(publishSlice);
    });
  }
  const publishSlice = () => {
    nextSlice = undefined;
    if (table === undefined) return;
    const until = performance.now() + sliceMs;
    if (later.size + presigned.size + signed.size > 0) table.publish(answersOfSlice(table, until), state.at, state.position);
    else table.updateSerials(takeUntil(staleZones, until));
    const isDone = later.size + presigned.size === 0;
    if (isDone) presigner?.rest();
    const hasWork = signed.size > 0 || (isDone ? staleZones.size > 0 : later.size > 0 && presigned.size < unsignedMax);
    if (hasWork) nextSlice = setImmediate(publishSlice);
  };
  const publishSerials = (to: TableWriter) => {
    const zones = raised.has(allZones) ? [...to.zones.zones.keys()] : [...raised].flatMap((name) => nameOf(name) ?? []);
    raised.clear();
    if (zones.length <= zonesAtOnceMax) return to.updateSerials(zones);
    for (const apex of zones) staleZones.add(apex);
    nextSlice ??= setImmediate(publishSlice);
  };
  const postpone = () => {
    for (const service of changed) later.add(service);
    changed.clear();
    nextSlice ??= setImmediate(publishSlice);
  };
  /** Publishes the answers of new names before their zones are built, so that their first query is answered. */
  function* publishNew(): Steps<void> {
    for (const service of later) {
      if (table !== undefined && table.answerOf(service) === undefined) {
        later.delete(service);
        table.publish(answersWithCopies([service]), state.at, state.position);
      }
      yield;
    }
  }
  const updateClients = () => {
    const clients = geography.clients();
    if (table !== undefined && table.clients !== clients) table.setClients(clients);
  };
  const buildZones = (to: TableWriter) => {
    const built = withChallenges(baseZones ?? to.zones, challenges);
    challengesChanged = false;
    copies = built.copies;
    zoneBuilds += 1;
    lastBuild = zonesChanged
      ? to.replaceZonesInBackground(built.zones, state.at, state.position, publishNew())
      : to.changeNamesInBackground(built.zones, state.at, state.position);
    for (const started of waitingForBuild.splice(0)) started();
    void Promise.resolve(lastBuild).finally(() => {
      zoneBuilds -= 1;
      if (challengesChanged) publish();
    });
    for (const [wildcard, services] of copies) {
      const answer = to.answerOf(wildcard);
      if (answer !== undefined)
        to.publish(
          services.map((service) => ({ ...answer, service })),
          state.at,
          state.position,
        );
    }
  };
  const publish = () => {
    isDue = false;
    if (table === undefined) return;
    if (zonesChanged) for (const service of furtherAliases(state).keys()) changed.add(service);
    if (hasLargeChange || (zonesChanged && changed.size > atOnceMax)) postpone();
    hasLargeChange = false;
    // Large zones take long to build; meanwhile the previous zones are served, and changes are published to both.
    if (zonesChanged) baseZones = zonesOf(state);
    // Challenges wait for a running build: if each restarted it, a series of orders would keep it from ending.
    if (zonesChanged || (challengesChanged && zoneBuilds === 0)) buildZones(table);
    zonesChanged = false;
    updateClients();
    if (latencies === undefined || latencies.length > 0) table.updateLatencies(latencies);
    latencies = [];
    if (changed.size > 0) table.publish(answersWithCopies(changed), state.at, state.position);
    changed.clear();
    if (raised.size > 0) publishSerials(table);
  };
  return {
    listener({ cause, services }) {
      if ('event' in cause && (changesConfiguration(cause.event) || changesSection(cause.event, 'peer'))) zonesChanged = true;
      for (const service of services) {
        changed.add(service);
        presigned.delete(service);
      }
      hasLargeChange ||= services.length > atOnceMax;
      if ('event' in cause) for (const name of raisedSerials(cause.event)) raised.add(name);
      if ('event' in cause && cause.event.type === 'latency.reported')
        latencies?.push(...cause.event.data.networks.map(({ network }) => network));
      if ('event' in cause && (cause.event.type === 'agent.revoked' || cause.event.type === 'agent.forgotten')) latencies = undefined;
      if (isDue || (changed.size + raised.size === 0 && !zonesChanged && latencies?.length === 0)) return;
      isDue = true;
      queueMicrotask(publish);
    },
    begin(target) {
      table = target;
      baseZones = target.zones;
      publish();
    },
    updateClients,
    setChallenges(current) {
      challenges = current;
      challengesChanged = true;
      if (!isDue) queueMicrotask(publish);
      isDue = true;
    },
    async challengesServed() {
      if (challengesChanged && !isStopped) await new Promise<void>((resolve) => waitingForBuild.push(resolve));
      return (await lastBuild) === 'answered' && !isStopped;
    },
    isCurrent: () => !isDue && !challengesChanged && zoneBuilds + later.size + presigned.size === 0,
    replaceZones() {
      zonesChanged = true;
      publish();
    },
    stop() {
      table = undefined;
      isStopped = true;
      for (const started of waitingForBuild.splice(0)) started();
      clearImmediate(nextSlice);
      presigner?.rest();
    },
  };
}

/** Removes and yields names until the deadline; at least one. */
function* takeUntil<T>(names: Set<T>, until: number): Generator<T> {
  for (const name of names) {
    names.delete(name);
    yield name;
    if (performance.now() >= until) return;
  }
}

const noCandidates: ServiceAnswer['candidates'] = [];

function* answersFor(services: Iterable<string>, state: State): Generator<ServiceAnswer> {
  for (const service of services) {
    const answer = answerOf(state, service);
    // DNS has no records for a name behind a wildcard.
    if (answer === undefined || answer.behind !== undefined) continue;
    // Explanations are computed from the state on request; here they would only use memory.
    const published = { ...answer, candidates: noCandidates };
    yield published;
    for (const alias of state.configuration?.domains.get(service)?.aliases ?? []) yield { ...published, service: alias };
    for (const alias of furtherAliases(state).get(service) ?? []) yield { ...published, service: alias };
  }
}

const furtherAliases = ({ configuration: active }: State) => challengeAliases((active as ActiveConfiguration).configuration);

function zonesOf(state: State) {
  const { configuration } = state.configuration as ActiveConfiguration;
  const dns = { ...configuration.dns, zones: zonesWithNameservers(state) };
  const domains = configuration.domains.map((domain) => {
    const further = furtherAliases(state).get(domain.name);
    return further === undefined ? domain : { ...domain, aliases: [...(domain.aliases ?? []), ...further] };
  });
  return checkedZoneSet({ dns, domains }, reachableListenAddresses(configuration.dns.listen_address));
}
