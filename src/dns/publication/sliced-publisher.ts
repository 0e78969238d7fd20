/**
 * Publishes many answers in slices, because compiling and signing ten thousand would block the event loop. Clients feel only the order, so
 * the services with the most queries come first. The serials of many zones follow after the answers, because each needs a signature. The
 * presigner signs the answers of the next slices meanwhile.
 */
import type { Steps } from '../../base/steps.ts';
import type { Time } from '../../platform/host/time.ts';
import { urgentSlicer } from '../../platform/run-in-slices.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { State } from '../../projections/state.ts';
import type { TableWriter } from '../compiled/table-writer.ts';
import type { Name } from '../protocol/names.ts';
import type { Presigner } from './presigner.ts';

export interface SlicedPublisher {
  /** Each answer is published as it is at the time of its slice. */
  addAnswers(services: Iterable<string>): void;
  addSerials(zones: Iterable<Name>): void;
  /** The answer of the service changed again, so one that waits for signatures is outdated. */
  discardPresigned(service: string): void;
  /** Publishes the answers of new names before their zones are built, so that their first query is answered. */
  publishNew(): Steps<void>;
  /** Whether answers are not published yet. */
  hasAnswers(): boolean;
  hasSerials(): boolean;
  answerCount(): number;
  stop(): void;
}

export interface SlicedPublisherOptions {
  /** Undefined: publishing has stopped. */
  readonly currentTable: () => TableWriter | undefined;
  /** The current answers of these services, under all their names. */
  readonly currentAnswers: (services: Iterable<string>) => Iterable<ServiceAnswer>;
  readonly namesOf: (service: string) => readonly string[];
  readonly presigner: Presigner | undefined;
  /** The number of recent queries for each name that had any. */
  readonly queriesByName: () => ReadonlyMap<string, number>;
}

/** Answers that may wait for their signatures. */
const unsignedMax = 2_048;

export function createSlicedPublisher(
  time: Time,
  state: Pick<State, 'at' | 'position' | 'configuration'>,
  { currentTable, currentAnswers, namesOf, presigner, queriesByName }: SlicedPublisherOptions,
): SlicedPublisher {
  let later = new Set<string>();
  /** Answers that were taken from `later` and lacked signatures, until their service changes again; and those that have them now. */
  const [presigned, signed] = [new Map<string, readonly ServiceAnswer[]>(), new Set<string>()];
  /** The zones whose SOA is not published yet. */
  const staleZones = new Set<Name>();
  let cancelSlice: (() => void) | undefined;
  let slicer = urgentSlicer(time);

  const hasAnswers = (): boolean => later.size + presigned.size > 0;

  function scheduleSlice(): void {
    cancelSlice ??= time.nextSlice(publishSlice);
  }

  function* answersOfSlice(served: TableWriter, until: number): Generator<ServiceAnswer> {
    for (const service of takeUntil(time, signed, until)) {
      yield* presigned.get(service) ?? [];
      presigned.delete(service);
    }
    const unsigned: string[] = [];
    for (const service of presigned.size < unsignedMax ? takeUntil(time, later, until) : []) {
      const answers = [...currentAnswers([service])];
      if (answers.filter((answer) => presigner?.add(answer, served)).length === 0) yield* answers;
      else {
        presigned.set(service, answers);
        unsigned.push(service);
      }
    }
    if (unsigned.length === 0) return;
    void presigner?.sign().then(() => {
      for (const service of unsigned) signed.add(service);
      scheduleSlice();
    });
  }

  function publishSlice(): void {
    cancelSlice = undefined;
    const table = currentTable();
    if (table === undefined) return;
    slicer((until) => {
      if (hasAnswers() || signed.size > 0) table.publish(answersOfSlice(table, until), state.at, state.position);
      else table.updateSerials(takeUntil(time, staleZones, until));
    });
    const isDone = !hasAnswers();
    if (isDone) {
      presigner?.rest();
      slicer = urgentSlicer(time);
    }
    const hasWork = signed.size > 0 || (isDone ? staleZones.size > 0 : later.size > 0 && presigned.size < unsignedMax);
    if (hasWork) scheduleSlice();
  }

  /** A known service can have a new alias, which would get SERVFAIL until the turn of its service. */
  function publishIfNew(service: string): void {
    const table = currentTable();
    if (table === undefined || (!later.has(service) && !presigned.has(service))) return;
    if (namesOf(service).every((name) => table.answerOf(name) !== undefined)) return;
    later.delete(service);
    presigned.delete(service);
    table.publish(currentAnswers([service]), state.at, state.position);
  }

  return {
    addAnswers(services) {
      later = busiestFirst([...later, ...services], queriesByName(), state.configuration?.aliases);
      scheduleSlice();
    },
    addSerials(zones) {
      for (const apex of zones) staleZones.add(apex);
      scheduleSlice();
    },
    discardPresigned: (service) => void presigned.delete(service),
    *publishNew() {
      for (const service of [...later, ...presigned.keys()]) {
        publishIfNew(service);
        yield;
      }
    },
    hasAnswers,
    hasSerials: () => staleZones.size > 0,
    answerCount: () => later.size + presigned.size,
    stop() {
      cancelSlice?.();
      presigner?.rest();
    },
  };
}

/** Services whose queries have as many binary digits keep their order: an exact sort of a hundred thousand would delay the first. */
function busiestFirst(
  services: readonly string[],
  byName: ReadonlyMap<string, number>,
  aliases: ReadonlyMap<string, string> = new Map(),
): Set<string> {
  const ofAliases = new Map<string, number>();
  for (const [alias, service] of aliases) ofAliases.set(service, (ofAliases.get(service) ?? 0) + (byName.get(alias) ?? 0));
  const byLeadingZeros = Array.from({ length: 33 }, (): string[] => []);
  for (const service of services) {
    const queries = (byName.get(service) ?? 0) + (ofAliases.get(service) ?? 0);
    byLeadingZeros[Math.clz32(Math.min(queries, 2 ** 31))]?.push(service);
  }
  return new Set(([] as string[]).concat(...byLeadingZeros));
}

/** Removes and yields names until the deadline; at least one. */
function* takeUntil<T>(time: Time, names: Set<T>, until: number): Generator<T> {
  for (const name of names) {
    names.delete(name);
    yield name;
    if (time.working() >= until) return;
  }
}
