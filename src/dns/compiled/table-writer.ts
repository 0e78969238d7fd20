/**
 * The writer of the shared answer table. It wraps the reference table and keeps compiled responses ready: when an answer
 * changes, it recompiles the names concerned and publishes each with one atomic store. An older publication never replaces
 * a newer one (I6).
 */
import assert from 'node:assert/strict';
import { runSteps, type Steps } from '../../base/steps.ts';
import { startInSlices } from '../../platform/run-in-slices.ts';
import { type Family, families } from '../../projections/answers/address-family.ts';
import type { FamilyAnswer, ServiceAnswer } from '../../projections/answers/answers.ts';
import { answerSetsOf } from '../../projections/answers/client-answers.ts';
import type { AnswerSource } from '../authority/records-at.ts';
import type { Name } from '../protocol/names.ts';
import type { Decision } from '../protocol/reply.ts';
import { loadBalancedName, type ZoneSet } from '../zones/zone.ts';
import type { AnswerTable } from './answer-table.ts';
import { isSameAnswer } from './answer-table.ts';
import { createTableContents, type TableContents, type TableSize } from './contents/table-contents.ts';
import { createControl, epochOf, isEpochPast, leaveEpoch, nextEpoch, type Publication, setPublication } from './control.ts';
import { createVariantCounters, type Decisions, type VariantCounters } from './counters/variant-counters.ts';
import { type PendingZones, preparePendingZones, withFixedKeyState } from './pending-zones.ts';
import { type InitialSizes, initialSizes } from './table-memory.ts';
import type { TableBuffers } from './table-reader.ts';

export interface TableWriter extends Omit<AnswerTable, 'publish' | 'replaceZones'> {
  /** `position`: log position of the answers, if known; it must not decrease. */
  publish(answers: Iterable<ServiceAnswer>, at: number, position?: number): void;
  replaceZones(zones: AnswerTable['zones'], at: number, position?: number): void;
  /**
   * The same, in slices of a few milliseconds, while the previous zones are still served. Changes in the meantime are published to
   * both. Resolves to `answered` when these zones, or newer ones, are served, and to `cancelled` if the writer stops before.
   * `first` runs before the build, in the same slices: it publishes the answers of new names.
   */
  replaceZonesInBackground(
    zones: AnswerTable['zones'],
    at: number,
    position?: number,
    first?: Steps<void>,
  ): Promise<'answered' | 'cancelled'>;
  /** The same for zones that differ from `zones` by some added and removed nodes, and have the same objects for all others. Much faster. */
  changeNamesInBackground(zones: AnswerTable['zones'], at: number, position?: number): Promise<'answered' | 'cancelled'>;
  /** Updates the latencies of these client networks, which changed in `clients`; undefined: of all. */
  updateLatencies(networks?: Iterable<string>): void;
  /** Recompiles these names and those that depend on them, because their signatures changed. */
  refresh(names: Iterable<Name>): void;
  /** Every name in the table. */
  names(): Iterable<Name>;
  /** For readers on any thread. */
  readonly control: SharedArrayBuffer;
  readonly workers: number;
  buffers(): TableBuffers;
  readonly publication: Publication;
  /** Marks a crashed reader as offline, so that its epoch blocks no reclamation. */
  releaseReader(worker: number): void;
  /** Numbers of all services that the table ever contained; readers count by them. */
  serviceNumbers(): ReadonlyMap<string, number>;
  /** The names for the numbers by which readers count. */
  serviceOf(number: number): string;
  regionOf(number: number): string;
  /** Reports how often each decision was answered since the last call. */
  collectDecisions(report: (decision: Decision, count: number) => void): void;
  /** For periodic work, which must not look up every decision. */
  readonly counters: Pick<VariantCounters, 'gather' | 'openTally' | 'openRegionTally'>;
  size(): TableSize;
  /** Cancels a pending build. */
  stop(): void;
}

/** Runs the steps. Returns a function that cancels the remaining ones. */
export type StepRunner = (steps: Steps<void>, onDone: () => void) => () => void;

export interface TableWriterOptions {
  /** Number of readers, including the main thread. */
  readonly workers: number;
  /** Called with the buffers of a new generation before readers are switched to it. */
  readonly onBuffers?: (buffers: TableBuffers) => void;
  /** Runs builds in the background. Default: a few milliseconds at a time. */
  readonly runInBackground?: StepRunner;
  readonly sizes?: InitialSizes;
}

/** Pending zones, as of a time and log position. */
interface PendingBuild extends PendingZones {
  readonly at: number;
  readonly position: number;
  /** Cancels the build. */
  cancel: () => void;
}

export function createTableWriter(source: AnswerTable, options: TableWriterOptions): TableWriter {
  const { workers, onBuffers = () => {}, runInBackground = startInSlices, sizes = initialSizes } = options;
  const control = createControl(workers);
  /** Never deleted, so that a number is never reused for another service. */
  const serviceNumbers = new Map<string, number>();
  const numberOf = (service: string): number => numberIn(serviceNumbers, service);
  const [regionNumbers, regionSlots] = [new Map<string, number>(), new Map<string, number>()];
  let countersGrew = false;
  const [serviceOf, regionAt] = [inverseOf(serviceNumbers), inverseOf(regionNumbers)];
  const counters = createVariantCounters({
    readers: workers,
    expected: expectedVariants(source),
    sizes,
    numberOf,
    serviceOf,
    decisionsOf: (service) => decisionsIn(latest().answerOf(service)),
    onGrown() {
      countersGrew = true;
      return epochOf(control);
    },
  });
  const parts = {
    control,
    counters,
    numberOf,
    onBuffers,
    sizes,
    // 0 means none.
    regionNumberOf: (region: string) => 1 + numberIn(regionNumbers, region),
    regionSlotOf: (text: string) => numberIn(regionSlots, text),
  };
  let contents = createTableContents(withFixedKeyState(source), parts);
  /** The zones that are being built to replace `contents`. */
  let pending: PendingBuild | undefined;
  /** Callers that wait for the new zones to be served. */
  const waiting: ((end: 'answered' | 'cancelled') => void)[] = [];
  let publication: Publication = { number: 0, position: 0, at: 0 };
  /** The newest source: of the pending zones, or the current one. */
  const latest = (): AnswerSource => pending?.view ?? source;
  const allContents = (): TableContents[] => (pending === undefined ? [contents] : [contents, pending.contents]);

  const checkOrder = (position: number): void => {
    assert.ok(position >= publication.position, `I6: a publication of position ${position} came after one of ${publication.position}`);
  };
  /** Completes a publication: assigns its number and starts a new epoch. */
  const finishPublication = (at: number, position: number): void => {
    if (countersGrew) contents.activate();
    countersGrew = false;
    publication = { number: publication.number + 1, position, at };
    setPublication(control, publication);
    nextEpoch(control);
    contents.reclaim();
    counters.reclaim((epoch) => isEpochPast(control, epoch));
  };
  /** `before`: the previous answer of the service. */
  const renewCounters = (service: string, before: ServiceAnswer | undefined): void => {
    counters.reassign(service, decisionsIn(before), epochOf(control));
  };
  const publishOne = (answer: ServiceAnswer): void => {
    const { service } = answer;
    const loadBalanced = loadBalancedName(source.zones, service);
    const location = loadBalanced ?? (pending && loadBalancedName(pending.view.zones, service));
    if (location === undefined) return;
    const before = latest().answerOf(service);
    if (loadBalanced === undefined) pending?.kept.set(service, answer);
    else source.publish([answer]);
    if (before !== undefined && isSameAnswer(before, answer)) return;
    renewCounters(service, before);
    for (const each of allContents()) each.rebuildAnswer(location.name, before, answer);
  };

  /** Starts a build of these zones and cancels a pending one. */
  const begin = (zones: ZoneSet, at: number, position: number, previous?: TableContents): PendingBuild => {
    checkOrder(position);
    pending?.cancel();
    pending = { ...preparePendingZones(zones, source, pending?.kept ?? new Map(), parts, previous), at, position, cancel: () => {} };
    return pending;
  };
  /** The build is complete: switches readers to it. */
  const finish = (build: PendingBuild): void => {
    const at = Math.max(build.at, publication.at);
    const removed = build.gone.map((service) => ({ service, answer: source.answerOf(service) }));
    source.replaceZones(build.view.zones);
    source.publish(build.kept.values());
    build.kept.clear();
    pending = undefined;
    contents = build.contents;
    for (const { service, answer } of removed) renewCounters(service, answer);
    contents.activate();
    countersGrew = false;
    finishPublication(at, Math.max(build.position, publication.position));
    for (const settle of waiting.splice(0)) settle('answered');
  };

  const runBuild = (build: PendingBuild, first = inSequence()): Promise<'answered' | 'cancelled'> =>
    new Promise((resolve) => {
      waiting.push(resolve);
      build.cancel = runInBackground(inSequence(first, build.steps), () => finish(build));
    });
  const replaceAtOnce = (zones: ZoneSet, at: number, position: number): void => {
    const all = begin(zones, at, position);
    runSteps(all.steps);
    finish(all);
  };

  for (const service of servicesIn(source)) renewCounters(service, undefined);
  runSteps(contents.build());
  contents.activate();
  countersGrew = false;
  finishPublication(0, 0);
  return {
    get zones() {
      return latest().zones;
    },
    get clients() {
      return source.clients;
    },
    get dnssec() {
      return latest().dnssec;
    },
    get publication() {
      return publication;
    },
    answerOf: (service) => latest().answerOf(service),
    serialOf: (zone) => source.serialOf(zone),
    publish(answers, at, position = publication.position) {
      checkOrder(position);
      for (const answer of answers) publishOne(answer);
      finishPublication(at, position);
    },
    updateSerials(zones) {
      for (const apex of zones) {
        source.updateSerials([apex]);
        for (const each of allContents()) each.rebuildSoa(apex);
      }
      finishPublication(publication.at, publication.position);
    },
    setClients(clients) {
      source.setClients(clients);
      for (const each of allContents()) each.rebuildClients();
      finishPublication(publication.at, publication.position);
    },
    updateLatencies(networks) {
      for (const each of allContents()) each.updateLatencies(networks);
      finishPublication(publication.at, publication.position);
    },
    replaceZones(zones, at, position = publication.position) {
      replaceAtOnce(zones, at, position);
    },
    replaceZonesInBackground: async (zones, at, position = publication.position, first) => runBuild(begin(zones, at, position), first),
    // A pending build has changes that the served contents lack, such as new keys.
    changeNamesInBackground: async (zones, at, position = publication.position) =>
      runBuild(begin(zones, at, position, pending === undefined ? contents : undefined)),
    refresh(names) {
      const changed = [...names];
      for (const each of allContents()) {
        for (const name of each.rebuild(changed)) {
          each.rebuildDenials(name);
          each.rebuildSoa(name);
        }
      }
      finishPublication(publication.at, publication.position);
    },
    names: () => contents.names(),
    control: control.buffer,
    workers,
    buffers: () => contents.buffers(),
    releaseReader: (worker) => leaveEpoch(control, worker),
    serviceNumbers: () => serviceNumbers,
    serviceOf,
    regionOf: (number) => regionAt(number - 1),
    collectDecisions: (report) => counters.collect(report),
    counters,
    size: () => contents.size(),
    stop() {
      pending?.cancel();
      pending = undefined;
      for (const settle of waiting.splice(0)) settle('cancelled');
    },
  };
}

/** The number of a text: 0, 1, 2, ... in the order of first use. */
function numberIn(numbers: Map<string, number>, text: string): number {
  const number = numbers.get(text) ?? numbers.size;
  if (number === numbers.size) numbers.set(text, number);
  return number;
}

function inverseOf(numbers: ReadonlyMap<string, number>): (number: number) => string {
  let texts: string[] = [];
  return (number) => {
    if (number >= texts.length) texts = [...numbers.keys()];
    return texts[number] ?? assert.fail(`nothing has the number ${number}`);
  };
}

function* inSequence(...all: readonly Steps<void>[]): Steps<void> {
  for (const steps of all) yield* steps;
}

/** Services that have an answer. */
function servicesIn({ zones, answerOf }: AnswerSource): ReadonlySet<string> {
  const services = new Set<string>();
  for (const { nodes } of zones.zones.values()) {
    for (const { service } of nodes.values()) if (service !== undefined && answerOf(service) !== undefined) services.add(service);
  }
  return services;
}

function expectedVariants(source: AnswerTable): number {
  let variants = 0;
  for (const service of servicesIn(source)) for (const [, ofFamily] of decisionsIn(source.answerOf(service))) variants += ofFamily.length;
  return 2 * variants;
}

function decisionsIn(answer: ServiceAnswer | undefined): Decisions {
  const byFamily = new Map<Family, Decision[]>();
  for (const family of families) {
    const ofFamily = answer?.families[family];
    if (answer !== undefined && ofFamily !== undefined) byFamily.set(family, decisionsOf(answer, ofFamily));
  }
  return byFamily;
}

/** In the order in which they are compiled. Without a region, the answer ignored that of the client. */
function decisionsOf({ service, algorithm }: ServiceAnswer, family: FamilyAnswer): Decision[] {
  const hasRegions = algorithm === 'geolocation' || family.regionAnswerSets !== undefined;
  const decisions: Decision[] = [];
  for (const { region = null, answerSet } of answerSetsOf(family)) {
    for (const { addresses, cname } of answerSet.variants) {
      const decision = hasRegions ? { service, algorithm, addresses, region } : { service, algorithm, addresses };
      decisions.push(cname === undefined ? decision : { ...decision, cname });
    }
  }
  return decisions;
}
