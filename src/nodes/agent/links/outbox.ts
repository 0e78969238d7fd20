/**
 * Schedules the messages to each overwatch: heartbeats at an interval, and complete claims until they are acknowledged as
 * durable. Overwatches are independent, so an unreachable one delays no other. Pure: no socket, no timer; `now` is an argument.
 *
 *     the overwatch                            next message                                  contains
 *     is new, or the claims changed            immediately                                   the claims
 *     has not acknowledged the claims          after 200 ms, 400, 800, ... up to interval    the current claims
 *     has acknowledged the claims              after an interval                             no claims
 *
 * Each message has a new sequence, also a repetition: an overwatch rejects messages that are not newer than the last one, so a
 * repetition with an old sequence would be lost if a later heartbeat arrived first.
 */
import assert from 'node:assert/strict';
import { backoffMs } from '../../../platform/backoff.ts';

/** One message to one overwatch. Sequences increase by one with each message, for all overwatches together. */
export interface OutgoingHeartbeat<Claims> {
  readonly overwatch: string;
  readonly boot: number;
  readonly sequence: number;
  /** Undefined: this overwatch has acknowledged them. */
  readonly claims: Claims | undefined;
}

/** Delivery state of one overwatch. */
export interface Delivery {
  readonly overwatch: string;
  /** Sequence of the latest message; 0: none yet. */
  readonly sent: number;
  /** Highest acknowledged sequence; 0: none yet. */
  readonly acknowledged: number;
  /** Whether it has acknowledged the current claims. */
  readonly isCurrent: boolean;
}

export interface Outbox<Claims> {
  /** Adds an overwatch, or sends the claims to a known one again, which may have lost them. */
  add(overwatch: string, now: number): void;
  remove(overwatch: string): void;
  readonly claims: Claims;
  /** Replaces the current claims. */
  change(claims: Claims, now: number): void;
  /** Returns whether the acknowledgement is new. One for earlier claims does not acknowledge the current ones. */
  acknowledge(overwatch: string, boot: number, sequence: number): boolean;
  /** Returns the due messages and counts them as sent. */
  take(now: number): readonly OutgoingHeartbeat<Claims>[];
  /** Time of the next message; undefined: there is no overwatch. */
  nextDeadline(): number | undefined;
  /** Takes a sequence for another message: `enroll` or `leave`. */
  nextSequence(): number;
  deliveries(): readonly Delivery[];
}

export interface OutboxOptions<Claims> {
  /** Boot number of this start; sequences restart with each. */
  readonly boot: number;
  readonly claims: Claims;
  /** Heartbeat interval. */
  readonly intervalMs: number;
  /** Delay before claims are first repeated. Raising it saves messages, lowering it recovers faster from a lost one. Default 200. */
  readonly repeatAfterMs?: number;
}

interface Recipient {
  /** Sequence of the first message with the current claims; undefined: none yet. */
  claimsSentAs: number | undefined;
  sent: number;
  sentAt: number;
  acknowledged: number;
  isCurrent: boolean;
  dueAt: number;
  /** Messages with the current claims so far. */
  repeats: number;
}

export function createOutbox<Claims>({ boot, claims: initial, intervalMs, repeatAfterMs = 200 }: OutboxOptions<Claims>): Outbox<Claims> {
  const recipients = new Map<string, Recipient>();
  const backoff = { firstMs: repeatAfterMs, maxMs: intervalMs };
  let claims = initial;
  let sequence = 0;

  const nextSequence = () => {
    sequence += 1;
    assert(Number.isSafeInteger(sequence), 'the sequence is a safe integer');
    return sequence;
  };

  /** Sends the claims again. */
  const reset = (recipient: Recipient, now: number) => {
    recipient.claimsSentAs = undefined;
    recipient.isCurrent = false;
    recipient.dueAt = now;
    recipient.repeats = 0;
  };

  const send = (overwatch: string, recipient: Recipient, now: number): OutgoingHeartbeat<Claims> => {
    const heartbeat = { overwatch, boot, sequence: nextSequence(), claims: recipient.isCurrent ? undefined : claims };
    recipient.sent = heartbeat.sequence;
    recipient.sentAt = now;
    if (recipient.isCurrent) recipient.dueAt = now + intervalMs;
    else {
      recipient.claimsSentAs ??= heartbeat.sequence;
      recipient.dueAt = now + backoffMs(backoff, recipient.repeats++);
    }
    return heartbeat;
  };

  return {
    get claims() {
      return claims;
    },
    add(overwatch, now) {
      const recipient = { claimsSentAs: undefined, sent: 0, sentAt: now, acknowledged: 0, isCurrent: false, dueAt: now, repeats: 0 };
      reset(recipient, now);
      recipients.set(overwatch, recipient);
    },
    remove: (overwatch) => void recipients.delete(overwatch),
    change(latest, now) {
      claims = latest;
      for (const recipient of recipients.values()) reset(recipient, now);
    },
    acknowledge(overwatch, ofBoot, acknowledged) {
      const recipient = recipients.get(overwatch);
      // Ignores sequences of another start, and those that were never sent to this overwatch.
      if (recipient === undefined || ofBoot !== boot || acknowledged <= recipient.acknowledged || acknowledged > recipient.sent)
        return false;
      recipient.acknowledged = acknowledged;
      if (recipient.claimsSentAs !== undefined && acknowledged >= recipient.claimsSentAs && !recipient.isCurrent) {
        recipient.isCurrent = true;
        // The last message also counts as a heartbeat: the next one is due an interval after it.
        recipient.dueAt = recipient.sentAt + intervalMs;
      }
      return true;
    },
    take(now) {
      return [...recipients].filter(([, { dueAt }]) => dueAt <= now).map(([overwatch, recipient]) => send(overwatch, recipient, now));
    },
    nextDeadline() {
      return recipients.size === 0 ? undefined : Math.min(...[...recipients.values()].map(({ dueAt }) => dueAt));
    },
    nextSequence,
    deliveries() {
      return [...recipients].map(([overwatch, { sent, acknowledged, isCurrent }]) => ({ overwatch, sent, acknowledged, isCurrent }));
    },
  };
}
