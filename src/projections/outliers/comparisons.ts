/** Reads the result of the last comparison of the servers of a name (`compare-servers.ts`). */

import { memoize } from '../../base/memoize.ts';
import type { Comparison, Outlier, StayReason, ViewVerdicts } from '../../events/health/outliers.ts';
import { type ClientView, viewKey } from '../clients/client-views.ts';
import type { Verdict } from '../decision/condition.ts';
import type { State } from '../state.ts';

const verdictsIn = memoize(
  ({ ejected, kept }: ViewVerdicts): ReadonlyMap<string, Verdict> =>
    new Map([...ejected.map((address) => [address, 'ejected'] as const), ...kept.map((address) => [address, 'kept'] as const)]),
);

/** Returns the verdicts by address, for the clients with these allowed regions. Undefined: no address has a verdict. */
export function verdictsFor(comparison: Comparison | undefined, allowed: ClientView['allowed']): ReadonlyMap<string, Verdict> | undefined {
  const view = comparison?.views.find((each) => viewKey(each.allowed) === viewKey(allowed));
  return view && verdictsIn(view);
}

const outliersIn = memoize((outliers: readonly Outlier[]) => new Map(outliers.map((each) => [each.address, each])));

/** Undefined: the address is not held. */
export function outlierOf({ comparisons }: Pick<State, 'comparisons'>, service: string, address: string): Outlier | undefined {
  const comparison = comparisons.get(service);
  return comparison && outliersIn(comparison.outliers).get(address);
}

/** The first view in which the outlier is not ejected, and why. Undefined: no client receives it while a better server is left. */
export function stayOf(comparison: Comparison, address: string): { reason: StayReason; allowed: ClientView['allowed'] } | undefined {
  for (const { allowed, staying } of comparison.views) {
    const reason = staying.find((each) => each.address === address)?.reason;
    if (reason !== undefined) return { reason, allowed };
  }
  return undefined;
}

export function hasCommonCause({ comparisons }: Pick<State, 'comparisons'>, service: string): boolean {
  return (comparisons.get(service)?.common ?? null) !== null;
}

/** Whether the address is kept for any clients. */
export function isKept({ comparisons }: Pick<State, 'comparisons'>, service: string, address: string): boolean {
  return comparisons.get(service)?.views.some((view) => verdictsIn(view).get(address) === 'kept') ?? false;
}

/** `staying`: an outlier that is not ejected for at least some clients. Undefined: the address is neither held nor kept. */
export function shownVerdictOf(state: State, service: string, address: string): Verdict | 'staying' | undefined {
  if (outlierOf(state, service, address) === undefined) return isKept(state, service, address) ? 'kept' : undefined;
  return stayOf(state.comparisons.get(service) as Comparison, address) === undefined ? 'ejected' : 'staying';
}

export function emptyComparison(service: string): Comparison {
  return { service, outliers: [], former: [], views: [], common: null, recoveringUntil: null, dueAt: null };
}
