/**
 * Without a health path, a 404 passes the check of a cluster, because many applications have nothing at `/`. But an ingress controller
 * also responds with 404 to a host that it does not know, as in a cluster that was rebuilt on the same address. So a 404 needs the
 * confirmation of the agent if the last passed check had another status. The first row that applies decides:
 *
 *     the 404                                                                          counts as
 *     is of a new address, while an address of its cluster passes with another status  a failure
 *     follows a passed 404, or no passed check                                         a success
 *     is of a name that is kept for a displaced cluster                                a failure
 *     is confirmed: since it began, the agent sent a heartbeat, and reads all names    a success
 *     comes from a healthy server, and the agent is not stale and may still confirm    a success, until the next check
 *     any other                                                                        a failure
 *
 * The application may only have changed while its agent was silent, so `decision/ranks.ts` returns such a server if no other one works.
 */

import type { DataOf, EventOf } from '../../events/event.ts';
import { clusterNameOf } from '../kubernetes/cluster-names.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { traitsOf } from '../servers/traits.ts';
import type { State } from '../state.ts';
import { type BackendHealth, healthOf, type MutableBackendHealth, type NotFoundWatch } from './health.ts';

type Result = EventOf<'validation.recorded'>;

const notFound = 404;

/** A heartbeat that arrives sooner after the first 404 may have been sent before it. */
const deliveryMs = 2_000;

export interface CountedResult {
  /** The result, or the failure that it counts as. */
  readonly result: Result;
  /** Undefined: a 404 needs no confirmation. */
  readonly watch: NotFoundWatch | undefined;
  /** Whether the result ends the watch, once the server is healthy. */
  readonly settles: boolean;
}

function isWatched(server: Server): boolean {
  return traitsOf(server).mayLackApplication && server.agent !== undefined;
}

/** Implements the table above, before the result is applied. Undefined: the server is not of a cluster, or has nothing to compare with. */
export function countedResultOf(state: State, server: Server, result: Result): CountedResult | undefined {
  if (!isWatched(server)) return undefined;
  const health = healthOf(state.health, server.service, server.address, server.port);
  const { ok, status } = result.data;
  const other = ok && status === notFound && (health?.lastOkAt ?? null) === null ? servingSiblingOf(state, server) : undefined;
  if (other !== undefined) {
    const error = `status 404, while ${other.address} of the same cluster has ${other.status}: the controller may not know the host`;
    return failure(result, { earlierStatus: other.status, since: health?.notFound?.since ?? result.at }, error);
  }
  const earlierStatus = health && earlierStatusOf(health);
  if (health === undefined || earlierStatus === undefined) return undefined;
  if (!ok) return { result, watch: { earlierStatus, since: null }, settles: false };
  if (status !== notFound) return { result, watch: health.notFound, settles: true };
  const watch = { earlierStatus, since: health.notFound?.since ?? result.at };
  const agent = server.agent as string;
  // The agent of a successor knows nothing about the load balancers of a displaced cluster.
  const isKept = clusterNameOf(state, server)?.keptFor !== undefined;
  if (!isKept && isConfirmed(state, agent, watch.since)) return { result, watch, settles: true };
  if (!isKept && health.status === 'healthy' && mayConfirm(state, agent, watch.since)) return { result, watch, settles: false };
  const error = `status 404 instead of ${earlierStatus}, and the agent has not confirmed the name since: the cluster may be empty`;
  return failure(result, watch, error);
}

function failure(result: Result, watch: NotFoundWatch, error: string): CountedResult {
  return { result: { ...result, data: { ...result.data, ok: false, error } }, watch, settles: false };
}

/**
 * Returns an address of the same cluster that has passed with another status than 404. That address counts until it is unhealthy, or one
 * lost check would admit a 404. Other clusters do not count, because they may run another version of the application.
 */
function servingSiblingOf({ registry, health }: State, { service, agent }: Server): { address: string; status: number } | undefined {
  for (const server of serversOf(registry, service)) {
    const known = server.agent === agent ? healthOf(health, service, server.address, server.port) : undefined;
    const status = known !== undefined && known.lastOkAt !== null && known.status !== 'unhealthy' ? earlierStatusOf(known) : undefined;
    if (status !== undefined) return { address: server.address, status };
  }
  return undefined;
}

function earlierStatusOf({ notFound: watch, last: { ok, status } }: BackendHealth): number | undefined {
  return watch?.earlierStatus ?? (ok && status !== null && status !== notFound ? status : undefined);
}

function isConfirmed({ liveness, clusterStatuses }: State, agent: string, since: number): boolean {
  const status = clusterStatuses.get(agent);
  return status?.isListed === true && status.problems.length === 0 && (liveness.get(agent)?.heardAt ?? 0) >= since + deliveryMs;
}

function mayConfirm({ liveness, at }: State, agent: string, since: number): boolean {
  const known = liveness.get(agent);
  return known?.staleSince === null && at < since + deliveryMs + known.limitMs;
}

/** Call it after the result was applied. A recovering server keeps its watch, or it would leave the fallback before it is healthy. */
export function updateWatch(health: MutableBackendHealth, { watch, settles }: CountedResult): void {
  if (watch !== undefined && !(settles && health.status === 'healthy')) health.notFound = watch;
  else if (health.notFound !== undefined) delete health.notFound;
}

/** Whether the server is unhealthy, although its checks have passed since a 404 that is not confirmed. */
export function failsOnlyByNotFound(health: BackendHealth | undefined): boolean {
  return health?.status === 'unhealthy' && (health.notFound?.since ?? null) !== null;
}

/** Whether the result may begin, decide or end a watch, so that it must neither be skipped nor dropped. */
export function concernsWatch(
  server: Server,
  { notFound: watch, last }: BackendHealth,
  { ok, status }: Pick<DataOf<'validation.recorded'>, 'ok' | 'status'>,
): boolean {
  if (!traitsOf(server).mayLackApplication) return false;
  if (watch !== undefined) return ok || watch.since !== null;
  return ok && status !== last.status;
}
