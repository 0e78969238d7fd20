/**
 * The latest claims of each agent about its backends. A claim is not a health status: it counts only if the registry
 * assigns the server to this agent. `read-sources.ts` defines its weight among the other sources.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { AgentClaims, ClaimedBackend, HostDescription, PredictivePolicy } from '../../events/agents/heartbeats.ts';
import type { DataOf } from '../../events/event.ts';
import { type ClusterNames, serversOfCluster } from '../kubernetes/cluster-names.ts';
import { endpointText } from '../servers/endpoint.ts';
import { type Registry, type Server, serverOf } from '../servers/registry.ts';

export interface ActiveClaim extends ClaimedBackend {
  /** When the agent first claimed this health without a change since, and the event of that claim. */
  readonly since: number;
  readonly position: number;
}

export interface AgentClaimState {
  readonly missedThreshold: number;
  readonly predictive: PredictivePolicy | undefined;
  /** Undefined: the agent does not describe its host. */
  readonly host: HostDescription | undefined;
  /** Time of the newest recorded restart of a container, by the clock of the agent; undefined: none. */
  readonly restartedAt: number | undefined;
  /** The time of the newest claim. While the agent does not know its containers: see `confirmedAtOf` in `container-servers.ts`. */
  readonly at: number;
  readonly position: number;
  /** `service endpoint` -> claim. */
  readonly backends: ReadonlyMap<string, ActiveClaim>;
}

/** agent -> claims. */
export type Claims = ReadonlyMap<string, AgentClaimState>;

/** The key of a backend among those of an agent. */
export function backendKey({ service, address, port }: Pick<ClaimedBackend, 'service' | 'address' | 'port'>): string {
  return `${service} ${endpointText(address, port)}`;
}

export function evolveClaims(claims: Mutable<Claims>, agent: string, claimed: AgentClaims, at: number, position: number): void {
  const known = claims.get(agent);
  const backends = new Map<string, ActiveClaim>();
  for (const backend of claimed.backends) {
    const before = known?.backends.get(backendKey(backend));
    const isUnchanged = before !== undefined && before.healthy === backend.healthy;
    backends.set(backendKey(backend), {
      since: isUnchanged ? before.since : at,
      position: isUnchanged ? before.position : position,
      ...backend,
    });
  }
  claims.set(agent, {
    missedThreshold: claimed.missedThreshold,
    predictive: claimed.predictive,
    host: claimed.host,
    restartedAt: known?.restartedAt,
    at,
    position,
    backends,
  });
}

export function evolveRestarted(claims: Mutable<Claims>, { agent, at }: DataOf<'container.restarted'>): void {
  const known = claims.get(agent);
  if (known !== undefined) claims.set(agent, { ...known, restartedAt: Math.max(known.restartedAt ?? 0, at) });
}

/** The claim of the agent that is assigned to a server; undefined: no agent is assigned, or it claims nothing. */
export function claimOn(claims: Claims, server: Server): ActiveClaim | undefined {
  return server.agent === undefined ? undefined : claims.get(server.agent)?.backends.get(backendKey(server));
}

/** The servers that are assigned to the agent, among those that it claims. */
export function claimedServers(claims: Claims, registry: Registry, agent: string): readonly Server[] {
  const servers: Server[] = [];
  for (const { service, address, port } of claims.get(agent)?.backends.values() ?? []) {
    const server = serverOf(registry, service, address, port);
    if (server?.agent === agent) servers.push(server);
  }
  return servers;
}

interface Reports {
  readonly claims: Claims;
  readonly clusterNames: ClusterNames;
  readonly registry: Registry;
}

/** With the load balancers of its cluster, which do not depend on its heartbeats. */
export function serversOfAgent(state: Reports, agent: string): readonly Server[] {
  return [...claimedServers(state.claims, state.registry, agent), ...serversOfCluster(state, agent)];
}

/** The services whose answers depend on an agent. */
export function servicesOfAgent(claims: Claims, registry: Registry, agent: string): readonly string[] {
  return [...new Set(claimedServers(claims, registry, agent).map(({ service }) => service))];
}

export function backendCount({ claims, clusterNames }: Omit<Reports, 'registry'>, agent: string): number {
  return (claims.get(agent)?.backends.size ?? 0) + (clusterNames.get(agent)?.size ?? 0);
}
