/**
 * Inbox for the owner of a gossip member: messages and membership events in batches. The next batch is delivered only after the
 * last one was acknowledged, so a blocked main thread uses bounded memory and then receives everything in one batch. Pure.
 */

import type { TransportLimits } from '../transport/transport-limits.ts';
import type { MemberUpdate, UserMessage } from './gossip.ts';

export interface Batch {
  readonly messages: readonly UserMessage[];
  readonly updates: readonly MemberUpdate[];
}

export interface Inbox {
  /** Returns false if the inbox is full and the message was dropped. */
  addMessage(message: UserMessage): boolean;
  addUpdate(update: MemberUpdate): void;
  /** Returns the next batch; undefined if it is empty, or if the last one was not acknowledged. */
  takeBatch(): Batch | undefined;
  /** The owner has processed the last batch. */
  acknowledge(): void;
}

export function createInbox(limits: Pick<TransportLimits, 'inboxMessages' | 'inboxBytes'>): Inbox {
  let messages: UserMessage[] = [];
  let bytes = 0;
  let updates = new Map<string, MemberUpdate>();
  let isDelivering = false;
  return {
    addMessage(message) {
      if (messages.length >= limits.inboxMessages || bytes + message.bytes.length > limits.inboxBytes) return false;
      messages.push(message);
      bytes += message.bytes.length;
      return true;
    },
    addUpdate(latest) {
      const key = `${latest.change === 'conflict' ? 'conflict' : 'member'} ${latest.member.name}`;
      const merged = mergeUpdates(updates.get(key), latest);
      // Deleted first, so that the latest update is at the end.
      updates.delete(key);
      updates.set(key, merged);
    },
    takeBatch() {
      if (isDelivering || (messages.length === 0 && updates.size === 0)) return undefined;
      const batch: Batch = { messages, updates: [...updates.values()] };
      messages = [];
      bytes = 0;
      updates = new Map();
      isDelivering = true;
      return batch;
    },
    acknowledge() {
      isDelivering = false;
    },
  };
}

/**
 * | pending | latest                      | merged                              |
 * |---------|-----------------------------|-------------------------------------|
 * | none    | any                         | latest                              |
 * | joined  | updated, suspected, cleared | joined, with the latest member      |
 * | any     | any other                   | latest                              |
 */
function mergeUpdates(pending: MemberUpdate | undefined, latest: MemberUpdate): MemberUpdate {
  const isDetail = latest.change === 'updated' || latest.change === 'suspected' || latest.change === 'cleared';
  return pending?.change === 'joined' && isDetail ? { change: 'joined', member: latest.member } : latest;
}
