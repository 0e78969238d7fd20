/**
 * Replays an exported file or the log of a stopped node through the engine, and records every change of an answer
 * with its cause.
 */

import type { Event } from '../events/event.ts';
import { virtualClock } from '../platform/clock.ts';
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
import { initialState, type State } from '../projections/state.ts';
import { createEngine, type Listener } from './engine.ts';
import type { EventSource } from './log/log.ts';
import { openMemoryLog } from './log/memory-log.ts';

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
  readonly state?: State;
  /** Ends before the first event for which it returns false. Default: the last event. */
  readonly isIncluded?: (event: Event) => boolean;
}

export async function replay(source: EventSource, { onProgress, state: begin, isIncluded }: ReplayOptions = {}): Promise<ReplayReport> {
  const timeline = emptyTimeline();
  const comparison = beginComparison(begin ?? initialState());
  const notRunning: { since: number; until: number }[] = [];
  let livedAt = begin?.livedAt ?? 0;
  let isFirst = true;
  const listener: Listener = ({ cause, services }, state) => {
    // If older events were deleted, the log begins with a checkpoint.
    if (isFirst && 'event' in cause && cause.event.type === 'log.checkpoint') beginTimeline(timeline, state);
    isFirst = false;
    if ('event' in cause && cause.event.type === 'node.started' && livedAt > 0) notRunning.push({ since: livedAt, until: cause.event.at });
    livedAt = state.livedAt;
    if (services.length > 0) recordChange(timeline, state, services, cause);
    if ('event' in cause) compareRecorded(comparison, cause.event, state);
  };
  const world = { clock: virtualClock(0), random: () => 0, log: openMemoryLog({ node: source.node }) };
  const engine = createEngine(world, [listener], () => {}, begin && { state: begin });
  let events = 0;
  // The initial state has no time.
  let from = begin?.at || null;
  if (begin !== undefined) beginTimeline(timeline, begin);
  await engine.fold(between(source, begin?.position ?? 0, isIncluded), (group) => {
    from ??= group[0]?.at ?? null;
    events += group.length;
    onProgress?.(events);
  });
  const { state } = engine;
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

/** The events after a position, which a file returns too, up to the last one that is included. */
function between(source: EventSource, position: number, isIncluded: (event: Event) => boolean = () => true): EventSource {
  return {
    node: source.node,
    async *readEvents(options) {
      for await (const group of source.readEvents(options)) {
        const end = group.findIndex((event) => event.position > position && !isIncluded(event));
        const begin = group.findIndex((event) => event.position > position);
        const events = begin === -1 ? [] : group.slice(begin, end === -1 ? undefined : end);
        if (events.length > 0) yield events;
        if (end !== -1) return;
      }
    },
  };
}
