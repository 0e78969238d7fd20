/**
 * The order of one event stream. It sends each event once, in order, with the changes that it caused. These come from the recent changes
 * of the node; for older events, from a replay (`past-changes.ts`), until that reaches the recent ones.
 */

import type { Steps } from '../../base/steps.ts';
import type { Event } from '../../events/event.ts';
import { follows, type RecentChanges } from './changes.ts';
import type { EventChanges } from './past-changes.ts';
import type { StreamMessages } from './stream-messages.ts';
import type { StreamQuery } from './stream-query.ts';

export interface SequencerOptions {
  /** The position of the first event. */
  readonly first: number;
  readonly query: StreamQuery;
  readonly recent: RecentChanges | undefined;
  readonly messages: StreamMessages;
  readonly isOpen: () => boolean;
  /** Something is no longer there to be sent: recent changes from this position on, or events before it. Must close the stream. */
  readonly onGap: (missing: 'changes' | 'events', position: number) => void;
}

export interface StreamSequencer {
  /** The position of the next event. */
  next(): number;
  /** The index of its next change among the recent ones; undefined: it takes none from there. */
  changeIndex(): number | undefined;
  /** Whether its changes come from a replay, so that its events go to `takePast`. */
  isReplaying(): boolean;
  /** Whether the next event must wait for changes that precede it. */
  awaitsChanges(): boolean;
  /** Sends the recent changes that precede the next event. */
  sendPreceding(): void;
  /** An event and its changes are sent together, so that the resume position is always after both. */
  take(event: Event, hash: Uint8Array, line: Buffer | undefined): void;
  /** The same with the changes of a replay. Each step sends one message, because an event can change all services. */
  takePast(event: Event, hash: Uint8Array, changes: EventChanges): Steps<void>;
}

export function createStreamSequencer({ first, query, recent, messages, isOpen, onGap }: SequencerOptions): StreamSequencer {
  let next = first;
  /** The index of this stream in the recent changes. */
  let changeIndex = query.changes ? recent?.indexAfter(next - 1) : undefined;
  /** The changes of this event, and earlier ones, are not taken from there. */
  let recentAfter = next - 1;

  /** Sends the recent changes up to those that follow event `position`. */
  function sendRecent(position: number): void {
    if (recent === undefined || changeIndex === undefined) return;
    if (changeIndex < recent.oldest) {
      onGap('changes', next);
      return;
    }
    for (let frame = recent.at(changeIndex); frame !== undefined && frame.position <= position; frame = recent.at(changeIndex)) {
      if (follows(frame, recentAfter) && (query.service ?? frame.service) === frame.service) messages.change(frame);
      changeIndex += 1;
    }
  }

  /** Ends the replay if the recent changes begin early enough. */
  function switchToRecent(position: number): void {
    changeIndex = recent?.indexAfter(position);
    if (changeIndex === undefined) return;
    recentAfter = position;
    sendRecent(position);
  }

  function isNext({ position }: Event): boolean {
    if (isOpen() && position > next) onGap('events', position);
    return isOpen() && position === next;
  }

  function take(event: Event, hash: Uint8Array, line: Buffer | undefined): void {
    if (!isNext(event)) return;
    sendRecent(event.position - 1);
    if (!isOpen()) return;
    messages.event(event, hash, line);
    next = event.position + 1;
    sendRecent(event.position);
  }

  function* takePast(event: Event, hash: Uint8Array, { before, after }: EventChanges): Steps<void> {
    if (!isNext(event)) return;
    for (const item of [...before, event, ...after]) {
      if ('by' in item) messages.change(item);
      else messages.event(item, hash);
      yield;
      if (!isOpen()) return;
    }
    next = event.position + 1;
    switchToRecent(event.position);
  }

  return {
    next: () => next,
    changeIndex: () => changeIndex,
    isReplaying: () => query.changes && changeIndex === undefined,
    awaitsChanges: () => isOpen() && changeIndex !== undefined && recent?.isDerivingBefore(next) === true,
    sendPreceding: () => sendRecent(next - 1),
    take,
    takePast,
  };
}
