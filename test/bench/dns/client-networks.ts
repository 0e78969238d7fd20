/**
 * The client networks from which the load generator queries (queries.h), and the reports of agents that measured a latency to each of
 * them. There are as many as an overwatch keeps.
 */

import { mixBits } from '../../../src/base/mix-bits.ts';
import { reportedNetworksMax } from '../../../src/events/clients/latency.ts';
import type { NewEvent } from '../../../src/events/event.ts';
import { latencyLimits } from '../../../src/projections/clients/latencies.ts';
import { pinned } from '../../support/given.ts';

/** Regions of the benchmarks: the continents of a country database. */
export const continents = ['AF', 'AN', 'AS', 'EU', 'NA', 'OC', 'SA'] as const;

/** The first three bytes of a /24. The same function is in queries.h. */
export function clientNetworkAt(index: number): readonly [number, number, number] {
  const hash = mixBits((index % latencyLimits.networksMax) + 1) >>> 0;
  return [1 + ((hash >>> 24) % 223), (hash >>> 16) & 255, (hash >>> 8) & 255];
}

/**
 * One agent in each region, with the token of this service. Each is the nearest one to a part of the networks. The agent of the next region
 * reports them as well, because a network counts only if two regions measured it.
 */
export function latencyReports(service: string): readonly NewEvent[] {
  const agents = continents.map((region) => pinned(`agent-${region}`, { region, services: [service] }));
  const networks = Array.from({ length: latencyLimits.networksMax }, (_, index) => `${clientNetworkAt(index).join('.')}.0/24`);
  const reports: NewEvent[] = [];
  for (let from = 0; from < networks.length; from += reportedNetworksMax) {
    for (const [next, rttUs] of [10_000, 50_000].entries()) {
      const agent = `agent-${continents[(from / reportedNetworksMax + next) % continents.length]}`;
      const some = networks.slice(from, from + reportedNetworksMax).map((network) => ({ network, rttUs, samples: 10 }));
      reports.push({ type: 'latency.reported', data: { agent, networks: some } });
    }
  }
  return [...agents, ...reports];
}
