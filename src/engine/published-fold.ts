/** Applies events and elapsed time to the state, and publishes each change synchronously to all listeners. */
import type { Event } from '../events/event.ts';
import type { Deadline } from '../projections/deadlines.ts';
import { advanceOnce, evolve, type Services } from '../projections/evolve.ts';
import type { MutableState, State } from '../projections/state.ts';

/** A change of the state. `services` lists the services whose answers may have changed; it is often empty. */
export interface Change {
  readonly cause: { readonly event: Event } | { readonly deadline: Deadline };
  readonly at: number;
  readonly services: Services;
  /** Whether further events of the same batch follow, so that nobody sees the state in between. */
  readonly isPartial?: boolean;
}

/** Called after each event and each fired deadline, with the resulting state. Must not throw. */
export type Listener = (change: Change, state: State) => void;

/** A part that acts on changes between its start and its stop. */
export interface Follower<Started = void> {
  readonly listener: Listener;
  start(): Started;
  stop(): void;
}

export interface PublishedFold {
  /** Fires the deadlines up to this time. Returns whether there were any. */
  passTime(to: number): boolean;
  foldEvents(events: readonly Event[]): void;
}

export function createPublishedFold(state: MutableState, listeners: readonly Listener[]): PublishedFold {
  function publish(change: Change): void {
    for (const listener of listeners) listener(change, state);
  }

  function passTime(to: number): boolean {
    let hasFired = false;
    for (let fired = advanceOnce(state, to); fired !== undefined; fired = advanceOnce(state, to)) {
      publish({ cause: { deadline: fired.deadline }, at: state.at, services: fired.services });
      hasFired = true;
    }
    return hasFired;
  }

  return {
    passTime,
    foldEvents(events) {
      for (const event of events) {
        if (event.at > state.at) passTime(event.at);
        publish({ cause: { event }, at: event.at, services: evolve(state, event), isPartial: event !== events.at(-1) });
      }
    },
  };
}
