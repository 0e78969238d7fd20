/**
 * Finds the regions that can receive clients, once for both address families. IPv4 leads, because many clients have nothing else, while
 * clients with IPv6 use IPv4 after a NODATA:
 *
 *     IPv4 of the region   its IPv6     available
 *     answers              any          yes
 *     has no servers       answers      yes
 *     is out               answers      only if no region is available by the rows above
 *     does not answer      neither      no
 *
 * Of these, only the regions with the best tier count (I5).
 */

import { groupBy } from '../../base/maps.ts';
import type { RoutedService, RoutingCandidate } from './routed-service.ts';

/** Region -> its answering candidates, IPv4 first. In the order of the domain. */
export type AvailableRegions = ReadonlyMap<string, readonly RoutingCandidate[]>;

export function availableRegions({ candidates, domain }: Pick<RoutedService, 'candidates' | 'domain'>): AvailableRegions {
  const answering = byRegion(candidates.filter(({ answers }) => answers));
  const withIpv4 = regionsWithIpv4(candidates);
  const listed = domain.regions
    .filter((region) => answering.has(region))
    .map((region) => {
      const own = answering.get(region) ?? [];
      const rank = own.reduce((best, { tierRank }) => Math.min(best, tierRank), Number.POSITIVE_INFINITY);
      return { region, own, rank, isWhole: own[0]?.family === 'A' || !withIpv4.has(region) };
    });
  const usable = listed.some(({ isWhole }) => isWhole) ? listed.filter(({ isWhole }) => isWhole) : listed;
  const best = Math.min(...usable.map(({ rank }) => rank));
  return new Map(usable.filter(({ rank }) => rank === best).map(({ region, own }) => [region, own]));
}

/** Whether a region is available by the first two rows above, and healthy. */
export function hasHealthy({ candidates }: Pick<RoutedService, 'candidates'>): boolean {
  const withIpv4 = regionsWithIpv4(candidates);
  const leads = ({ family, regions }: RoutingCandidate) => family === 'A' || regions.some((region) => !withIpv4.has(region));
  return candidates.some((candidate) => candidate.answers && candidate.tierRank === 0 && leads(candidate));
}

export function byRegion<C extends Pick<RoutingCandidate, 'regions'>>(candidates: readonly C[]): ReadonlyMap<string, readonly C[]> {
  return groupBy(candidates, ({ regions }) => regions);
}

export function regionsWithIpv4(candidates: readonly Pick<RoutingCandidate, 'family' | 'fullWeight' | 'regions'>[]): ReadonlySet<string> {
  const found = new Set<string>();
  for (const { family, fullWeight, regions } of candidates) {
    if (family === 'A' && fullWeight !== undefined) for (const region of regions) found.add(region);
  }
  return found;
}

/** Those of the leading family among the candidates of one region. */
export function leadersOf(ofRegion: readonly RoutingCandidate[]): readonly RoutingCandidate[] {
  return ofRegion.filter(({ family }) => family === ofRegion[0]?.family);
}

/** The candidates of several regions as one pool. */
export function candidatesIn({ candidates }: Pick<RoutedService, 'candidates'>, regions: readonly string[]): readonly RoutingCandidate[] {
  return candidates.filter((candidate) => candidate.answers && candidate.regions.some((region) => regions.includes(region)));
}

export function totalWeight(all: readonly { readonly weight: number }[]): number {
  return all.reduce((sum, { weight }) => sum + weight, 0);
}
