/** The changes of a stream that starts before those in memory. They are derived by replaying the log from the nearest snapshot. */

import { createCheckpointJoiner } from '../../engine/log/joined-checkpoints.ts';
import type { EventLog } from '../../engine/log/log.ts';
import type { Event } from '../../events/event.ts';
import type { PastStateOptions } from '../../history/past-state.ts';
import { advanceOnce, evolve, type Services } from '../../projections/evolve.ts';
import { initialState } from '../../projections/state.ts';
import { allServices, type ChangeFrame, collectBatch, framesOf, type Views, viewOf } from './changes.ts';

export interface PastQuestion {
  /** The position of the first event. */
  readonly from: number;
  /** Undefined: the changes of all services. */
  readonly service: string | undefined;
}

/** The changes by the deadlines before an event, and those by the event. */
export type EventChanges = Readonly<Record<'before' | 'after', readonly ChangeFrame[]>>;

export interface PastPart {
  /** The position of its last event. */
  readonly last: number;
  /** By position. Events without changes are omitted. */
  readonly changes: ReadonlyMap<number, EventChanges>;
}

/** A part ends after this number of events and changes. */
const partSize = 1_000;

type PastReader = (log: EventLog, question: PastQuestion, options: PastStateOptions) => AsyncGenerator<PastPart>;

/** A later call continues with the state of the previous one, so it must not begin before the end of that one. */
export function createPastReader(): PastReader {
  let state = initialState();
  const views: Views = new Map();
  const beginning = createCheckpointJoiner({ isBeginning: true });
  const collect = collectBatch();
  let applied = 0;
  /** Whether `views` has the answers of the state, with which later ones are compared. */
  let hasBegun = false;

  const changeFrames = (services: Services, by: ChangeFrame['by'], isPartial: boolean): ChangeFrame[] =>
    collect(state.position, services, isPartial).flatMap(([position, changed]) =>
      changed.flatMap((service) => framesOf(views, service, viewOf(service, state), { position, at: state.at, by })),
    );

  /** Returns the changes of deadlines before the event, and with the last event of a batch those of the batch. */
  function apply(event: Event, isPartial: boolean): readonly ChangeFrame[] {
    const before: ChangeFrame[] = [];
    if (event.at > state.at) {
      for (let fired = advanceOnce(state, event.at); fired !== undefined; fired = advanceOnce(state, event.at)) {
        for (const frame of changeFrames(fired.services, 'deadline', false)) before.push(frame);
      }
    }
    return [...before, ...changeFrames(evolve(state, event), 'event', isPartial)];
  }

  return async function* (log, { from, service }, { restore, pause }) {
    const isWanted = (frame: ChangeFrame) => (service ?? frame.service) === frame.service;
    const restored = applied === 0 ? await restore?.({ position: from - 1 }) : undefined;
    state = restored ?? state;
    applied = restored?.position ?? applied;
    let [changes, size] = [new Map<number, Record<keyof EventChanges, ChangeFrame[]>>(), 0];
    for await (const { events, last } of log.read(applied === 0 ? {} : { from: applied + 1 })) {
      for (const event of events) {
        await pause?.();
        applied = event.position;
        // The state at the start of the log is the baseline and not reported as a change.
        const isBeginning = state.position === 0 && (event.type === 'log.checkpoint' || event.type === 'log.checkpoint_part');
        if (isBeginning || last < from) {
          for (const each of isBeginning ? beginning.add([event]) : [event]) evolve(state, each);
          hasBegun = false;
          continue;
        }
        if (!hasBegun) views.clear();
        for (const name of hasBegun ? [] : allServices(state)) {
          views.set(name, viewOf(name, state));
          await pause?.();
        }
        hasBegun = true;
        const frames = apply(event, applied < last).filter(isWanted);
        for (const frame of frames) {
          const [position, side] = frame.by === 'event' ? [frame.position, 'after' as const] : [applied, 'before' as const];
          changes.getOrInsertComputed(position, () => ({ before: [], after: [] }))[side].push(frame);
        }
        size += 1 + frames.length;
      }
      if (size < partSize) continue;
      yield { last: applied, changes };
      [changes, size] = [new Map(), 0];
    }
    yield { last: applied, changes };
  };
}

/** Returns a function that is called with consecutive positions, from that of the question on. */
export function followPast(
  read: (question: PastQuestion) => AsyncGenerator<PastPart>,
  question: PastQuestion,
): { changesOf(position: number): Promise<EventChanges>; end(): void } {
  let parts: AsyncGenerator<PastPart> | undefined;
  let part: PastPart = { last: question.from - 1, changes: new Map() };
  return {
    async changesOf(position) {
      while (part.last < position) {
        parts ??= read({ ...question, from: position });
        const next = await parts.next();
        // The log has grown since that read began.
        if (next.done) parts = undefined;
        else part = next.value;
      }
      return part.changes.get(position) ?? { before: [], after: [] };
    },
    end: () => void parts?.return(undefined).catch(() => undefined),
  };
}
