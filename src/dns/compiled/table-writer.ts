/**
 * The writer of the shared answer table. It wraps the reference table and keeps compiled responses ready: when an answer
 * changes, it recompiles the names concerned and publishes each with one atomic store. An older publication never replaces
 * a newer one (I6).
 */
import assert from 'node:assert/strict';
import type { Steps } from '../../base/steps.ts';
import { machineTime, type Time } from '../../platform/host/time.ts';
import { startInSlices } from '../../platform/run-in-slices.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { AnswerSource } from '../authority/records-at.ts';
import type { Name } from '../protocol/names.ts';
import type { Decision } from '../protocol/reply.ts';
import { loadBalancedName } from '../zones/zone.ts';
import { type AnswerTable, isSameAnswer } from './answer-table.ts';
import type { TableContents } from './contents/table-contents.ts';
import { createControl, epochOf, leaveEpoch, type Publication, setDoubtIn } from './control.ts';
import { decisionsIn } from './counters/decisions.ts';
import { createVariantCounters, type VariantCounters } from './counters/variant-counters.ts';
import { createPublications, type Publications } from './publications.ts';
import { type InitialSizes, initialSizes } from './table-memory.ts';
import type { TableBuffers } from './table-reader.ts';
import { createZoneBuilds, type StepRunner, type ZoneBuilds, type ZoneReplacement } from './zone-builds.ts';

/** Each of these ends with a publication. */
interface TableUpdates extends Pick<AnswerTable, 'updateSerials' | 'setClients'> {
  /** `position`: log position of the answers, if known; it must not decrease. */
  publish(answers: Iterable<ServiceAnswer>, at: number, position?: number): void;
  /** Updates the latencies of these client networks, which changed in `clients`; undefined: of all. */
  updateLatencies(networks?: Iterable<string>): void;
  /** Recompiles these names and those that contain their signatures, which changed: one in each step. */
  refresh(names: Iterable<Name>): Steps<void>;
}

export interface TableWriter extends AnswerSource, TableUpdates, ZoneReplacement, Pick<AnswerTable, 'setDoubt'> {
  /** Every name in the table. */
  names(): Iterable<Name>;
  /** The number of names that the running build has yet to compile. */
  staleCount(): number;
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
  size: TableContents['size'];
}

export interface TableWriterOptions {
  /** Number of readers, including the main thread. */
  readonly workers: number;
  /** Called with the buffers of a new generation before readers are switched to it. */
  readonly onBuffers?: (buffers: TableBuffers) => void;
  /** Runs builds in the background. Default: a few milliseconds at a time. */
  readonly runInBackground?: StepRunner;
  readonly sizes?: InitialSizes;
  /** Zones that differ in more names are built in the background. Default: 64, which take some tens of milliseconds. */
  readonly namesAtOnceMax?: number;
}

/** How builds share the time of a host with other work. */
export function inSlices(time: Time): Required<Pick<TableWriterOptions, 'runInBackground' | 'namesAtOnceMax'>> {
  return {
    // A small difference is one step, so the first slice needs no more.
    runInBackground: (steps, onDone) => startInSlices(time, steps, onDone, undefined, 1),
    namesAtOnceMax: 64 / time.slowdown,
  };
}

export function createTableWriter(source: AnswerTable, options: TableWriterOptions): TableWriter {
  const { workers, onBuffers = () => {}, sizes = initialSizes } = options;
  const ofMachine = inSlices(machineTime);
  const { runInBackground = ofMachine.runInBackground, namesAtOnceMax = ofMachine.namesAtOnceMax } = options;
  const control = createControl(workers);
  const [services, regions, regionSlots] = [createNumbering(), createNumbering(), createNumbering()];
  const counters: VariantCounters = createVariantCounters({
    readers: workers,
    expected: expectedVariants(source),
    sizes,
    numberOf: services.numberOf,
    serviceOf: services.textOf,
    decisionsOf: (service) => decisionsIn(builds.latest().answerOf(service)),
    onGrown() {
      publications.requireActivation();
      return epochOf(control);
    },
  });
  const renewCounters: RenewCounters = (service, before) => counters.reassign(service, decisionsIn(before), epochOf(control));
  const shareDoubt: ShareDoubt = (service, isDoubted = false) => setDoubtIn(control, services.numberOf(service), isDoubted);
  const publications = createPublications(control, counters);
  const contentsOptions = {
    table: source,
    control,
    counters,
    onBuffers,
    sizes,
    numberOf: services.numberOf,
    // 0 means none.
    regionNumberOf: (region: string) => 1 + regions.numberOf(region),
    regionSlotOf: regionSlots.numberOf,
  };
  const builds = createZoneBuilds(source, { contentsOptions, publications, runInBackground, namesAtOnceMax, onRemoved: renewCounters });

  for (const service of servicesIn(source)) {
    renewCounters(service, undefined);
    shareDoubt(service, source.answerOf(service)?.isDoubted);
  }
  builds.buildFirst();
  return {
    get zones() {
      return builds.latest().zones;
    },
    get clients() {
      return source.clients;
    },
    get dnssec() {
      return builds.latest().dnssec;
    },
    get publication() {
      return publications.last();
    },
    answerOf: (service) => builds.latest().answerOf(service),
    serialOf: (zone) => source.serialOf(zone),
    replaceZones: builds.replaceZones,
    replaceZonesInBackground: builds.replaceZonesInBackground,
    stop: builds.stop,
    names: () => builds.served().names(),
    staleCount: () => builds.allContents().at(-1)?.staleCount() ?? 0,
    control: control.buffer,
    workers,
    buffers: () => builds.served().buffers(),
    releaseReader: (worker) => leaveEpoch(control, worker),
    serviceNumbers: () => services.numbers,
    serviceOf: services.textOf,
    regionOf: (number) => regions.textOf(number - 1),
    collectDecisions: (report) => counters.collect(report),
    counters,
    size: () => builds.served().size(),
    setDoubt(service, isDoubted) {
      source.setDoubt(service, isDoubted);
      shareDoubt(service, isDoubted);
    },
    ...tableUpdates(source, builds, publications, renewCounters, shareDoubt),
  };
}

/** Gives the current answer of the service new counters. `before`: its previous answer. */
type RenewCounters = (service: string, before: ServiceAnswer | undefined) => void;

/** Readers shorten the TTL as they send a response, so doubt needs neither a compilation nor a signature. */
type ShareDoubt = (service: string, isDoubted: boolean | undefined) => void;

/** Each update changes the source, then the served contents and those of a pending build. */
function tableUpdates(
  source: AnswerTable,
  builds: ZoneBuilds,
  publications: Publications,
  renewCounters: RenewCounters,
  shareDoubt: ShareDoubt,
): TableUpdates {
  function publishOne(answer: ServiceAnswer): void {
    const { service } = answer;
    const servedName = loadBalancedName(source.zones, service)?.name;
    const name = servedName ?? builds.upcomingName(service);
    if (name === undefined) return;
    const before = builds.latest().answerOf(service);
    if (servedName === undefined) builds.keep(answer);
    else source.publish([answer]);
    if (before === undefined || !isSameAnswer(before, answer)) {
      renewCounters(service, before);
      for (const each of builds.allContents()) each.rebuildAnswer(name, before, answer);
    }
    // Not earlier, or the address that leaves would get its full TTL once more.
    shareDoubt(service, answer.isDoubted);
  }

  return {
    publish(answers, at, position = publications.last().position) {
      publications.checkOrder(position);
      for (const answer of answers) publishOne(answer);
      publications.finish(builds.served(), at, position);
    },
    updateSerials(zones) {
      for (const apex of zones) {
        source.updateSerials([apex]);
        for (const each of builds.allContents()) each.rebuildSoa(apex);
      }
      publications.finish(builds.served());
    },
    setClients(clients) {
      source.setClients(clients);
      for (const each of builds.allContents()) each.rebuildClients();
      publications.finish(builds.served());
    },
    updateLatencies(networks) {
      for (const each of builds.allContents()) each.updateLatencies(networks);
      publications.finish(builds.served());
    },
    *refresh(names) {
      const all = new Set(names);
      for (const name of [...all]) {
        for (const each of builds.allContents()) for (const dependent of each.dependentsOf('signature', name)) all.add(dependent);
        yield;
      }
      for (const name of all) {
        for (const each of builds.allContents()) each.rebuild(name);
        publications.finish(builds.served());
        yield;
      }
    },
  };
}

/** Numbers texts 0, 1, 2, ... in the order of first use. None is deleted, so that a number is never reused for another text. */
interface Numbering {
  readonly numbers: ReadonlyMap<string, number>;
  numberOf(text: string): number;
  textOf(number: number): string;
}

function createNumbering(): Numbering {
  const numbers = new Map<string, number>();
  let texts: string[] = [];
  return {
    numbers,
    numberOf(text) {
      const number = numbers.get(text) ?? numbers.size;
      if (number === numbers.size) numbers.set(text, number);
      return number;
    },
    textOf(number) {
      if (number >= texts.length) texts = [...numbers.keys()];
      return texts[number] ?? assert.fail(`nothing has the number ${number}`);
    },
  };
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
