/**
 * What one webhook was told, by the key of each alert. Peers merge these records, and the later version wins. A record also holds when any
 * overwatch last saw its cause, so a recovery is sent only when none does. Times travel as ages, because clocks differ. A record expires a
 * day after its cause was last seen, and their number is limited.
 */
import { z } from 'zod';
import { truncateWithEllipsis } from '../../platform/truncate-text.ts';
import type { Level } from '../../projections/situation/causes.ts';

const time = z.int();
const word = z.string().max(600);
/** `count` grows with each sighting. It decides which one is newer: an age grows a little with each transfer. */
const sighting = z.object({ count: z.int(), at: time });

/** `effect` is not an enum, because a later release may have more. `now`: the present effect of a name that flaps. */
export const statedEffect = z.object({ name: word, effect: z.string().max(100), now: z.string().max(100).optional() });
export type StatedEffect = z.output<typeof statedEffect>;

const sentCause = z.object({
  key: word,
  /** Not enums: a later release may have more. */
  kind: word,
  event: word,
  subject: word,
  title: word.optional(),
  text: word,
  /** 0: the recovery was sent. */
  level: z.union([z.literal(0), z.literal(1), z.literal(2)]),
  /** The last message may not have arrived. `level` is the higher one of it and its predecessor. */
  isUnclear: z.boolean(),
  version: z.int(),
  /** Identifies the outage: when it began, by the clock of the first sender. */
  outage: z.int(),
  /** What identifies its alert besides the key, until the outage ends. */
  labels: z.record(word, word).optional(),
  /** What has failed, for the text of the recovery. */
  failure: z
    .object({
      recovery: word,
      addresses: z.array(word).max(10),
      names: z.array(word).max(10),
      nameCount: z.number(),
      hasMoved: z.boolean(),
    })
    .optional(),
  /** The hosts or subjects of its incident, for `alerts.ts`. */
  topics: z.array(word).readonly().optional(),
  /** What the webhook knew of its names after the last message. */
  effects: z.array(statedEffect).optional(),
  /** Set if the outage ended before any message could be delivered, so that its recovery is the only one. */
  isMissed: z.literal(true).optional(),
  /** Whether the last message was a recovery, and the number of relapses. */
  hasImproved: z.boolean().optional(),
  flaps: z.int().nonnegative(),
  sentAt: time,
  /** Time of the last reminder since then. */
  remindedAt: time.optional(),
  /** At any level, and at level 2. */
  seen: sighting,
  seenCritical: sighting,
});
export type SentCause = Readonly<z.output<typeof sentCause>>;
export type SentCauses = Map<string, SentCause>;

export const sentLimits = {
  /** Causes of a webhook that are not over. Further ones become one. */
  openMax: 200,
  recordsMax: 500,
  topicsMax: 20,
  textMax: 600,
  expiryMs: 86_400_000,
} as const;

/** With times relative to the moment of encoding. */
export const sentLists = z.array(z.object({ webhook: z.string().max(100), causes: z.array(sentCause).max(sentLimits.recordsMax) }));

export const shortenedCause = (text: string): string => truncateWithEllipsis(text, sentLimits.textMax);

export const isOpen = (record: SentCause | undefined): record is SentCause & { readonly level: 1 | 2 } => (record?.level ?? 0) > 0;

export function shifted(record: SentCause, ms: number): SentCause {
  const { sentAt, remindedAt, seen, seenCritical } = record;
  return {
    ...record,
    sentAt: sentAt + ms,
    ...(remindedAt !== undefined && { remindedAt: remindedAt + ms }),
    seen: { ...seen, at: seen.at + ms },
    seenCritical: { ...seenCritical, at: seenCritical.at + ms },
  };
}

export function sighted(record: SentCause, level: Level, at: number): SentCause {
  const next = ({ count }: SentCause['seen']) => ({ count: count + 1, at });
  return { ...record, ...(level > 0 && { seen: next(record.seen) }), ...(level > 1 && { seenCritical: next(record.seenCritical) }) };
}

/**
 * Returns whether a version was new. Of equal versions, the higher level wins, then the message that certainly arrived.
 */
export function mergeSent(sent: SentCauses, others: readonly SentCause[], now: number): boolean {
  let isChanged = false;
  for (const other of others) {
    if (isExpired(other, now)) continue;
    const own = sent.get(other.key) ?? other;
    const detail = Number(own.isUnclear) - Number(other.isUnclear);
    const isLater = (other.version - own.version || other.level - own.level || detail) > 0;
    const newer = (name: 'seen' | 'seenCritical') => (other[name].count > own[name].count ? other[name] : own[name]);
    isChanged ||= isLater || own === other;
    sent.set(other.key, { ...(isLater ? other : own), seen: newer('seen'), seenCritical: newer('seenCritical') });
  }
  pruneSent(sent, now);
  return isChanged;
}

const isExpired = ({ seen, sentAt }: SentCause, now: number) => now - Math.max(seen.at, sentAt) >= sentLimits.expiryMs;

/** After a long stop, or a start with a clock that is ahead, nobody else may know of an open alert. It must still be resolved. */
export function resumed(record: SentCause, now: number): SentCause {
  return isOpen(record) && isExpired(record, now) ? { ...record, sentAt: now, isUnclear: true } : record;
}

/** Beyond the limit, the oldest recoveries are dropped first. */
export function pruneSent(sent: SentCauses, now: number): void {
  for (const record of sent.values()) if (isExpired(record, now)) sent.delete(record.key);
  if (sent.size <= sentLimits.recordsMax) return;
  const inOrder = [...sent.values()].sort((a, b) => b.level - a.level || b.version - a.version);
  for (const { key } of inOrder.slice(sentLimits.recordsMax)) sent.delete(key);
}
