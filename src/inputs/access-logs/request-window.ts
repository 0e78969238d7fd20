/**
 * Counts the recent requests of one name by client network. A busy site shows its errors within seconds, and a quiet one needs minutes.
 * So the counts cover the shortest span with a pattern (`decision/request-errors.ts`), or else the span with the most errors.
 * Errors that are over must not appear again in a longer span. So a span with enough requests and no errors ends the search, and a pattern
 * ends when twice its span no longer shows it.
 */
import type { RequestCounts } from '../../events/health/requests.ts';
import { hasErrorPattern, shortestSpanMs } from '../../projections/decision/request-errors.ts';
import type { Outcome } from './parse-line.ts';
import { countsOf, emptyTally, isClean, type Period, type Periods, passedIn, periodMs, type Tally } from './request-counts.ts';
import { isStrained, type SuccessesOf, type Visits, visitsIn } from './visits.ts';

export interface RequestWindow {
  /** `network`: any number that identifies the network of the client. Requests may arrive late, and out of order. */
  add(atMs: number, network: number, outcome: Outcome): void;
  counts(nowMs: number): RequestCounts;
  /** `counts`: the result of `counts` for the same time. */
  visits(nowMs: number, counts: RequestCounts): Visits;
  isStrained(nowMs: number): boolean;
}

const spansMs = [1, 2, 4, 8, 16, 32].map((times) => times * shortestSpanMs);
const longestSpanMs = spansMs.at(-1) as number;
const periodsMax = longestSpanMs / periodMs;
/** For one period, and for all together. The oldest periods leave first. */
const networksMax = { period: 128, window: 1_024 } as const;
/** For each of the two generations of visitors. */
const visitorsMax = { networks: 512, ms: 1_800_000 } as const;

export function createRequestWindow(): RequestWindow {
  const periods = new Map<number, Period>();
  /** Periods up to this index have been removed. */
  let removed = Number.NEGATIVE_INFINITY;
  /** The shortest span that has shown the present pattern. */
  let patternMs: number | undefined;
  const visitors = createVisitors();
  let passedAt = Number.NEGATIVE_INFINITY;

  function periodsUpTo(newest: number, spanMs: number): Periods {
    return Array.from({ length: Math.min(spanMs / periodMs, newest - removed) }, (_, age) => periods.get(newest - age));
  }

  function removeOld(newest: number): void {
    let networks = 0;
    for (const [index, period] of [...periods].sort(([one], [other]) => other - one)) {
      networks += period.networks.size;
      if (networks <= networksMax.window && index > Math.max(removed, newest - periodsMax)) continue;
      periods.delete(index);
      removed = Math.max(removed, index);
    }
  }

  return {
    add(atMs, network, outcome) {
      const index = Math.floor(atMs / periodMs);
      let period = periods.get(index);
      if (period === undefined) {
        if (index <= removed) return;
        removeOld(index);
        period = { ...emptyTally(), networks: new Map() };
        periods.set(index, period);
      }
      if (period.networks.size < networksMax.period && !period.networks.has(network)) period.networks.set(network, emptyTally());
      const own = period.networks.get(network);
      addTo(period, outcome);
      addTo(own, outcome);
      if (outcome === 'passed') passedAt = Math.max(passedAt, atMs);
      if (own !== undefined && outcome === 'success') visitors.add(network, atMs);
    },
    counts(nowMs) {
      const newest = Math.floor(nowMs / periodMs);
      // The clock may have been set back.
      if (removed >= newest) removed = Number.NEGATIVE_INFINITY;
      for (const index of periods.keys()) if (index > newest) periods.delete(index);
      removeOld(newest);
      let worst: RequestCounts | undefined;
      for (const spanMs of spansMs.filter((each) => each <= 2 * (patternMs ?? longestSpanMs))) {
        const counts = countsOf(periodsUpTo(newest, spanMs));
        if (hasErrorPattern(counts)) {
          patternMs = Math.min(patternMs ?? spanMs, spanMs);
          return counts;
        }
        if (worst === undefined || counts.failedPercent >= worst.failedPercent) worst = counts;
        if (isClean(counts)) break;
      }
      if (patternMs !== undefined) removed = Math.max(removed, newest - patternMs / periodMs);
      patternMs = undefined;
      return worst as RequestCounts;
    },
    visits(nowMs, counts) {
      const all = periodsUpTo(Math.floor(nowMs / periodMs), longestSpanMs);
      const passed = passedIn(all, Math.max(0, Math.round(nowMs - passedAt)));
      return { ...visitsIn(all, counts, visitors.successesOf), ...(passed && { passed }) };
    },
    isStrained: (nowMs) => isStrained(periodsUpTo(Math.floor(nowMs / periodMs), shortestSpanMs)),
  };
}

function addTo(tally: Tally | undefined, outcome: Outcome): void {
  if (tally === undefined) return;
  tally.requests += 1;
  tally[outcome] += 1;
  if (outcome === 'passed') tally.error += 1;
}

/** Remembers the networks with a success for longer than the window, because visitors are away from a server during its hold. */
function createVisitors(): { add(network: number, atMs: number): void; readonly successesOf: SuccessesOf } {
  let [newer, older] = [new Map<number, number>(), new Map<number, number>()];
  let newerFrom = Number.NEGATIVE_INFINITY;
  return {
    add(network, atMs) {
      if (newer.size >= visitorsMax.networks || atMs > newerFrom + visitorsMax.ms) [newer, older, newerFrom] = [new Map(), newer, atMs];
      newer.set(network, (newer.get(network) ?? 0) + 1);
    },
    successesOf: (network) => (newer.get(network) ?? 0) + (older.get(network) ?? 0),
  };
}
