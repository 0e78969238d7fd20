/**
 * Orders or weighs the available regions: the routing algorithm decides here, once for both address families.
 *
 *     algorithm                       regions of a client
 *     round-robin, weighted, sticky   all
 *     latency                         those with one of the fastest IPv4 servers; without IPv4, IPv6 servers
 *     failover                        that of the primary, else the first of the domain
 *     geolocation, learned_latency    its own, else the first of its neighbours (`nearest.ts`), else the default region, else all
 *
 * Several regions count as one, unless any of them has a `weight`: then each gets its share, whatever the number of its servers.
 *
 * `min_healthy_share` never moves clients to less healthy capacity than they had:
 *
 *     the first region in order   later ones                                      clients get
 *     reaches the share           any                                             the first
 *     is weak                     one reaches it and has as much healthy capacity  the first of those
 *     is weak                     none does                                       the first
 */
import type { RoutingAlgorithm } from '../../events/settings/domains.ts';
import { type AvailableRegions, availableRegions, candidatesIn, leadersOf, totalWeight } from './available-regions.ts';
import { activeRegionOf, loadedRegionsOf } from './client-loads.ts';
import { canReplace, isWeak } from './region-health.ts';
import type { Decision, Pool, RoutedService, RoutedView, RoutingCandidate, ViewPlan } from './routed-service.ts';

const noReceivers: ViewPlan['receivers'] = new Map();

/** The first stage of the plan. */
export function planOfAlgorithm(view: RoutedView): ViewPlan {
  const { service, clients, shift } = view;
  const available = availableRegions(service);
  if (available.size === 0) return { service, clients, shift, decision: () => [], receivers: noReceivers };
  if (overflows(service, available)) return { service, clients, shift, ...beforeOverflow(service, available) };
  return { service, clients, shift, decision: algorithms[service.domain.routing_algorithm](service, available), receivers: noReceivers };
}

const forAll = (pools: readonly Pool[]) => () => pools;

/** As one, the regions also use a family whose other one is out in its region. */
const allRegions = (service: RoutedService, available: AvailableRegions) =>
  forAll(pooled(service, available, [...available.keys()], () => service.candidates.filter(({ answers }) => answers)));

/** The first table above. */
const algorithms: Readonly<Record<RoutingAlgorithm, (service: RoutedService, available: AvailableRegions) => Decision>> = {
  'round-robin': allRegions,
  weighted: allRegions,
  sticky: (service, available) => forAll(pooled(service, available, [...available.keys()])),
  latency: (service, available) => forAll(pooled(service, available, fastestRegions(available))),
  failover: (service, available) => forAll(pooled(service, available, [failoverRegion(service, available)])),
  geolocation: byLocation,
  learned_latency: byLocation,
};

/** `asOne`: the candidates if the regions count as one. */
function pooled(
  service: RoutedService,
  available: AvailableRegions,
  regions: readonly string[],
  asOne = () => (regions.length === 1 && available.get(regions[0] as string)) || candidatesIn(service, regions),
): readonly Pool[] {
  if (regions.some((region) => service.regions.get(region)?.weight !== undefined)) {
    const weighed = regions.map((region) => {
      const candidates = available.get(region) ?? [];
      const stated = service.regions.get(region)?.weight;
      return {
        candidates,
        weight: stated ?? totalWeight(leadersOf(candidates)),
        absent: stated === undefined ? [] : absentIn(service, region),
      };
    });
    const total = totalWeight(weighed);
    if (total > 0) return weighed.flatMap(({ weight, ...pool }) => (weight > 0 ? [{ ...pool, share: weight / total }] : []));
  }
  // A region that is alone keeps its share too.
  const absent = regions.length === 1 ? absentIn(service, regions[0] as string) : [];
  return [{ candidates: asOne(), share: 1, ...(absent.length > 0 && { absent }) }];
}

function absentIn({ domain, candidates }: RoutedService, region: string): readonly RoutingCandidate[] {
  return domain.routing_algorithm === 'sticky' ? candidates.filter(({ answers, regions }) => !answers && regions[0] === region) : [];
}

/** Latencies are compared within a family, so one family must decide. */
function fastestRegions(available: AvailableRegions): readonly string[] {
  const family = [...available.values()].some(([first]) => first?.family === 'A') ? 'A' : 'AAAA';
  const having = (isWanted: (candidate: RoutingCandidate) => boolean) =>
    [...available].flatMap(([region, own]) => (own.some((each) => each.family === family && isWanted(each)) ? [region] : []));
  const fastest = having(({ isSlower }) => !isSlower);
  return fastest.length > 0 ? fastest : having(() => true);
}

function failoverRegion(service: RoutedService, available: AvailableRegions): string {
  const left = leftRegions(service, available);
  const usable = [...available].filter(([region]) => !left.has(region));
  const { A = null, AAAA = null } = service.primary ?? {};
  const having = (primary: string | null, among: typeof leadersOf) =>
    primary === null ? undefined : usable.find(([, own]) => among(own).some(({ address }) => address === primary));
  const [region] = having(A, leadersOf) ?? having(AAAA, A === null ? (own) => own : leadersOf) ?? usable[0] ?? [];
  return region as string;
}

/** The regions that a client of `geolocation` tries, available or not. */
export function orderOf({ neighbours, defaultRegion }: RoutedService, client: string | undefined): readonly string[] {
  return [
    ...(client === undefined ? [] : [client, ...(neighbours.get(client) ?? [])]),
    ...(defaultRegion === undefined ? [] : [defaultRegion]),
  ];
}

/** Implements the table of `min_healthy_share`. `pool`: what follows the order. Undefined: no region in the order is available. */
function firstRegions(service: RoutedService, order: readonly string[], pool: readonly string[]): readonly string[] | undefined {
  const [first] = order;
  if (first === undefined) return undefined;
  if (!isWeak(service, first)) return [first];
  return [...order.map((region) => [region]), pool].find((regions) => canReplace(service, first, regions)) ?? [first];
}

function regionsByLocation(service: RoutedService, available: AvailableRegions, client: string | undefined): readonly string[] | undefined {
  const order = orderOf(service, client).filter((region) => available.has(region));
  const strong = service.health.size === 0 ? [] : [...available.keys()].filter((region) => !isWeak(service, region));
  return firstRegions(service, order, strong);
}

function byLocation(service: RoutedService, available: AvailableRegions): Decision {
  const left = leftRegions(service, available);
  const others = [...available.keys()].filter((region) => !left.has(region));
  let ofOthers: readonly Pool[] | undefined;
  return (client) => {
    const regions = regionsByLocation(service, available, client);
    return regions === undefined ? (ofOthers ??= pooled(service, available, others)) : pooled(service, available, regions);
  };
}

const noRegions: ReadonlySet<string> = new Set();

/** The available regions that clients leave or pass over because of `min_healthy_share`. */
export function leftRegions(service: RoutedService, available: AvailableRegions): ReadonlySet<string> {
  if (service.health.size === 0 || overflows(service, available)) return noRegions;
  const regions = [...available.keys()];
  if (isByLocation(service)) return new Set(regions.filter((region) => !regionsByLocation(service, available, region)?.includes(region)));
  if (service.domain.routing_algorithm !== 'failover') return noRegions;
  const selected = firstRegions(service, regions, []) ?? [];
  const before = regions.slice(0, regions.indexOf(selected[0] as string));
  return new Set([...before, ...regions.filter((region) => isWeak(service, region) && canReplace(service, region, selected))]);
}

export function isByLocation({ domain }: Pick<RoutedService, 'domain'>): boolean {
  return domain.routing_algorithm === 'geolocation' || domain.routing_algorithm === 'learned_latency';
}

/** Whether the algorithm distributes clients in a way that `overflow` can change. */
export function canOverflow({ routing_algorithm: algorithm, failover_between: between }: RoutedService['domain']): boolean {
  return algorithm === 'failover' ? between === 'regions' : algorithm !== 'latency';
}

/** Without any healthy capacity the tiers decide alone. */
export function overflows({ domain, health }: RoutedService, available: AvailableRegions): boolean {
  if (domain.overflow !== 'proportional' || !canOverflow(domain)) return false;
  const hasLoad = [...health.values()].some(({ weight }) => weight > 0);
  return hasLoad && [...available.keys()].some((region) => (health.get(region)?.capacity ?? 0) > 0);
}

/** Clients begin in a region whether it is available or not, and `overflow.ts` distributes their load. */
function beforeOverflow(service: RoutedService, available: AvailableRegions): Pick<ViewPlan, 'decision' | 'receivers'> {
  const poolOf = (region: string): Pool => ({
    candidates: available.get(region) ?? [],
    absent: absentIn(service, region),
    region,
    ...(service.domain.routing_algorithm === 'sticky' && { home: region }),
    share: 1,
  });
  const receivers = new Map(Array.from(available.keys(), (region) => [region, poolOf(region)]));
  if (service.domain.routing_algorithm === 'failover') return { receivers, decision: forAll([poolOf(activeRegionOf(service) as string)]) };
  const loaded = loadedRegionsOf(service).map((region) => ({ region, weight: service.health.get(region)?.weight ?? 0 }));
  const ofAll = loaded.map(({ region, weight }) => ({ ...poolOf(region), share: weight / totalWeight(loaded) }));
  if (!isByLocation(service)) return { receivers, decision: forAll(ofAll) };
  const own = new Map(loaded.map(({ region }) => [region, [poolOf(region)]]));
  return { receivers, decision: (client) => own.get(orderOf(service, client).find((region) => own.has(region)) ?? '') ?? ofAll };
}
