/**
 * The reverse proxies: the servers of each wildcard that other domains are behind, or may be. Traefik must not send requests to itself. The
 * same port at another address of the host is probably the same proxy, because clients and other hosts use different addresses.
 */
import { agentHostOf } from '../../../projections/agents/agent-host.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { type Server, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

export interface Proxies {
  /** Equal if and only if the proxies are the same. */
  readonly key: string;
  has(server: Server): boolean;
}

export function proxiesOf(state: Pick<State, 'registry' | 'claims'>, domains: Iterable<string>): Proxies {
  const endpoints = new Set<string>();
  for (const domain of domains) {
    for (const { address, port, agent } of serversOf(state.registry, domain)) {
      const host = agent === undefined ? undefined : agentHostOf(state, agent);
      for (const each of [address, ...(host?.publicAddresses ?? []), host?.privateAddress ?? address])
        endpoints.add(endpointText(each, port));
    }
  }
  return { key: [...endpoints].sort().join(' '), has: ({ address, port }) => endpoints.has(endpointText(address, port)) };
}
