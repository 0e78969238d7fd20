/**
 * Publishes many answers in slices, because compiling and signing ten thousand would block the event loop. So are the serials of many
 * zones, after the answers, because each needs a signature. The presigner signs the answers of the next slices meanwhile.
 */
import type { Steps } from '../../base/steps.ts';
import type { Time } from '../../platform/host/time.ts';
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
  stop(): void;
}

export interface SlicedPublisherOptions {
  /** Undefined: publishing has stopped. */
  readonly currentTable: () => TableWriter | undefined;
  /** The current answers of these services, under all their names. */
  readonly currentAnswers: (services: Iterable<string>) => Iterable<ServiceAnswer>;
  readonly presigner: Presigner | undefined;
}

/** Duration of a slice, after which the event loop runs other work. */
const sliceMs = 5;
/** Answers that may wait for their signatures. */
const unsignedMax = 2_048;

export function createSlicedPublisher(
  time: Time,
  state: Pick<State, 'at' | 'position'>,
  { currentTable, currentAnswers, presigner }: SlicedPublisherOptions,
): SlicedPublisher {
  const later = new Set<string>();
  /** Answers that were taken from `later` and lacked signatures, until their service changes again; and those that have them now. */
  const [presigned, signed] = [new Map<string, readonly ServiceAnswer[]>(), new Set<string>()];
  /** The zones whose SOA is not published yet. */
  const staleZones = new Set<Name>();
  let nextSlice: NodeJS.Immediate | undefined;

  const hasAnswers = (): boolean => later.size + presigned.size > 0;

  function scheduleSlice(): void {
    nextSlice ??= setImmediate(publishSlice);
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
    nextSlice = undefined;
    const table = currentTable();
    if (table === undefined) return;
    const until = time.working() + sliceMs;
    if (hasAnswers() || signed.size > 0) table.publish(answersOfSlice(table, until), state.at, state.position);
    else table.updateSerials(takeUntil(time, staleZones, until));
    const isDone = !hasAnswers();
    if (isDone) presigner?.rest();
    const hasWork = signed.size > 0 || (isDone ? staleZones.size > 0 : later.size > 0 && presigned.size < unsignedMax);
    if (hasWork) scheduleSlice();
  }

  return {
    addAnswers(services) {
      for (const service of services) later.add(service);
      scheduleSlice();
    },
    addSerials(zones) {
      for (const apex of zones) staleZones.add(apex);
      scheduleSlice();
    },
    discardPresigned: (service) => void presigned.delete(service),
    *publishNew() {
      for (const service of later) {
        const table = currentTable();
        if (table !== undefined && table.answerOf(service) === undefined) {
          later.delete(service);
          table.publish(currentAnswers([service]), state.at, state.position);
        }
        yield;
      }
    },
    hasAnswers,
    stop() {
      clearImmediate(nextSlice);
      presigner?.rest();
    },
  };
}

/** Removes and yields names until the deadline; at least one. */
function* takeUntil<T>(time: Time, names: Set<T>, until: number): Generator<T> {
  for (const name of names) {
    names.delete(name);
    yield name;
    if (time.working() >= until) return;
  }
}
