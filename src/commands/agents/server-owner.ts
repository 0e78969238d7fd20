/**
 * Decides which agent owns a server. An agent may withdraw its own servers, by a drain, by staleness or by bad health,
 * but never those of others. The relation of an agent to an address is, strongest first: listed in
 * `overwatch.agent_tokens.SERVICE.addresses`, reached at the address, or first to claim it.
 *
 *     address listed for  server added by           current agent of the server             the agent may withdraw it
 *     any                 a cluster                 any                                     no
 *     this agent          any                       none, itself, or gone                   yes
 *     other agents only   any                       any                                     no
 *     no agent            missing                   -                                       yes
 *     no agent            the configuration or API  any                                     if it is reached at the address
 *     no agent            an agent                  none, itself, or gone                   yes
 *     any                 any                       pinned, and this agent is a legacy one  if the current agent left
 *     any                 any                       a legacy one, and this agent is pinned  yes
 *     any                 any                       has a weaker relation                   yes
 *     any                 any                       has an equal relation above 0           if the current agent is stale
 *     any                 any                       any other                               no
 *
 * An agent is gone if it is not trusted, left in order, or was stale for `overwatch.stale.remove_after`.
 */

import { durationMs } from '../../base/values/duration.ts';
import { hostOf } from '../../base/values/host-port.ts';
import { staleSinceOf } from '../../projections/agents/agent-status.ts';
import { isReachable, isReachedAt, listedAgents, termsOfService } from '../../projections/agents/agent-terms.ts';
import { type Pin, trusted } from '../../projections/agents/trust.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { isClusterAgent } from '../../projections/kubernetes/cluster-terms.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';

export function mayWithdraw(
  state: State,
  pin: Pin,
  target: Pick<Server, 'service' | 'address'>,
  server: Pick<Server, 'agent' | 'source' | 'host'> | undefined,
): boolean {
  const relation = relationOf(state, pin, target);
  if (relation < 0) return false;
  if (server === undefined) return true;
  if (isOfCluster(server)) return false;
  if (server.source !== 'agent' && relation === 0) return false;
  if (server.agent === undefined || server.agent === pin.agent) return true;
  const current = trusted(state.trust, server.agent);
  if (current === undefined) return true;
  if (pin.legacy !== current.legacy) return current.legacy || hasLeft(state, current);
  if (isGone(state, current)) return true;
  const currentRelation = relationOf(state, current, target);
  return (
    relation > currentRelation || (relation > 0 && relation === currentRelation && staleSinceOf(state.liveness, current.agent) !== null)
  );
}

/** 2: listed. 1: reached at the address. 0: no known relation. Negative: the address is listed for other agents. */
function relationOf(state: State, pin: Pin, { service, address }: Pick<Server, 'service' | 'address'>): number {
  const terms = termsOfService(state, service);
  const listed = terms === undefined ? undefined : listedAgents(terms, address);
  if (listed !== undefined) return listed.includes(pin.agent) && !pin.legacy ? 2 : -1;
  return isReachedAt(pin, address) ? 1 : 0;
}

/** Whether an agent is gone, so that another one may take over its servers. */
function isGone(state: State, pin: Pin): boolean {
  return hasLeft(state, pin) || isExpired(state, pin);
}

/** The leave message of a pinned agent is authenticated; its silence is not. */
function hasLeft({ liveness }: State, { agent }: Pin): boolean {
  return liveness.get(agent)?.left === true;
}

function isExpired(state: State, { agent, pinnedAt }: Pick<Pin, 'agent' | 'pinnedAt'>): boolean {
  const removeAfter = state.configuration?.configuration.overwatch.stale.remove_after;
  const liveness = state.liveness.get(agent);
  if (removeAfter === undefined || (liveness !== undefined && liveness.staleSince === null)) return false;
  return state.at - (liveness?.heardAt ?? pinnedAt) >= durationMs(removeAfter);
}

/**
 * Whether a host without the pinned certificate may take over an agent's name after it proved the token:
 *
 *     pinned agent                      host at the same address  any other host
 *     sends heartbeats                  no                        no
 *     stale, or left                    yes                       no
 *     stale for `stale.remove_after`    yes                       yes
 *
 * The token of a cluster admits only its agent, whose address says nothing, so it is enough that the pinned one is stale.
 */
export function isReplaceable(state: State, pin: Pin, address: string): boolean {
  if (staleSinceOf(state.liveness, pin.agent) === null) return false;
  return isClusterAgent(pin) || (isReachable(address) && isReachedAt(pin, hostOf(address))) || isExpired(state, pin);
}
