/**
 * Routes the clients of one address family with the algorithm of the domain. The primary of a failover service precedes all other
 * addresses, and servers that agents added get a limited share of the answers.
 */
import type { Domain } from '../events/settings/domains.ts';
import { type AddedServers, withinShare } from './added-servers.ts';
import { type ActiveConfiguration, neighboursIn } from './configuration.ts';
import type { Server } from './registry.ts';
import { algorithms } from './routing/algorithms.ts';
import { type AnswerSet, type Route, type RoutingCandidate, rotatedAnswerSet } from './routing/answer-variants.ts';

interface RoutedService {
  readonly active: ActiveConfiguration;
  readonly domain: Domain;
  readonly added: AddedServers;
}

/** An address with all its servers. */
interface RoutedCandidate extends RoutingCandidate {
  readonly servers: readonly { readonly server: Server }[];
}

/** `candidates`: of the answering tier, in order. */
export function routeFamily(
  { active, domain, added }: RoutedService,
  candidates: readonly RoutedCandidate[],
  primary: string | null,
): Route {
  const routed = [...candidates.filter(({ address }) => address === primary), ...candidates.filter(({ address }) => address !== primary)];
  const size = domain.answers === 'single' ? 1 : domain.answers === 'all' ? Math.max(1, routed.length) : domain.answers;
  const { default_region: defaultRegion } = active.configuration.overwatch.geolocation;
  const options = { defaultRegion, failoverBetween: domain.failover_between, neighbours: neighboursIn(active) };
  const { answerSet, regionAnswerSets, substitutes } = algorithms[domain.routing_algorithm](routed, size, options);
  const addresses = new Set(
    routed.filter(({ servers }) => servers.every(({ server }) => added.isAdded(server))).map(({ address }) => address),
  );
  const isAdded = (address: string) => addresses.has(address);
  const configured = routed.filter(({ address }) => !isAdded(address));
  const omitsCandidates = regionAnswerSets !== undefined || domain.routing_algorithm === 'latency';
  const others = !omitsCandidates || addresses.size === 0 ? [] : rotatedAnswerSet(configured, size).variants;
  const bounded = (unbounded: AnswerSet) => (addresses.size === 0 ? unbounded : withinShare(unbounded, isAdded, added.maxShare, others));
  return {
    answerSet: bounded(answerSet),
    ...(regionAnswerSets !== undefined && {
      regionAnswerSets: regionAnswerSets.map((each) => ({ region: each.region, answerSet: bounded(each.answerSet) })),
    }),
    ...(substitutes !== undefined && { substitutes }),
  };
}
