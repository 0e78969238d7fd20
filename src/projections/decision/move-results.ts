/**
 * Judges a voluntary move by what the same visitors got before and after it. It compares successes, so a maintenance page with 503, a 429 and
 * a request that the visitor gave up count against a server, although clients can provoke them. Each group of networks has one vote, and a
 * group without a success on either server has none.
 *
 * A standby with cold caches is worse only for a while, so visitors return when they have lost as much as a needless return would cost
 * them. That is soon if the outlier served them well, as when a crawler has caused the move. The same sum ends their stay.
 *
 *     the visitors      and                                                                            then
 *     have left         the siblings have cost them 6 to 15 s of errors more than the outlier would    they return, and stay
 *     have returned     the outlier has become nearer to what the siblings were, for 6 s of errors     they may leave again
 */
import type { Move } from '../../events/health/outliers.ts';
import type { Successes, SuccessShares } from '../../events/health/requests.ts';
import { holdMsOf } from './evidence.ts';

export interface Observed {
  readonly now: number;
  /** Undefined: the outlier has no log that shows them. */
  readonly own: Successes | undefined;
  /** The one with the most clients first. */
  readonly siblings: readonly (Successes & { readonly address: string })[];
}

/** The hold for which the visitors have left. */
export interface Departure {
  readonly since: number;
  /** The percentage of the checks or requests that the outlier has served. */
  readonly servedPercent: number;
  /** False: its log need not show its fault, because a web server that is down writes no line. */
  readonly isInLog: boolean;
}

const votesMin = 6;
/** A difference up to this is chance. Checks only estimate what visitors would get. */
const tolerancePercent = { ofLog: 8, ofChecks: 20 } as const;
const standardErrors = 2;
const excessMs = { min: 6_000, max: 15_000 } as const;
/** For this time after a hold has begun, the log of the outlier still has its visitors. */
export const arrivalMs = 60_000;
/** A result stands for at most the time between two reports. */
const stepMsMax = 10_000;
/** The remembered percentages follow the present ones within about this time. */
const smoothingMs = 20_000;
const clearlyBetterPercent = 25;

const meanOf = (values: readonly number[]): number => values.reduce((sum, each) => sum + each, 0) / values.length;
const stepOf = ({ seenAt }: Move, now: number): number => Math.min(stepMsMax, now - seenAt);

/** In whole percent, because the standard leaves the last digits of a root to the engine. 0 without values. */
function standardErrorOf(percents: readonly number[]): number {
  const mean = meanOf(percents);
  const square = meanOf(percents.map((percent) => (percent - mean) * (percent - mean))) / percents.length;
  let root = 0;
  while ((root + 1) * (root + 1) <= square) root += 1;
  return root;
}

/** Whether the visitors did far better on the siblings than with so many percent of successes. */
export function didBetterElsewhere(move: Move | undefined, servedPercent: number): boolean {
  return move?.result != null && move.result.after >= servedPercent + clearlyBetterPercent;
}

/** `earlier`: the last move of the address. What its visitors got then counts until they have arrived again. */
export function beginMove(address: string, since: number, earlier: Move | undefined): Move {
  const { result = null, returns = 0, returnedAt = 0, staysUntil = 0 } = earlier ?? {};
  return {
    address,
    since,
    seenAt: since,
    before: [],
    visitors: [],
    usualPercent: null,
    result,
    excessMs: 0,
    returns,
    returnedAt,
    staysUntil,
  };
}

/** The first row. */
export function afterLeaving(known: Move, departure: Departure, { now, own, siblings }: Observed): Move {
  const move = { ...(own !== undefined && now < departure.since + arrivalMs ? withFault(known, own, departure) : known), seenAt: now };
  const voters = new Set([...move.visitors, ...siblings.flatMap(({ visitors }) => visitors)]);
  const ofVoters = (shares: SuccessShares): SuccessShares => shares.filter(([group]) => voters.has(group));
  const votes = siblings.flatMap(({ shares }) => ofVoters(shares));
  if (siblings[0] === undefined || votes.length < votesMin) return move;
  const logged = new Map(ofVoters(move.before));
  // Checks lack the ordinary rejections of a site, which may be many.
  const estimated = (departure.servedPercent * (move.usualPercent ?? siblings[0].usualPercent)) / 100;
  // A visitor who has come only after the move would have got what the others got.
  const usual = logged.size < votesMin ? estimated : meanOf([...logged.values()]);
  const [before, after] = [meanOf(votes.map(([group]) => logged.get(group) ?? usual)), meanOf(votes.map(([, share]) => share))];
  // Time averages out the chance in what the siblings give, but not in what the outlier gave during a few seconds. No chance
  // explains a sibling without any success.
  const compared = votes.flatMap(([group]) => logged.get(group) ?? []);
  const chance = standardErrors * standardErrorOf(compared.length < votesMin ? [...logged.values()] : compared);
  const tolerance = departure.isInLog ? tolerancePercent.ofLog + (chance * after) / Math.max(before, after, 1) : tolerancePercent.ofChecks;
  const stepMs = stepOf(known, now);
  const excess = Math.max(0, Math.round(move.excessMs + (stepMs * (before - after - tolerance)) / 100));
  const limit = Math.min(excessMs.max, Math.max(excessMs.min, (holdMsOf(0) * (100 - before)) / 100));
  const present = { to: siblings[0].address, before: Math.round(before), after: Math.round(after) };
  if (excess >= limit) {
    // A further try would lose as much again, so even the first stay lasts as long as the hold after a relapse.
    const returns = move.returns + 1;
    const stay = { returns, returnedAt: now, staysUntil: now + holdMsOf(returns) };
    return { ...move, result: present, excessMs: 0, ...stay };
  }
  const earlier = move.result?.after ?? after;
  return { ...move, result: { ...present, after: Math.round(earlier + ((after - earlier) * stepMs) / smoothingMs) }, excessMs: excess };
}

/** Visitors leave within their TTL, so each group keeps the last share that it had. */
function withFault(move: Move, { shares, visitors, usualPercent }: Successes, { isInLog }: Departure): Move {
  const before = isInLog ? [...new Map([...move.before, ...shares])] : [];
  return {
    ...move,
    before,
    visitors: [...new Set([...move.visitors, ...visitors])],
    usualPercent: visitors.length < votesMin ? move.usualPercent : usualPercent,
  };
}

/** The second row. */
export function afterReturning(move: Move, { now, own }: Observed): Move {
  const voters = new Set([...move.visitors, ...(own?.visitors ?? [])]);
  const votes = own?.shares.filter(([group]) => voters.has(group)) ?? [];
  if (move.result === null || votes.length < votesMin) return { ...move, seenAt: now };
  const shortfall = (move.result.before + move.result.after) / 2 - meanOf(votes.map(([, share]) => share));
  const excess = Math.max(0, Math.round(move.excessMs + (stepOf(move, now) * shortfall) / 100));
  return { ...move, seenAt: now, excessMs: excess, staysUntil: excess >= excessMs.min ? now : move.staysUntil };
}
