/**
 * Finds the recorded groups that have lost their measurements, such as after the revocation of an agent. Each group lists its networks,
 * so this needs no location database.
 */

import { numberOfNetwork } from '../../base/client-networks.ts';
import { partitionPoint } from '../../base/lists.ts';
import { networkBits } from '../../base/network-bits.ts';
import type { Steps } from '../../base/steps.ts';
import { countedLatencies, sourceRegions } from '../../projections/clients/latencies.ts';
import { boundsOf, type LatencyGroup, type LatencyGroups } from '../../projections/clients/latency-groups.ts';
import type { State } from '../../projections/state.ts';

/** The groups of which no network is measured to two regions, one of them the nearest region of the group or else its candidate. */
export function* unmeasuredGroups(state: State): Steps<LatencyGroups> {
  const groups = state.latencyGroups;
  if (groups.length === 0) return [];
  const compared = yield* comparedNetworks(state);
  const unmeasured: LatencyGroup[] = [];
  for (const group of groups) {
    const numbers = compared.get(group.regions[0] ?? group.candidate);
    if (numbers === undefined || !containsAny(yield* boundsOf(group.networks), numbers)) unmeasured.push(group);
    yield;
  }
  return unmeasured;
}

/** For each region, the sorted numbers of the networks that were measured to that region and to another one. */
function* comparedNetworks(state: State): Steps<ReadonlyMap<string | null, Float64Array>> {
  const countedIn = countedLatencies(state, sourceRegions(state), true);
  const byRegion = new Map<string, number[]>();
  // Copies, because reports change the order of the map between two steps.
  const [names, latencies] = [[...state.latencies.keys()], [...state.latencies.values()]];
  for (const [index, name] of names.entries()) {
    if (index % 32 === 0) yield;
    const counted = countedIn(latencies[index]!);
    if (counted.length < 2) continue;
    const { bits, first: value } = networkBits(name);
    const number = numberOfNetwork({ bits, value });
    for (const { region } of counted) byRegion.getOrInsertComputed(region, () => []).push(number);
  }
  const sorted = new Map<string, Float64Array>();
  for (const [region, numbers] of byRegion) yield void sorted.set(region, Float64Array.from(numbers).sort());
  return sorted;
}

function containsAny(bounds: Float64Array, sorted: Float64Array): boolean {
  for (let at = 0; at < bounds.length; at += 2) if (countBelow(sorted, bounds[at]!) < countBelow(sorted, bounds[at + 1]!)) return true;
  return false;
}

function countBelow(sorted: Float64Array, limit: number): number {
  return partitionPoint(sorted.length, (index) => sorted[index]! < limit);
}
