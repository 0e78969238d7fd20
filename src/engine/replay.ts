/**
 * Replays an exported file or the log of a stopped node as the engine applies events, and records every change of an answer
 * with its cause.
 */

import type { Event } from '../events/event.ts';
import { digest } from '../projections/digest.ts';
import {
  beginTimeline,
  emptyTimeline,
  recordChange,
  type ServiceSummary,
  summarize,
  type TimelineEntry,
} from '../projections/explain/timeline.ts';
import { beginComparison, compareRecorded, type RecomputedPeriod } from '../projections/node/recorded-answers.ts';
import { hasRun, initialState, type MutableState } from '../projections/state.ts';
import { type FoldOptions, foldSource } from './fold-source.ts';
import type { EventSource } from './log/log.ts';
import { createPublishedFold } from './published-fold.ts';

export interface ReplayReport {
  readonly node: string;
  readonly events: number;
  /** Time of the first and the last event; null if there are no events. */
  readonly from: number | null;
  readonly to: number | null;
  /** Position and digest that identify the final state. */
  readonly position: number;
  readonly at: number;
  readonly digest: string;
  readonly timeline: readonly TimelineEntry[];
  readonly services: readonly ServiceSummary[];
  /** From the last event of the node until its next start. After a crash, it may have run a little longer. */
  readonly notRunning: readonly { readonly since: number; readonly until: number }[];
  /**
   * The answers that the node recorded at the time, compared with those that this program derives from the same
   * events.
   */
  readonly recordedDigests: {
    readonly compared: number;
    /** The first difference: from there on, this version gives other answers. */
    readonly firstDifference: { readonly position: number; readonly at: number } | null;
  };
  /** The periods of these differences. */
  readonly recomputed: readonly RecomputedPeriod[];
}

export interface ReplayOptions {
  /** Receives the number of applied events after each group. */
  readonly onProgress?: (events: number) => void;
  /** Begins after this state of the same log, and changes it. Default: the first event. */
  readonly state?: MutableState;
  /** Ends before the first event for which it returns false. Default: the last event. */
  readonly isIncluded?: FoldOptions['isIncluded'];
}

export async function replay(
  source: EventSource,
  { onProgress, state = initialState(), isIncluded }: ReplayOptions = {},
): Promise<ReplayReport> {
  const timeline = emptyTimeline();
  const comparison = beginComparison(state);
  const notRunning: { since: number; until: number }[] = [];
  const begin = { position: state.position, at: state.at };
  let isFirst = true;
  beginTimeline(timeline, state);
  const { foldEvents } = createPublishedFold(state, [
    ({ cause, services }) => {
      // If older events were deleted, the log begins with a checkpoint.
      if (isFirst && 'event' in cause && cause.event.type === 'log.checkpoint') beginTimeline(timeline, state);
      isFirst = false;
      if (services.length > 0) recordChange(timeline, state, services, cause);
    },
  ]);

  function apply(event: Event): void {
    isFirst &&= state.position === begin.position;
    if (event.type === 'node.started' && hasRun(state)) notRunning.push({ since: state.livedAt, until: event.at });
    foldEvents([event]);
    compareRecorded(comparison, event, state);
  }

  const { events, firstAt } = await foldSource(source, { states: [state], apply, isIncluded, afterGroup: onProgress });
  // The initial state has no time.
  const from = begin.at || firstAt;
  return {
    node: source.node,
    events,
    from,
    to: events === 0 ? null : state.at,
    position: state.position,
    at: state.at,
    digest: digest(state),
    timeline: [...timeline.entries],
    services: summarize(timeline, state.at),
    notRunning,
    recordedDigests: { compared: comparison.compared, firstDifference: comparison.firstDifference },
    recomputed: comparison.periods,
  };
}
