/**
 * A receiver of events, such as a table. It stores the position of the last delivered event together with what it received, so that after
 * any failure each event is delivered once.
 */
import type { Event, LogPlace } from '../../events/event.ts';

/** The last event that a target received, or that does not concern it. */
export type Checkpoint = LogPlace;

/** Events that were deleted from the log before their delivery. */
export interface Gap {
  /** First and last position. */
  readonly from: number;
  readonly to: number;
  /** Times of the events before and after the gap. */
  readonly since: number;
  readonly until: number;
}

export interface ExportedEvent {
  readonly event: Event;
  /** The part that the target stores. */
  readonly text: string;
}

export interface Delivery {
  /** The checkpoint that the target has; it rejects the delivery if it has another one. Undefined: none. */
  readonly after: Checkpoint | undefined;
  /** The checkpoint after the delivery. */
  readonly upTo: Checkpoint;
  /** May be empty. */
  readonly items: readonly ExportedEvent[];
  /** Before the events. */
  readonly gap: Gap | undefined;
}

export interface Receipt {
  readonly delivered: number;
  /** Events that the target did not accept, such as late results. They are not delivered again. */
  readonly rejected: number;
  /** Events that the target already has, such as a result that another node delivered for the same scheduled time. */
  readonly duplicates: number;
}

export interface ExportTarget {
  /** Name in logs and metrics. */
  readonly name: string;
  /** Log message for a delivery that failed. */
  readonly failureMessage: string;
  /** Undefined: the event does not concern the target. */
  encode(event: Event): string | undefined;
  /** Undefined: nothing was delivered from this log. */
  readCheckpoint(): Promise<Checkpoint | undefined>;
  /** Called when the log does not contain the checkpoint: the log was replaced by another one. Deletes the checkpoint. */
  restart(): Promise<void>;
  /** Stores the events and the checkpoint, all or none. */
  deliver(delivery: Delivery): Promise<Receipt>;
  /** Whether an error was caused by the content of an event, so that it would occur with every attempt. */
  isCausedByContent(error: unknown): boolean;
  close(): Promise<void>;
}
