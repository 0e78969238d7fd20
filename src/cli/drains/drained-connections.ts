/**
 * The connections of drained servers, from all overwatches together: an agent need not reach each of them, so the best measurement of a
 * server counts.
 */

import { listConnections } from '../../api/operations/connections.ts';
import type { Time } from '../../platform/host/time.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { WaitScope } from '../../projections/waits/drain-status.ts';
import { fetchExplanation } from '../client/answers.ts';
import type { Answer, NodeClient } from '../client/client.ts';
import { requestEach } from '../client/many-nodes.ts';
import type { NodeError } from '../client/node-error.ts';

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

export async function drainedConnections(time: Time, overwatches: readonly NodeClient[], scope: WaitScope): Promise<DrainedConnections> {
  const outcomes = await requestEach(overwatches, (client) => connectionsOf(time, client, scope));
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

async function connectionsOf(time: Time, client: NodeClient, scope: WaitScope): Promise<readonly ServerConnections[]> {
  const all: ServerConnections[] = [];
  for (const query of filtersOf(scope)) {
    const askedAt = time.monotonic();
    const { at, servers } = await client.call(listConnections, { query });
    for (const server of servers) {
      const ageMs = server.state === 'measured' && server.measured_at !== null ? Date.parse(at) - Date.parse(server.measured_at) : Infinity;
      all.push({ ...server, ageMs, measuredAt: ageMs === Infinity ? undefined : askedAt - ageMs });
    }
  }
  return all;
}

/** Addresses also find the servers without an agent that share a port. */
function filtersOf(scope: WaitScope): readonly Partial<Record<'address' | 'agent' | 'region', string>>[] {
  if ('address' in scope) return [{ address: scope.address }];
  if ('region' in scope) return [{ region: scope.region }];
  return 'agent' in scope && scope.addresses === undefined
    ? [{ agent: scope.agent }]
    : Array.from(new Set(scope.addresses), (address) => ({ address }));
}

function coveredBy(scope: WaitScope): (server: ServerConnections) => boolean {
  const services = scope.services && new Set(scope.services);
  const only: { readonly port?: number | null | undefined; readonly agent?: string } = 'region' in scope || 'host' in scope ? {} : scope;
  return ({ service, port, agent }) => (services?.has(service) ?? true) && (only.port ?? port) === port && (only.agent ?? agent) === agent;
}

/** The first of these servers that the overwatch answers with; if there is none, how long resolvers may still cache them. */
export async function firstAnswered(
  time: Time,
  client: NodeClient,
  servers: readonly ServerConnections[],
): Promise<{ readonly server?: ServerConnections; readonly ttlSeconds: number }> {
  let ttlSeconds = 0;
  for (const server of servers) {
    const { candidates, cached_seconds: cached } = await fetchExplanation(time, client, server.service);
    if (candidates.some(({ address, answers }) => answers && address === server.address)) return { server, ttlSeconds };
    ttlSeconds = Math.max(ttlSeconds, cached);
  }
  return { ttlSeconds };
}
