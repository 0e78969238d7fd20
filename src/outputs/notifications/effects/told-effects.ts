/**
 * What one webhook was last told about the visitors of each name. A name without a record counts as usual. Peers merge these records as
 * they do those of causes (`sent-causes.ts`).
 */
import { z } from 'zod';
import { effects } from '../../../projections/causes/effects.ts';
import { sentLimits } from '../sent-causes.ts';

/** `effect` is not an enum, because a later release may have more. `now`: the present effect of a name that flaps. */
export const statedEffect = z.object({ name: z.string().max(600), effect: z.string().max(100), now: z.string().max(100).optional() });
export type StatedEffect = z.output<typeof statedEffect>;

/** `isUnclear`: the message may not have arrived. In a list, `sentAt` is relative to the moment of encoding. */
export const toldEffect = statedEffect.extend({ version: z.int(), sentAt: z.int(), isUnclear: z.boolean() });
type Told = Readonly<z.output<typeof toldEffect>>;
export type ToldEffects = Map<string, Told>;

/** A transfer makes a record seem younger by up to this time. */
const transferMsMax = 5_000;

/** A higher rank is worse. */
export const rankOf = (effect: string): number => [...effects, 'flapping'].indexOf(effect);

export const listTold = (told: ToldEffects, at: number): Told[] =>
  Array.from(told.values(), (each) => ({ ...each, sentAt: each.sentAt - at }));

/** Returns whether a record was new. */
export function mergeTold(told: ToldEffects, list: readonly Told[], at: number): boolean {
  const later = list.map((each) => ({ ...each, sentAt: each.sentAt + at })).filter((each) => isLater(each, told.get(each.name), at));
  for (const each of later) told.set(each.name, each);
  return later.length > 0;
}

/** Both sides of a partition send, and their clocks may differ, so the age tells which message was last. */
function isLater(other: Told, own: Told | undefined, now: number): boolean {
  if (own === undefined) return !isExpired(other, now);
  if (other.version === own.version) return false;
  return Math.abs(other.sentAt - own.sentAt) > transferMsMax ? other.sentAt > own.sentAt : other.version > own.version;
}

export function recordTold(told: ToldEffects, stated: readonly StatedEffect[], isUnclear: boolean, now: number): void {
  for (const each of stated)
    told.set(each.name, { ...each, version: Math.max((told.get(each.name)?.version ?? 0) + 1, now), sentAt: now, isUnclear });
}

/** A record of a usual name only keeps a peer from bringing back an older one. */
const isExpired = ({ effect, sentAt }: Told, now: number): boolean => effect === 'usual' && now - sentAt >= sentLimits.expiryMs;

/** Drops what has expired, and returns the names about which a message is still owed. */
export function openNamesOf(told: ToldEffects, now: number): readonly string[] {
  for (const record of told.values()) if (isExpired(record, now)) told.delete(record.name);
  return [...told.values()].flatMap(({ name, effect, isUnclear }) => (effect !== 'usual' || isUnclear ? name : []));
}
