/**
 * A block of stored changes: what changed in a part of the log. It begins where the previous block ends, and can be read without that one.
 * Blocks outlive their events, so these types are a stored format: to change one other than by an optional field, add a version of the
 * folder in `change-files.ts`.
 */

import type { LogPlace } from '../../events/event.ts';
import type { AnswerView, TimelineEntry } from '../../projections/explain/timeline.ts';
import type { DigestComparison } from '../../projections/node/recorded-answers.ts';
import type { AvailabilityRecord, Grade, RecorderMemory } from '../availability/availability-record.ts';
import type { Losses } from '../availability/losses.ts';
import type { OutageSpan } from '../availability/outage-spans.ts';
import type { Moment } from '../moments/moment.ts';
import type { LatencyEntry, NodeEntry } from '../past-timeline.ts';
import type { ServerChange } from '../story/server-changes.ts';

export interface BlockHead {
  readonly node: string;
  /** The program that derived it, and the version of its projections. */
  readonly version: string;
  readonly foldVersion: number;
  readonly from: LogPlace;
  readonly to: LogPlace;
  /** Of the batch that contains the last event. */
  readonly hash: string;
  /** The last time at which the node is known to have run. */
  readonly livedAt: number;
  /** Whether the next event is a checkpoint, with which a new file begins. */
  readonly endsFile: boolean;
  /** Its periods are those that ended in this block, and the one that lasts. */
  readonly comparison: DigestComparison;
}

/** A change of a service, which clients may not see. */
export interface AnswerChange extends LogPlace {
  readonly service: string;
  readonly before: AnswerView | null;
  readonly after: AnswerView | null;
  readonly cause: TimelineEntry['cause'];
}

/** A request or a restart. */
export interface NodeChange extends LogPlace {
  readonly entry: NodeEntry;
}

export interface LatencyChange extends LogPlace {
  readonly entry: LatencyEntry;
}

export interface TimelineSection {
  /** The services without a healthy server at the beginning. */
  readonly unhealthy: readonly (Pick<AnswerView, 'health' | 'hasServers' | 'awaits'> & { readonly service: string })[];
  /** In the order of the log. */
  readonly changes: readonly (AnswerChange | NodeChange)[];
  /** Moves of providers, in the order of the log. Omitted: none. */
  readonly latencyChanges?: readonly LatencyChange[];
  /** Failures and recoveries, in the order of the log. Omitted: none, or the block is older than this field. */
  readonly serverChanges?: readonly ServerChange[];
}

export interface AvailabilitySection extends Pick<AvailabilityRecord, 'gaps'> {
  /** The first block of a file has those of all services. */
  readonly grades: readonly (readonly [service: string, at: number, grade: Grade])[];
  /** Those that ended. */
  readonly outages: readonly OutageSpan[];
  /**
   * Each replaces the earlier losses from its first step on. The first block of a file has those of all services.
   * Omitted: the block is older than this field.
   */
  readonly losses?: readonly (readonly [service: string, Losses])[];
  readonly memory: RecorderMemory;
}

export interface Block {
  readonly head: BlockHead;
  timeline(): TimelineSection;
  availability(): AvailabilitySection;
  /** Compressed: see `stored-explanations.ts`. */
  explanations(): Buffer;
}

/** Whether a change happened after a moment. One without an event follows the event at its position. */
export function isLater(change: AnswerChange | NodeChange | LatencyChange | ServerChange, moment: Moment): boolean {
  if ('at' in moment) return change.at > moment.at;
  return change.position > moment.position || (change.position === moment.position && 'cause' in change && change.cause.position === null);
}

/** The index of the last block that begins no later than a moment; 0 if there is none. */
export function indexOfBlockAt(blocks: readonly Block[], moment: Moment): number {
  const index = blocks.findLastIndex(({ head: { from } }) => ('at' in moment ? from.at <= moment.at : from.position < moment.position));
  return Math.max(index, 0);
}
