/**
 * The state of a log at an earlier moment: the nearest earlier snapshot, with the events after it applied.
 *
 *     moment                           events that are applied  time of the state
 *     a position                       all up to it            that of the event at this position
 *     a time                           all up to it            that time, with the deadlines that expired until then
 *     a time after the end of the log  all                     that of the last event; of a running node: that time
 */

import { foldSource } from '../engine/fold-source.ts';
import { deletedEvents, type EventLog, type EventSource } from '../engine/log/log.ts';
import { advance, evolve } from '../projections/evolve.ts';
import { initialState, type MutableState } from '../projections/state.ts';
import { isAfter, type Moment, momentName } from './moments/moment.ts';

export interface PastStateOptions {
  /** The state of a snapshot at or before the moment. Default: none, so that all events are applied. */
  readonly restore?: (moment: Moment) => Promise<MutableState | undefined>;
  /** The log of a running node: time passes after its last event. Default: the state ends with the last event. */
  readonly isRunning?: boolean;
  /** Awaited between batches, so that a node can do other work. */
  readonly pause?: () => Promise<void> | undefined;
}

/** A log, or an export, whose beginning is only known when it is read. */
export type StateSource = EventSource & Partial<Pick<EventLog, 'oldest'>>;

/** Rejects with `log-dropped` if the events of that moment were deleted. A moment after the end is the newest state at that time. */
export async function stateAt(
  source: StateSource,
  moment: Moment,
  { restore, pause, isRunning = false }: PastStateOptions = {},
): Promise<MutableState> {
  const { oldest } = source;
  if (oldest !== undefined && isBefore(moment, oldest)) throw deletedEvents(momentName(moment), oldest);
  const state = (await restore?.(moment)) ?? initialState();
  const { isCut } = await foldSource(source, {
    states: [state],
    apply: (event) => evolve(state, event),
    isIncluded(place) {
      // The first event of a source whose beginning was unknown.
      if (oldest === undefined && state.position === 0 && isBefore(moment, place)) throw deletedEvents(momentName(moment), place);
      return !isAfter(place, moment);
    },
    afterGroup: pause,
  });
  const timePassed = isRunning || isCut;
  if (timePassed && 'at' in moment && moment.at !== Number.MAX_SAFE_INTEGER && moment.at > state.at) advance(state, moment.at);
  return state;
}

function isBefore(moment: Moment, { position, at }: EventLog['oldest']): boolean {
  if (position === 1) return false;
  return 'at' in moment ? moment.at < at : moment.position < position;
}
