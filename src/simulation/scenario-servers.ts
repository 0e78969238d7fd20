/** The servers of a scenario, and the words by which its steps name them. */
import type { Configuration } from '../events/settings/configuration.ts';
import { endpointText } from '../projections/servers/endpoint.ts';
import { allServers, anyServer, otherServers, type Scenario } from './scenario.ts';
import type { Endpoint, ServiceEndpoint } from './world/servers.ts';

/** The servers that a step names. `any`: the seed's selection. */
export function serversOfStep<E extends Endpoint>(text: string, endpoints: readonly E[], any: Endpoint | undefined): readonly E[] {
  if (text === allServers) return endpoints;
  const isAny = ({ address, port }: Endpoint) => address === any?.address && port === any.port;
  if (text === anyServer) return endpoints.filter(isAny);
  if (text === otherServers) return endpoints.filter((endpoint) => !isAny(endpoint));
  return endpoints.filter(({ address, port }) => text === address || text === endpointText(address, port));
}

/** One backend for each container that a step names by its address or `address:port`. */
export function containersOfStep(text: string, { backends, containers }: Scenario['agents'][number]): readonly Endpoint[] {
  const named = containers ? backends.filter(({ address, port }) => [address, endpointText(address, port)].includes(text)) : [];
  return [...new Map(named.map((backend) => [backend.port, backend])).values()];
}

/** The names that each cluster has at some time. */
export function clustersWithAllNames({ clusters, steps }: Pick<Scenario, 'clusters' | 'steps'>): Scenario['clusters'] {
  return clusters.map((cluster) => {
    const added = steps.flatMap(({ ingress_added: ingress }) => (ingress?.cluster === cluster.name ? ingress.name : []));
    return { ...cluster, names: [...new Set([...cluster.names, ...added])] };
  });
}

/** The servers of all services: those of the configuration, those that agents and clusters add, and the spare ones. */
export function simulatedEndpointsOf(
  { regions }: Configuration,
  { agents, spare_servers: spare, ...scenario }: Pick<Scenario, 'agents' | 'spare_servers' | 'clusters' | 'steps'>,
): readonly ServiceEndpoint[] {
  const ofRegions = regions.flatMap(({ servers }) => servers);
  // The addresses of DNS names are not known here.
  const configured = ofRegions.flatMap(({ service, address, port }) => (address === undefined ? [] : [{ service, address, port }]));
  const balancers = clustersWithAllNames(scenario).flatMap(({ names, load_balancers: addresses }) =>
    names.flatMap((service) => addresses.map((address) => ({ service, address, port: 80 }))),
  );
  const all = [...configured, ...agents.flatMap(({ backends }) => backends), ...balancers, ...spare];
  return [...new Map(all.map((endpoint) => [`${endpoint.service} ${endpointText(endpoint.address, endpoint.port)}`, endpoint])).values()];
}

/** The names that clients request. A wildcard without servers only gives its settings to the names of clusters. */
export function simulatedServicesOf(configuration: Configuration, scenario: Scenario): readonly string[] {
  const served = new Set(simulatedEndpointsOf(configuration, { ...scenario, spare_servers: [] }).map(({ service }) => service));
  const ofClusters = clustersWithAllNames(scenario).flatMap(({ names }) => names);
  const isTemplate = (name: string): boolean => ofClusters.length > 0 && name.startsWith('*') && !served.has(name);
  return [...new Set([...configuration.domains.map(({ name }) => name).filter((name) => !isTemplate(name)), ...ofClusters])];
}

/** The domain for which latencies are entered. All domains with the algorithm share them. */
export const learnedDomainOf = ({ domains }: Configuration): Configuration['domains'][number] | undefined =>
  domains.find(({ routing_algorithm: algorithm }) => algorithm === 'learned_latency');
