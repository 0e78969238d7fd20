/**
 * The availability records of a running node. It continues one with each change, so that a request reads no log. The time before it
 * is read from the stored changes when it is first requested, and kept.
 */

import type { Change } from '../../engine/published-fold.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { createSequence } from '../../platform/sequence.ts';
import type { Causes } from '../../projections/situation/causes.ts';
import type { State } from '../../projections/state.ts';
import type { StoppedTime } from './availability.ts';
import { type AvailabilityRecord, createAvailabilityRecorder, type Recorder } from './availability-record.ts';
import type { ServedTime } from './availability-shapes.ts';
import type { TimeRange } from './losses.ts';

/** Entries of one record, beyond one for each service. Then a new record begins, and all but the last one are dropped. */
const recordSizeMax = 200_000;
/** A read of the log covers this much more than was requested, so that a request for slightly more needs none. */
const marginMs = 60_000;
/** Minimum time between two rounds of work. */
const pauseMs = 100;

export interface LiveAvailability extends Pick<Recorder, 'noteStoppedLogs'> {
  /** Receives each change of the state. */
  listener(change: Pick<Change, 'services' | 'cause'>): void;
  /** Records in chronological order, from `from` or the beginning of the log until now. `read` computes one from the log. */
  recordsSince(from: number, read: (from: number, to: number) => Promise<AvailabilityRecord>): Promise<readonly AvailabilityRecord[]>;
  stop(): void;
}

/** Adds the records of the peers to the own ones. */
export type ServedTimeQuery = (
  own: readonly AvailabilityRecord[],
  services: readonly string[],
  range: TimeRange,
) => Promise<ServedTime & { readonly stops: readonly StoppedTime[] }>;

export interface LiveAvailabilityOptions {
  readonly state: State;
  readonly clock: Clock;
  /** Those of the current state. */
  readonly causes: () => Promise<Causes>;
  /** Nothing is known before this time. */
  readonly oldestAt: () => number;
  readonly onError: (error: unknown) => void;
}

export function followAvailability(time: Time, { state, clock, causes, oldestAt, onError }: LiveAvailabilityOptions): LiveAvailability {
  let recorder = createAvailabilityRecorder(state, clock.now());
  let earlier: readonly AvailabilityRecord[] = [];
  let settling = Promise.resolve();
  const inTurn = createSequence();
  let timer: { readonly at: number; readonly cancel: () => void } | undefined;
  let isStopped = false;

  /** `isForced`: without waiting for further changes. */
  function settle(isForced: boolean): Promise<void> {
    const work = async () => {
      if (recorder.size > recordSizeMax + recorder.record.grades.size) {
        recorder.record.to = clock.now();
        earlier = [recorder.record];
        recorder = createAvailabilityRecorder(state, recorder.record.to);
      }
      await runInSlices(time, recorder.grade());
      if (recorder.causesDueAt < (isForced ? Number.POSITIVE_INFINITY : clock.now() + 1)) recorder.follow()(await causes());
    };
    settling = settling.then(work).catch(onError).then(schedule);
    return settling;
  }

  function schedule(): void {
    const at = Math.min(recorder.gradesDueAt, recorder.causesDueAt);
    if (isStopped || at >= (timer?.at ?? Number.POSITIVE_INFINITY)) return;
    timer?.cancel();
    const cancel = clock.schedule(Math.max(at, clock.now() + pauseMs), () => {
      timer = undefined;
      void settle(false);
    });
    timer = { at, cancel };
  }

  const beginning = () => (earlier[0] ?? recorder.record).from;
  const isMissing = (from: number) => Math.max(from, oldestAt()) < beginning();
  schedule();

  return {
    listener({ services, cause }) {
      recorder.touch(services, 'event' in cause ? cause.event : undefined);
      schedule();
    },
    noteStoppedLogs(servers, now) {
      recorder.noteStoppedLogs(servers, now);
      schedule();
    },
    async recordsSince(from, read) {
      // These are not kept: a file that the stored changes lack may be copied back.
      let detached: readonly AvailabilityRecord[] = [];
      if (isMissing(from)) {
        await inTurn(async () => {
          if (!isMissing(from)) return;
          const { detached: before = [], ...record } = await read(Math.max(from - marginMs, oldestAt()), beginning());
          if (record.to === beginning() && record.from < record.to) earlier = [record, ...earlier];
          detached = before;
        });
      }
      await settle(true);
      return [...detached.filter(({ to }) => to <= beginning()), ...earlier, recorder.record];
    },
    stop() {
      isStopped = true;
      timer?.cancel();
    },
  };
}
