/**
 * Routes the clients of a service. Regions are selected first and once, so that A and AAAA lead to the same site:
 *
 *     stage                              file
 *     the regions that a client may use  `projections/clients/client-views.ts`; the service here has only servers of these regions
 *     the regions that are available     `available-regions.ts`
 *     the shares of the regions          `plan.ts`
 *     the servers, for each family       `select-servers.ts`, `cname-answers.ts`
 *
 * This file reads the plan for each client region. A client region gets no answer set of its own if that set would equal the answer set of
 * a neighbour, or the default answer set.
 */
import { isSameAnswerSet, type Route, type Substitute } from './answer-variants.ts';
import { type AvailableRegions, availableRegions } from './available-regions.ts';
import { answerSetWithCnames } from './cname-answers.ts';
import { canReplace } from './region-health.ts';
import type { Family, Pool, RoutedService, ViewPlan } from './routed-service.ts';
import { isByLocation, leftRegions, overflows } from './select-regions.ts';

export function routeService({ service, decision }: ViewPlan): (family: Family) => Route {
  const byDefault = decision(undefined);
  if (!isByLocation(service)) return (family) => ({ answerSet: answerSetWithCnames(service, byDefault, family) });
  const own = new Map(ownRegions(service, availableRegions(service)).map((region) => [region, decision(region)]));
  const substitutes: Substitute[] = [];
  for (const region of new Set([...service.neighbours.keys(), ...service.domain.regions])) {
    if (own.has(region)) continue;
    const pools = decision(region);
    const by = service.neighbours.get(region)?.find((other) => isSamePools(own.get(other), pools));
    if (by !== undefined) substitutes.push({ region, by });
    else if (!isSamePools(byDefault, pools)) own.set(region, pools);
  }
  // A client's nearest region by latency needs an answer set even if it equals the default one, or the next region would precede it.
  const keepsAll = service.domain.routing_algorithm === 'learned_latency';
  return (family) => {
    const answerSet = answerSetWithCnames(service, byDefault, family);
    const regionAnswerSets = Array.from(own, ([region, pools]) => ({
      region,
      answerSet: isSamePools(byDefault, pools) ? answerSet : answerSetWithCnames(service, pools, family),
    })).filter((each) => keepsAll || !isSameAnswerSet(each.answerSet, answerSet));
    const needed = substitutes.filter(({ by }) => regionAnswerSets.some(({ region }) => region === by));
    return { answerSet, ...(regionAnswerSets.length > 0 && { regionAnswerSets }), ...(needed.length > 0 && { substitutes: needed }) };
  };
}

/** Clients of `learned_latency` skip other regions and take their next nearest, which must not have less capacity than a weak one. */
function ownRegions(service: RoutedService, available: AvailableRegions): readonly string[] {
  if (overflows(service, available)) return service.domain.regions.filter((region) => service.health.has(region));
  const left = leftRegions(service, available);
  const used = [...available.keys()].filter((region) => !left.has(region));
  if (service.domain.routing_algorithm !== 'learned_latency') return used;
  return [...used, ...[...left].filter((region) => !used.every((other) => canReplace(service, region, [other])))];
}

function isSamePools(one: readonly Pool[] | undefined, other: readonly Pool[]): boolean {
  return (
    one?.length === other.length &&
    one.every(({ candidates, share }, at) => candidates === other[at]?.candidates && share === other[at].share)
  );
}
