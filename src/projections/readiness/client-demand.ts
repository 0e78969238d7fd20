/**
 * Gives the clients of all services one measure of demand:
 *
 *     recorded for the service                           demand of its clients
 *     queries, and connections of all that serve them    their queries times the connections per query of the regions that serve them
 *     the same, but of other regions than serve now      their queries times the connections per query of the service
 *     queries alone, or connections of some servers      their queries times the connections per query of all counted services, or 1
 *     connections alone                                  the connections, of clients in the region of their servers
 *     nothing for any service                            the weight of each region, in equal parts for the services that it serves
 */

import { sumOf } from '../../base/lists.ts';
import type { Steps } from '../../base/steps.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import type { Demand, ServiceDemand } from './demand.ts';
import { flowFor } from './flows.ts';
import type { ServiceLosses } from './service-losses.ts';

/** Pairs of a client region and its demand. */
export type ClientDemand = readonly (readonly [string | null, number])[];

export interface WeighedDemand {
  readonly source: 'weights' | 'queries' | 'connections' | 'mixed';
  readonly services: ReadonlyMap<string, ClientDemand>;
  /** Only from weights: among how many services the weight of each region is divided. */
  readonly parts?: ReadonlyMap<string | null, number>;
}

/** With fewer, the standard deviation of a share can exceed 5 points. */
export const queriesMin = 100;

const queriesOf = ({ queries }: ServiceDemand): number => sumOf(queries.map(({ count }) => count));

export function* queriesIn(demand: Demand | undefined): Steps<number> {
  let queries = 0;
  for (const service of demand?.services.values() ?? []) yield void (queries += queriesOf(service));
  return Math.round(queries);
}

export function* weighDemand(
  all: ReadonlyMap<string, ServiceLosses>,
  { regions }: ActiveConfiguration,
  demand: Demand | undefined,
): Steps<WeighedDemand> {
  const services = new Map<string, ClientDemand>();
  const uncounted = new Map<string, ServiceDemand>();
  let [connections, countedQueries, otherQueries] = [0, 0, 0];
  for (const [service, recorded] of demand?.services ?? []) {
    const losses = all.get(service);
    if (losses === undefined) continue;
    const counted = inConnections(losses, recorded);
    if (counted === undefined) {
      uncounted.set(service, recorded);
      otherQueries += queriesOf(recorded);
    } else {
      services.set(service, counted);
      connections += sumOf(counted.map(([, amount]) => amount));
      countedQueries += queriesOf(recorded);
    }
    yield;
  }
  if (countedQueries + otherQueries < queriesMin) {
    const parts = new Map<string, number>();
    const servingOf = ({ losses }: ServiceLosses) => losses.filter(({ isStandby }) => !isStandby);
    for (const own of all.values()) {
      for (const { region } of servingOf(own)) parts.set(region, (parts.get(region) ?? 0) + 1);
      yield;
    }
    for (const [service, own] of all) {
      yield void services.set(
        service,
        servingOf(own).map(({ region, weight }) => [region, (regions.get(region)?.weight ?? weight) / (parts.get(region) ?? 1)]),
      );
    }
    return { source: 'weights', services, parts };
  }
  const perQuery = countedQueries === 0 ? 1 : connections / countedQueries;
  for (const [service, { queries }] of uncounted) {
    yield void services.set(
      service,
      queries.map(({ client, count }) => [client, count * perQuery]),
    );
  }
  if (connections === 0) return { source: 'queries', services };
  return { source: otherQueries === 0 ? 'connections' : 'mixed', services };
}

/** Undefined: agents did not count all connections of the service. */
function inConnections({ flows, losses }: ServiceLosses, recorded: ServiceDemand): ClientDemand | undefined {
  const { queries, connections = new Map<string, number>() } = recorded;
  const total = sumOf([...connections.values()]);
  if (total === 0) return undefined;
  if (queriesOf(recorded) === 0) return [...connections];
  const answered = new Map<string, number>();
  for (const { client, count } of queries)
    for (const [region, share] of flowFor(flows, client).regions) answered.set(region, (answered.get(region) ?? 0) + count * share);
  if (losses.some(({ region, hasAgents }) => answered.has(region) && !(hasAgents && connections.get(region)))) return undefined;
  const isSameRouting = [...connections].every(([region, count]) => count === 0 || answered.has(region));
  const perQuery = (client: string | null) =>
    isSameRouting
      ? sumOf(
          flowFor(flows, client).regions.map(([region, share]) => (share * (connections.get(region) ?? 0)) / (answered.get(region) || 1)),
        )
      : total / queriesOf(recorded);
  return queries.map(({ client, count }) => [client, count * perQuery(client)]);
}
