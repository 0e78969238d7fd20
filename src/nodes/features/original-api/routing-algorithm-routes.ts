/** The routing algorithms, in the format of the original, and how many domains use each. */
import type { Api } from '../../../api/http/server.ts';
import { listRoutingAlgorithms } from '../../../api/operations/original-api/routing-algorithms.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { RoutingAlgorithm } from '../../../events/settings/domains.ts';

const descriptions: Readonly<Record<RoutingAlgorithm, string>> = {
  'round-robin': 'All healthy servers in turn',
  weighted: 'Healthy servers in proportion to their weights',
  failover: 'The first healthy server, in the order of the configuration',
  geolocation: "Servers of the client's region",
  sticky: 'The same server for clients of one network',
  latency: 'Servers that respond fastest to health checks',
  learned_latency: 'Servers of the region that is nearest to the client by measured round-trip time',
};

export function routingAlgorithmRoutes(api: Api, { engine: { state }, generatedAt }: RouteContext): void {
  serve(api, listRoutingAlgorithms, () => {
    const used = Array.from(state.configuration?.domains.values() ?? [], ({ routing_algorithm: algorithm }) => algorithm);
    const algorithms = Object.entries(descriptions).map(([id, description]) => ({
      id,
      description,
      default: id === 'round-robin',
      domain_count: used.filter((algorithm) => algorithm === id).length,
    }));
    return { algorithms, total: algorithms.length, generated_at: generatedAt() };
  });
}
