/**
 * One webhook of an overwatch: what it was sent, and when its next message is due. A failure waits until no incident has appeared or grown
 * for `group_wait`, and at most three times as long. A recovery waits for its hold time. A message takes along whatever else is nearly due.
 */

import { memoize } from '../../base/memoize.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Alerts } from './alerts.ts';
import { holdMsOf, type Pending } from './cause-changes.ts';
import type { Update } from './effect-changes.ts';
import { createIsolation, type Isolation } from './isolation.ts';
import type { MissedOutages } from './missed-outages.ts';
import type { Recipient } from './notifier.ts';
import { isOpen, pruneSent, type SentCauses, sentLimits, sighted } from './sent-causes.ts';
import type { Webhook } from './webhook.ts';

export interface Waits {
  readonly groupMs: number;
  /** For each rank. */
  readonly peerMs: number;
  readonly holdMs: number;
}

/** If every name has a short interval, a whole failover would fit into the default interval, and would not be reported. */
export const groupWaitMs = memoize(({ overwatch: { notifications, validation }, domains, regions }: Configuration): number => {
  if (notifications?.group_wait !== undefined) return durationMs(notifications.group_wait);
  const usualMs = durationMs(validation.check_interval);
  const ofRegions = new Map(regions.map(({ name, health_check: check }) => [name, check.interval]));
  const intervals = new Set(
    domains.flatMap((each) => each.health_check?.interval ?? each.regions.map((name) => ofRegions.get(name) ?? validation.check_interval)),
  );
  return intervals.size === 0 ? usualMs : Math.min(usualMs, 2 * Math.max(...Array.from(intervals, (each) => durationMs(each))));
});

/** Since when something has been seen. A crash loop hides its fault for seconds, which must not begin the wait again. */
export interface Timer {
  since: number;
  seenAt: number;
  /** The most servers that it had. */
  size: number;
  /** When half of those had recovered. */
  halvedAt?: number;
}

export interface CauseRecipient extends Recipient {
  readonly sent: SentCauses;
  readonly isolation: Isolation;
  readonly timers: Map<string, Timer>;
  readonly missed: MissedOutages;
  waiting: number;
  /** When the first of the failures that wait began, and when the last one appeared or grew. */
  gathering: { readonly since: number; grewAt: number } | undefined;
  repeatedAt: number;
  comparedAt?: number;
  sending?: Promise<void> | undefined;
  /** Keys of the causes that this node has handed to the receiver, and that are not confirmed yet; and those of its peers. */
  delivering: readonly string[];
  peersDelivering: ReadonlySet<string>;
}

export function createRecipient(node: string, webhook: Webhook): CauseRecipient {
  const sent: SentCauses = new Map();
  const waits = { timers: new Map(), missed: new Map(), waiting: 0, gathering: undefined, repeatedAt: 0 };
  return { webhook, sent, isolation: createIsolation(node, sent), ...waits, delivering: [], peersDelivering: new Set() };
}

/** Between two comparisons, one of them may wait 2 s for a silent peer. */
const pauseMsMin = 5_000;

/** A suspended machine has compared nothing, so that time is no pause of what it saw before and sees now. Call it first in each round. */
export function skipSuspension(recipient: CauseRecipient, now: number): void {
  const idleMs = now - (recipient.comparedAt ?? now);
  if (idleMs > pauseMsMin) for (const timer of recipient.timers.values()) timer.seenAt += idleMs;
  recipient.comparedAt = now;
}

/** A timer begins again if it was not asked for within `pauseMs`. */
export function timerOf({ timers }: CauseRecipient, name: string, now: number, pauseMs = 0): Timer {
  const known = timers.get(name);
  const timer = known !== undefined && now - known.seenAt <= Math.max(pauseMs, pauseMsMin) ? known : { since: now, seenAt: now, size: -1 };
  timer.seenAt = now;
  timers.set(name, timer);
  return timer;
}

/** Whether a peer is delivering the cause, or has delivered it since the change was found. */
export function isTakenByPeer({ sent, peersDelivering }: CauseRecipient, { key, before }: Pick<Pending, 'key' | 'before'>): boolean {
  const latest = sent.get(key);
  return peersDelivering.has(key) || (latest !== undefined && !latest.isUnclear && latest.version !== before?.version);
}

/** Treats each open alert as a message that may not have arrived. So it is sent again if it holds. */
export function doubtRecords({ sent }: CauseRecipient): void {
  for (const record of sent.values()) if (isOpen(record)) sent.set(record.key, { ...record, isUnclear: true });
}

/** Records which of the open alerts this node still sees. */
export function recordSightings({ sent, timers }: CauseRecipient, { leads, levels }: Alerts, now: number, holdMs: number): void {
  const topicsOf = new Map(leads.map(({ key, topics }) => [key, topics]));
  for (const record of [...sent.values()].filter(isOpen)) {
    // An incident that spreads to another host sends no message, but the problems of that host belong to it.
    const topics = [...new Set([...(record.topics ?? []), ...(topicsOf.get(record.key) ?? [])])].slice(0, 2 * sentLimits.topicsMax);
    sent.set(record.key, { ...sighted(record, levels.get(record.key) ?? 0, now), topics });
  }
  pruneSent(sent, now);
  for (const [name, { seenAt }] of timers) if (now - seenAt > Math.max(holdMs, pauseMsMin)) timers.delete(name);
}

export interface Turn extends Waits {
  readonly now: number;
  /** Number of responding peers that send before this node. */
  readonly rank: number;
}

/** Returns what the message has. Undefined: none is due. */
export function dueOf(recipient: CauseRecipient, differences: readonly Pending[], updates: readonly Update[], turn: Turn) {
  const { now, rank, peerMs, groupMs, holdMs } = turn;
  const failures = differences.filter(({ betterSince }) => betterSince === undefined);
  const heldUntil = ({ betterSince = now, before }: Pending, share = 1) => betterSince + holdMsOf(before, holdMs) - (1 - share) * holdMs;
  const recoveries = differences.filter((each) => each.betterSince !== undefined && now >= heldUntil(each, 1 / 3));
  recipient.waiting = failures.length + recoveries.length;
  // An outage that still grows gets one more wait, so that its alert brings the update.
  const dueAt = [...recoveries.map((each) => heldUntil(each)), ...updates.map((each) => each.dueAt)].reduce(
    (a, b) => Math.min(a, b),
    Infinity,
  );
  const firstAt = Math.min(gather(recipient, failures, turn), dueAt + (failures.length > 0 ? groupMs : 0));
  if (now < firstAt + rank * peerMs) return undefined;
  return { differences: [...failures, ...recoveries], updates: updates.filter(({ readyAt }) => now >= readyAt) };
}

/** Returns when the first rank sends them. A spreading outage replaces its incident or raises its level, and must not wait anew each time. */
function gather(recipient: CauseRecipient, failures: readonly Pending[], { now, groupMs, holdMs }: Turn): number {
  if (failures.length === 0) {
    recipient.gathering = undefined;
    return Infinity;
  }
  const gathering = (recipient.gathering ??= { since: now, grewAt: -Infinity });
  for (const { key, level, before, incident } of failures) {
    const timer = timerOf(recipient, `${level} ${key} ${before?.isUnclear ? '' : before?.sentAt && before.version}`, now, holdMs);
    const size = incident?.counts?.servers ?? 0;
    // The names of a repaired host return one after another, and a warning about the last ones would be outdated when it arrives.
    if (level === 1 && 2 * size <= timer.size) timer.halvedAt ??= now;
    gathering.grewAt = Math.max(gathering.grewAt, size > timer.size ? now : (timer.halvedAt ?? timer.since));
    timer.size = Math.max(timer.size, size);
  }
  return Math.min(gathering.grewAt + groupMs, gathering.since + 3 * groupMs);
}
