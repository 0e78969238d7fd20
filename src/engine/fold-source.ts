/**
 * Applies the events of a source for a reader of the past. Of a log, routine check results are only counted (`skipped-results.ts`): the
 * reader does not receive them, but its states are the same as if it had applied them.
 */
import type { Event, LogPlace } from '../events/event.ts';
import type { MutableState } from '../projections/state.ts';
import type { EventSource, ResultRun } from './log/log.ts';
import { createSkippedResults } from './skipped-results.ts';

export interface FoldOptions {
  /** All that `apply` changes. The events begin after the position of the first. */
  readonly states: readonly [MutableState, ...MutableState[]];
  /** Applies an event to the states, with the deadlines before it. For a check result, it may only read the health of that service. */
  readonly apply: (event: Event) => void;
  /** Ends before the first event for which it returns false. Default: the last event. */
  readonly isIncluded?: ((place: LogPlace) => boolean) | undefined;
  /** Receives the number of events so far after each group, and is awaited. It must not read the states. */
  readonly afterGroup?: ((events: number) => Promise<void> | void) | undefined;
}

export interface Folded {
  readonly events: number;
  /** The time of the first one; null: there is none. */
  readonly firstAt: number | null;
  /** Whether the source has an event that is not included. */
  readonly isCut: boolean;
}

export async function foldSource(
  source: EventSource,
  { states, apply, isIncluded = () => true, afterGroup }: FoldOptions,
): Promise<Folded> {
  const skipped = createSkippedResults(states, apply);
  // A file is read from its beginning, and a log from that of a batch.
  const after = states[0].position;
  let events = 0;
  let firstAt: number | null = null;

  /** Returns whether all of it is included. */
  function add(item: Event | ResultRun): boolean {
    const { position, at } = item;
    const [begin, end] = [Math.max(position, after + 1), position + (item.type === 'results' ? item.count : 1)];
    let until = end;
    while (until > begin && !isIncluded({ position: until - 1, at })) until -= 1;
    if (until <= begin) return end <= begin;
    if (item.type === 'results') skipped.addRun(item, begin, until);
    else skipped.addEvent(item);
    events += until - begin;
    firstAt ??= at;
    return until === end;
  }

  // A log that begins with a checkpoint begins after position 1.
  const options = after === 0 ? {} : { from: after + 1 };
  let isCut = false;
  for await (const group of source.readRuns?.(options) ?? source.readEvents(options)) {
    isCut = !group.every(add);
    await afterGroup?.(events);
    if (isCut) break;
  }
  skipped.catchUp();
  return { events, firstAt, isCut };
}
