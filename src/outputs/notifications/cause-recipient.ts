/** One webhook of an overwatch: what it was sent, which changes wait, and when they are due. */

import { memoize } from '../../base/memoize.ts';
import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Causes } from '../../projections/causes/causes.ts';
import {
  type CauseChange,
  type Comparison,
  causeChangesOf,
  causeRemindersOf,
  type NotifiableCause,
  notifiedCauses,
} from './cause-changes.ts';
import type { ToldEffects } from './effects/told-effects.ts';
import { createIsolation, type Isolation } from './isolation.ts';
import type { MissedOutages } from './missed-outages.ts';
import { pruneSent, type SentCauses, sentLimits, sighted } from './sent-causes.ts';
import type { Webhook } from './webhook.ts';

export interface Waits {
  /** A message waits until no cause has appeared or grown for this time, and at most three times as long. */
  readonly groupMs: number;
  /** For each rank. */
  readonly peerMs: number;
  /** The first hold time of `cause-changes.ts`. */
  readonly holdMs: number;
}

/** If every name has a short interval of its own, a whole failover would fit into the default interval, and would not be reported. */
export const groupWaitMs = memoize(({ overwatch: { notifications, validation }, domains }: Configuration): number => {
  if (notifications?.group_wait !== undefined) return durationMs(notifications.group_wait);
  const usualMs = durationMs(validation.check_interval);
  const intervals = new Set(domains.map((domain) => domain.health_check?.interval ?? validation.check_interval));
  return intervals.size === 0 ? usualMs : Math.min(usualMs, 2 * Math.max(...Array.from(intervals, (each) => durationMs(each))));
});

export interface CauseRecipient {
  readonly webhook: Webhook;
  readonly sent: SentCauses;
  readonly told: ToldEffects;
  readonly isolation: Isolation;
  /** The changes that wait, by key and level: since when, and the most servers that each had. */
  waiting: ReadonlyMap<string, { readonly at: number; readonly servers: number } & Pick<CauseChange, 'key' | 'level'>>;
  readonly graceStarts: Map<string, number>;
  readonly covers: Map<string, string>;
  readonly missed: MissedOutages;
  grewAt: number;
  repeatedAt: number;
  sending?: Promise<void> | undefined;
  /** Keys of the causes that this node has handed to the receiver, and that are not confirmed yet; and those of its peers. */
  delivering: readonly string[];
  peersDelivering: ReadonlySet<string>;
}

export function createRecipient(node: string, webhook: Webhook): CauseRecipient {
  const sent: SentCauses = new Map();
  const isolation = createIsolation(node, sent);
  return {
    webhook,
    sent,
    told: new Map(),
    isolation,
    waiting: new Map(),
    graceStarts: new Map(),
    covers: new Map(),
    missed: new Map(),
    grewAt: 0,
    repeatedAt: 0,
    delivering: [],
    peersDelivering: new Set(),
  };
}

/** Whether a peer is delivering the cause, or has delivered it since the change was found. */
export function isTakenByPeer({ sent, peersDelivering }: CauseRecipient, { key, before }: CauseChange): boolean {
  const latest = sent.get(key);
  return peersDelivering.has(key) || (latest !== undefined && !latest.isUnclear && latest.version !== before?.version);
}

/** Treats each open alert, and each effect that is not usual, as a message that may not have arrived. So it is sent again if it holds. */
export function doubtRecords({ sent, told }: CauseRecipient): void {
  for (const record of sent.values()) if (record.level > 0) sent.set(record.key, { ...record, isUnclear: true });
  for (const record of told.values()) if (record.effect !== 'usual') told.set(record.name, { ...record, isUnclear: true });
}

/** Records which of the sent causes this node still sees. Returns whether any cause is firing or about to. */
export function recordSightings(
  { sent }: CauseRecipient,
  causes: readonly NotifiableCause[],
  lasting: Causes['lasting'],
  now: number,
): boolean {
  const current = notifiedCauses(sent, causes);
  const open = [...sent.values()].filter(({ level }) => level > 0);
  for (const record of open) {
    const cause = current.get(record.key);
    // A cause that spreads to another host sends no message, but the problems of that host belong to its incident.
    const topics = record.topics && { topics: [...new Set([...record.topics, ...(cause?.topics ?? [])])].slice(0, sentLimits.topicsMax) };
    sent.set(record.key, { ...sighted(record, lasting.get(record.key) ?? cause?.level ?? 0, now), ...topics });
  }
  pruneSent(sent, now);
  return current.size > 0 || open.length > 0;
}

interface Turn extends Waits, Pick<Comparison, 'hasEnded' | 'holdOf'> {
  readonly now: number;
  /** Since when this node knows the status of its servers. */
  readonly informedAt: number;
  /** Number of responding peers that send before this node. */
  readonly rank: number;
}

interface DueChanges {
  readonly changes: readonly CauseChange[];
  readonly isAccountDue: boolean;
}

/**
 * The changes if their time has come, otherwise the reminders that are due.
 * `accountAt`: when the effects need a message, which takes the changes along. It gives an outage that still grows one more wait.
 */
export function dueChanges(recipient: CauseRecipient, causes: readonly NotifiableCause[], turn: Turn, accountAt = Infinity): DueChanges {
  const { webhook, sent } = recipient;
  const current = notifiedCauses(sent, causes);
  const changes = causeChangesOf(sent, current, turn);
  const rankMs = turn.rank * turn.peerMs;
  const gatheredAt = gather(recipient, changes, turn);
  const isGrowing = changes.some(({ level, before }) => level > (before?.level ?? 0));
  const isAccountDue = turn.now >= accountAt + (isGrowing ? turn.groupMs : 0) + rankMs;
  if (isAccountDue || turn.now >= gatheredAt + rankMs) return { changes, isAccountDue };
  return { changes: causeRemindersOf(sent, current, turn.now - webhook.repeatMs() - rankMs), isAccountDue };
}

/** A spreading outage replaces its cause or raises its level. Its wait must not begin again each time. */
function replacedTimes({ waiting, sent }: CauseRecipient, changes: readonly CauseChange[]): readonly number[] {
  const levels = new Map(changes.map(({ key, level }) => [key, level]));
  return [...waiting.values()].flatMap(({ key, level, at }) =>
    levels.get(key) !== level && level > (sent.get(key)?.level ?? 0) ? at : [],
  );
}

/** Returns when the first rank sends them. */
function gather(recipient: CauseRecipient, changes: readonly CauseChange[], { now, groupMs }: Turn): number {
  const since = Math.min(now, ...replacedTimes(recipient, changes));
  const waiting = changes.map(({ key, level, counts }) => {
    const [name, servers] = [`${level} ${key}`, counts?.servers ?? 0];
    const known = recipient.waiting.get(name);
    if (known === undefined || servers > known.servers) recipient.grewAt = now;
    return [name, { key, level, at: known?.at ?? (level > 0 ? since : now), servers: Math.max(servers, known?.servers ?? 0) }] as const;
  });
  recipient.waiting = new Map(waiting);
  if (waiting.length === 0) return Infinity;
  return Math.min(recipient.grewAt + groupMs, ...waiting.map(([, { at }]) => at + 3 * groupMs));
}
