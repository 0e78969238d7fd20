/**
 * The connections of drained servers, from all overwatches together: an agent need not reach each of them, so the best measurement of a
 * server counts.
 */

import { listConnections } from '../../api/operations/connections.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { fetchExplanation } from '../client/answers.ts';
import type { Answer, NodeClient } from '../client/client.ts';
import { requestEach } from '../client/many-nodes.ts';
import type { NodeError } from '../client/node-error.ts';
import type { DrainedServer } from './drained-servers.ts';

/** The servers of a drain. `services`: undefined: all. */
export type DrainScope =
  | { readonly servers: readonly DrainedServer[] }
  | { readonly region: string; readonly services: readonly string[] | undefined };

type ShownConnections = Answer<typeof listConnections>['servers'][number];

export interface ServerConnections extends ShownConnections {
  /** On the clock of `performance.now()`, at the earliest; undefined: not measured. */
  readonly measuredAt: number | undefined;
  /** Of the measurement when the overwatch responded; infinite without one. */
  readonly ageMs: number;
}

export interface DrainedConnections {
  readonly servers: readonly ServerConnections[];
  /** Servers of other names with the address and port of a drained one. Their connections cannot be told apart. */
  readonly sharing: readonly ServerConnections[];
  readonly errors: readonly NodeError[];
}

/** A later overwatch replaces the measurement of an earlier one only if its own is newer by this much. */
const newerByMs = 3_000;

export async function drainedConnections(overwatches: readonly NodeClient[], scope: DrainScope): Promise<DrainedConnections> {
  const outcomes = await requestEach(overwatches, (client) => connectionsOf(client, scope));
  const best = new Map<string, ServerConnections>();
  for (const server of outcomes.flatMap((outcome) => (outcome.ok ? outcome.value : []))) {
    const other = best.get(serverText(server));
    if (other === undefined || rankOf(server) > rankOf(other) + newerByMs) best.set(serverText(server), server);
  }
  const isDrained = coveredBy(scope);
  const servers = [...best.values()].filter(isDrained);
  const agents = new Map(servers.map(({ address, port, agent }) => [endpointText(address, port), agent]));
  const sharing = [...best.values()].filter((server) => {
    const agent = agents.get(endpointText(server.address, server.port));
    // Containers of different hosts may have the same address.
    return agent !== undefined && (server.agent ?? agent) === agent && !isDrained(server);
  });
  return { servers, sharing, errors: outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])) };
}

/** An overwatch that does not know the agent says least. */
const rankOf = ({ measuredAt, state }: ServerConnections): number => {
  if (measuredAt !== undefined) return measuredAt;
  if (state === 'no_agent') return -3e15;
  return state === 'stale' ? -2e15 : -1e15;
};

export function serverText({ service, address, port }: Pick<ServerConnections, 'service' | 'address' | 'port'>): string {
  return `${endpointText(address, port)} of ${service}`;
}

async function connectionsOf(client: NodeClient, scope: DrainScope): Promise<readonly ServerConnections[]> {
  const queries =
    'region' in scope
      ? [{ region: scope.region }]
      : Array.from(new Set(scope.servers.map(({ address }) => address)), (address) => ({ address }));
  const all: ServerConnections[] = [];
  for (const query of queries) {
    const askedAt = performance.now();
    const { at, servers } = await client.call(listConnections, { query });
    for (const server of servers) {
      const ageMs = server.state === 'measured' && server.measured_at !== null ? Date.parse(at) - Date.parse(server.measured_at) : Infinity;
      all.push({ ...server, ageMs, measuredAt: ageMs === Infinity ? undefined : askedAt - ageMs });
    }
  }
  return all;
}

function coveredBy(scope: DrainScope): (server: ServerConnections) => boolean {
  if ('region' in scope) return ({ service }) => scope.services?.includes(service) ?? true;
  const keys = new Set(scope.servers.map(({ service, address, port }) => `${service} ${address} ${port ?? ''}`));
  return ({ service, address, port }) => keys.has(`${service} ${address} `) || keys.has(`${service} ${address} ${port}`);
}

/** The first of these servers that the overwatch answers with; if there is none, how long resolvers may still cache them. */
export async function firstAnswered(
  client: NodeClient,
  servers: readonly ServerConnections[],
): Promise<{ readonly server?: ServerConnections; readonly ttlSeconds: number }> {
  let ttlSeconds = 0;
  for (const server of servers) {
    const { candidates, ttl, cached_seconds: cached = ttl } = await fetchExplanation(client, server.service);
    if (candidates.some(({ address, answers }) => answers && address === server.address)) return { server, ttlSeconds };
    ttlSeconds = Math.max(ttlSeconds, cached);
  }
  return { ttlSeconds };
}
