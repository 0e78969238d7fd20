/**
 * Rules for servers that an agent found in containers. After a boot, the engine may give the address and port of one container to another,
 * which passes the same health check. Only the agent knows whose address it is, so only its heartbeat confirms it:
 *
 *     since the last heartbeat  and                                                             address
 *     this node started         any                                                             unconfirmed
 *     no check failed           any, also if the agent is stale                                 confirmed
 *     a check failed            it counted towards the failure threshold                        unconfirmed
 *     a check failed            a later one succeeded, or the agent is stale                    unconfirmed
 *     a check failed            it was unhealthy before, or vantage points find it healthy      confirmed: its agent knows as much
 *
 * The last row keeps an answer from changing with every heartbeat. An unconfirmed address is in no tier, unless an override says `up`.
 */

import { memoize } from '../../base/memoize.ts';
import { containerCountOf } from '../../events/agents/heartbeats.ts';
import { healthOf } from '../health/health.ts';
import type { Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { type AgentClaimState, backendKey, claimedServers, claimOn } from './claims.ts';

/** Claims are replaced, never changed. */
const containerKeys = memoize(({ host, backends }: AgentClaimState): ReadonlySet<string> => {
  const count = host === undefined ? 0 : containerCountOf(host);
  return new Set(count === 0 ? [] : [...backends.keys()].slice(-count));
});

/** The keys of the backends in containers; undefined: the agent claims none. */
function containersOf({ claims }: Pick<State, 'claims'>, agent: string | undefined): ReadonlySet<string> | undefined {
  const claimed = agent === undefined ? undefined : claims.get(agent);
  if (claimed?.host === undefined) return undefined;
  const found = containerKeys(claimed);
  return found.size === 0 ? undefined : found;
}

/** A server of the configuration or the API has a fixed address, also if a container has it. */
export function isContainer(state: Pick<State, 'claims'>, server: Server): boolean {
  return server.source === 'agent' && containersOf(state, server.agent)?.has(backendKey(server)) === true;
}

export function containerServersOf(state: State, agent: string): readonly Server[] {
  if (containersOf(state, agent) === undefined) return [];
  return claimedServers(state.claims, state.registry, agent).filter((server) => isContainer(state, server));
}

/** Implements the table above. */
export function isUnconfirmed(state: State, server: Server): boolean {
  const liveness = isContainer(state, server) ? state.liveness.get(server.agent as string) : undefined;
  if (liveness === undefined) return false;
  if (liveness.graced) return true;
  const health = healthOf(state.health, server.service, server.address, server.port);
  if (health?.lastFailedAt == null || health.lastFailedAt < liveness.heardAt) return false;
  const counted = (health.status === 'unhealthy' ? health.decidedBy : health.against).at(-1) ?? 0;
  return counted > liveness.position || health.last.ok || liveness.staleSince !== null;
}

/** Whether the container is unconfirmed only because this node has just started. */
export function awaitsFirstHeartbeat(state: State, server: Server): boolean {
  const liveness = isContainer(state, server) ? state.liveness.get(server.agent as string) : undefined;
  return liveness?.graced === true && liveness.staleSince === null;
}

/** Whether its agent reports that the container is starting or unhealthy. */
export function isUnreadyContainer(state: State, server: Server): boolean {
  const claim = isContainer(state, server) ? claimOn(state.claims, server) : undefined;
  return claim !== undefined && !claim.healthy && claim.draining !== null;
}
