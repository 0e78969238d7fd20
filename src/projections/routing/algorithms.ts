/** The table of routing algorithms. Each routes the ordered candidates of one tier. */
import type { RoutingAlgorithm } from '../../events/settings/domains.ts';
import type { RouteCandidates } from './answer-variants.ts';
import { failover } from './failover.ts';
import { geolocation } from './geolocation.ts';
import { latency } from './latency.ts';
import { learnedLatency } from './learned-latency.ts';
import { roundRobin } from './round-robin.ts';
import { sticky } from './sticky.ts';
import { weighted } from './weighted.ts';

export const algorithms: Readonly<Record<RoutingAlgorithm, RouteCandidates>> = {
  'round-robin': roundRobin,
  weighted,
  failover,
  geolocation,
  sticky,
  latency,
  learned_latency: learnedLatency,
};
