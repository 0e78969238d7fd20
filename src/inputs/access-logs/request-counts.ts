/** Turns the requests of some periods into the counts by which `decision/request-errors.ts` finds a pattern. Each network has one vote. */
import { sumOf } from '../../base/lists.ts';
import type { PassedRequests, RequestCounts } from '../../events/health/requests.ts';
import { hasErrors, shortestSpanMs } from '../../projections/decision/request-errors.ts';
import type { Outcome } from './parse-line.ts';

/** The errors include the passed requests. */
export type Tally = Record<'requests' | Outcome, number>;

/** The requests of five seconds. Its tally also has those of the networks beyond the limit. */
export interface Period extends Tally {
  readonly networks: Map<number, Tally>;
}

/** The newest first. Undefined: a period without requests. */
export type Periods = readonly (Period | undefined)[];

export const periodMs = 5_000;

/** So many networks with the highest shares of errors have no vote. A restart makes all networks fail, so scanners must not prolong it. */
const ignoredNetworks = { inAll: 2, withoutRestart: 4 } as const;
const enough = { networks: 10, networksWithoutAny: 5, requests: 40 } as const;

export const emptyTally = (): Tally => ({ requests: 0, success: 0, error: 0, passed: 0, unavailable: 0, 'given-up': 0, other: 0 });

/** Whether the counts prove that there are no errors, so that a longer span could only show errors that are over. */
export function isClean(counts: RequestCounts): boolean {
  const networks = counts.errors === 0 ? enough.networksWithoutAny : enough.networks;
  return !hasErrors(counts) && counts.networks >= networks && counts.requests >= enough.requests;
}

export function countsOf(periods: Periods): RequestCounts {
  const shares = errorSharesOf(periods);
  const failedPercent = percentOf(shares.slice(ignoredNetworks.inAll));
  return {
    spanMs: periods.length * periodMs,
    requests: periods.reduce((sum, period) => sum + (period?.requests ?? 0), 0),
    errors: periods.reduce((sum, period) => sum + (period?.error ?? 0), 0),
    networks: shares.length,
    failingNetworks: shares.filter((share) => share > 0).length,
    failedPercent,
    lastingPercent: failedPercent === 0 ? 0 : percentOf(errorSharesOf(withoutRestart(periods)).slice(ignoredNetworks.withoutRestart)),
  };
}

/** For each network, the share of its requests with this outcome. */
export function sharesOf(periods: Periods, outcome: Outcome): ReadonlyMap<number, number> {
  const sums = new Map<number, { requests: number; found: number }>();
  for (const period of periods)
    for (const [network, tally] of period?.networks ?? []) {
      const sum = sums.get(network) ?? { requests: 0, found: 0 };
      sum.requests += tally.requests;
      sum.found += tally[outcome];
      sums.set(network, sum);
    }
  return new Map(Array.from(sums, ([network, { requests, found }]) => [network, found / requests]));
}

/** The highest first. */
const errorSharesOf = (periods: Periods): readonly number[] => [...sharesOf(periods, 'error').values()].sort((one, other) => other - one);

export function percentOf(votes: readonly number[]): number {
  return votes.length === 0 ? 0 : Math.floor((100 * votes.reduce((sum, share) => sum + share, 0)) / votes.length);
}

/** Returns what clients got in the shortest span up to the last fault. Undefined: no request was passed on in that span. */
export function passedIn(periods: Periods, agoMs: number): PassedRequests | undefined {
  const faultsIn = (period: Period | undefined) => (period ? period.error + period.unavailable + period['given-up'] : 0);
  const last = periods.findIndex((period) => faultsIn(period) > 0);
  const span = periods.slice(last, last + shortestSpanMs / periodMs);
  const served = sumOf(span.map((period) => period?.passed ?? 0));
  return served === 0 ? undefined : { served, lost: sumOf(span.map(faultsIn)) - served, agoMs };
}

/** Omits the two neighbouring periods in which the most networks had errors. */
function withoutRestart(periods: Periods): Periods {
  const failing = periods.map((period) => [...(period?.networks.values() ?? [])].filter(({ error }) => error > 0).length);
  const pairs = failing.map((networks, index) => networks + (failing[index + 1] ?? 0));
  return periods.toSpliced(pairs.indexOf(Math.max(...pairs)), 2);
}
