/**
 * Reads what the visitors of a name get, beyond the errors. A *visitor* is a network that has had a success lately. The first row that
 * applies is the finding:
 *
 *     the recent requests                                                                    finding
 *     have a pattern of errors, which visitors share, or while few of them get pages         none: the errors speak for themselves
 *     have a pattern of visitors that only give up since their last success                  hanging
 *     have a pattern of visitors that get only 503 since their last success                  unavailable
 *     have a pattern of errors                                                               crawler
 *
 * While nobody gets pages, the visitors cannot be told from other networks, as after a restart of the agent. All networks then count.
 */
import { networkGroups, type RequestCounts, type ServerRequests, type Successes } from '../../events/health/requests.ts';
import { hasErrorPattern, hasErrors, shortestSpanMs } from '../../projections/decision/request-errors.ts';
import { countsOf, isClean, type Period, type Periods, percentOf, periodMs, sharesOf } from './request-counts.ts';

export type Visits = Pick<ServerRequests, 'finding' | 'unserved' | 'passed'> & { readonly successes: Successes };

/** How often a network has had a success lately. */
export type SuccessesOf = (network: number) => number;

/** So many visitors with pages prove that errors are those of a crawler. Up to `nobody` may be a monitor, or a bot that gets a file. */
const served = { many: 6, nobody: 2 } as const;
const unservedSpansMs = [1, 2, 4, 8].map((times) => times * shortestSpanMs);
/** The pattern of a server that has lost its clients must not appear again in a longer span. */
const unservedEndsMs = 30_000;
/** The shares cover these periods, of which the newest has only begun. A quiet site needs more of them to show enough networks. */
const sample = { periodsMin: 3, periodsMax: 12, networks: 10 } as const;
const visitorPeriods = 12;

/** `periods`: all that the window has. `counts`: those of its errors. */
export function visitsIn(periods: Periods, counts: RequestCounts, successesOf: SuccessesOf): Visits {
  const successes = successesIn(periods);
  const hasPattern = hasErrorPattern(counts);
  if (hasPattern && !isCrawled(periods.slice(0, counts.spanMs / periodMs), successesOf)) return { successes };
  const hanging = unservedIn(periods, 'given-up', successesOf);
  if (hanging !== undefined) return { successes, finding: 'hanging', unserved: hanging };
  const unavailable = unservedIn(periods, 'unavailable', successesOf);
  if (unavailable !== undefined) return { successes, finding: 'unavailable', unserved: unavailable };
  return hasPattern ? { successes, finding: 'crawler' } : { successes };
}

/** Whether several networks have got 503 or have given up in the last seconds. That may be the effect of a move, so it is reported at once. */
export function isStrained(periods: Periods): boolean {
  const recent = periods.slice(0, sample.periodsMin).flatMap((period) => [...(period?.networks ?? [])]);
  return new Set(recent.flatMap(([network, tally]) => (tally.unavailable + tally['given-up'] > 0 ? network : []))).size > served.nobody;
}

function servedIn(periods: Periods): ReadonlySet<number> {
  const networks = new Set<number>();
  for (const period of periods) for (const [network, { success }] of period?.networks ?? []) if (success > 0) networks.add(network);
  return networks;
}

/**
 * Pages from before the errors prove nothing. Neither does a single page of a network: if each visitor makes one request, all real errors
 * are those of networks without a success.
 */
function isCrawled(periods: Periods, successesOf: SuccessesOf): boolean {
  const firstWithErrors = periods.findLastIndex((period) => period !== undefined && period.error > 0);
  const witnesses = [...servedIn(periods.slice(0, firstWithErrors + 1))].filter((network) => successesOf(network) > 1);
  if (witnesses.length < served.many || servedIn(periods.slice(0, firstWithErrors)).size === 0) return false;
  const ofVisitors = periods.map((period) => period && { ...period, networks: visitorsOf(period, successesOf) });
  return !hasErrors(countsOf(ofVisitors));
}

function visitorsOf({ networks }: Period, successesOf: SuccessesOf): Period['networks'] {
  return new Map([...networks].filter(([network]) => successesOf(network) > 0));
}

/** Returns the counts of the shortest span in which these requests are a pattern. */
function unservedIn(periods: Periods, outcome: 'given-up' | 'unavailable', successesOf: SuccessesOf): RequestCounts | undefined {
  const lastSeen = periods.findIndex((period) => period !== undefined && period[outcome] > 0);
  if (lastSeen < 0 || lastSeen * periodMs >= unservedEndsMs) return undefined;
  for (const spanMs of unservedSpansMs) {
    const span = periods.slice(0, spanMs / periodMs);
    const isAnyone = servedIn(span).size <= served.nobody;
    const counts = countsOf(asErrors(span, outcome, (network) => isAnyone || successesOf(network) > 0));
    if (hasErrorPattern(counts)) return counts;
    if (isClean(counts)) break;
  }
  return undefined;
}

/** Returns the periods with only these errors: the requests of a visitor with the outcome, after its last success. */
function asErrors(periods: Periods, outcome: 'given-up' | 'unavailable', isVisitor: (network: number) => boolean): Periods {
  const servedLater = new Set<number>();
  return periods.map((period) => {
    if (period === undefined) return undefined;
    const networks: Period['networks'] = new Map();
    for (const [network, tally] of period.networks) {
      if (tally.success > 0) servedLater.add(network);
      networks.set(network, { ...tally, error: isVisitor(network) && !servedLater.has(network) ? tally[outcome] : 0 });
    }
    return { ...period, error: period[outcome], networks };
  });
}

/** All agents must put a network into the same group, so this function never changes. */
function groupOf(network: number): number {
  const folded = (network % 2 ** 32) ^ Math.floor(network / 2 ** 32);
  const mixed = Math.imul(folded ^ (folded >>> 15), 0x9e37_79b1);
  return (Math.imul(mixed ^ (mixed >>> 15), 0x85eb_ca6b) >>> 16) % networkGroups;
}

function successesIn(periods: Periods): Successes {
  let shares = sharesOf(periods.slice(0, sample.periodsMin), 'success');
  for (let length = 2 * sample.periodsMin; length <= sample.periodsMax && shares.size < sample.networks; length *= 2)
    shares = sharesOf(periods.slice(0, length), 'success');
  const withPages = periods.filter((period) => period !== undefined && period.success > 0).slice(0, visitorPeriods);
  const visitors = new Set(Array.from(servedIn(withPages), groupOf));
  const rejected = byGroup(sharesOf(withPages, 'other')).flatMap(([group, percent]) => (visitors.has(group) ? percent / 100 : []));
  return { shares: byGroup(shares), visitors: [...visitors], usualPercent: 100 - percentOf(rejected) };
}

function byGroup(shares: ReadonlyMap<number, number>): Successes['shares'] {
  const groups = Map.groupBy(shares, ([network]) => groupOf(network));
  return Array.from(groups, ([group, networks]) => [group, percentOf(networks.map(([, share]) => share))]);
}
