/**
 * The properties in which kinds of servers differ. Rules read these properties, and never ask whether a server is of a Kubernetes cluster.
 *
 *     the server is                     needsClaim  outlivesAgent  drainsByReadiness  mayLackApplication  isReplacedByAgent
 *     of the configuration or the API   no          no             no                 no                  no
 *     added by the agent of a host      yes         no             no                 no                  no
 *     a load balancer of a cluster      no          yes            yes                yes                 yes
 */
import { isOfCluster } from '../kubernetes/cluster-names.ts';
import type { Server } from './registry.ts';

export interface Traits {
  /** Only the claim of an agent vouches for the server, so the limits of `agents/added-servers.ts` apply. */
  readonly needsClaim: boolean;
  /** The server keeps serving after its agent has left, and belongs to that agent without a claim in its heartbeats. */
  readonly outlivesAgent: boolean;
  /** Its agent drains the server only if no endpoint behind it serves. Such a drain is a failure, and no request. */
  readonly drainsByReadiness: boolean;
  /** The server may respond with 404 because the application behind it is missing: `health/not-found.ts`. */
  readonly mayLackApplication: boolean;
  /** Its agent may replace the server by one with another address or port, which then takes its place. */
  readonly isReplacedByAgent: boolean;
}

const configured: Traits = {
  needsClaim: false,
  outlivesAgent: false,
  drainsByReadiness: false,
  mayLackApplication: false,
  isReplacedByAgent: false,
};
const added: Traits = { ...configured, needsClaim: true };
const balancer: Traits = { ...configured, outlivesAgent: true, drainsByReadiness: true, mayLackApplication: true, isReplacedByAgent: true };

export function traitsOf(server: Pick<Server, 'source' | 'host'>): Traits {
  if (isOfCluster(server)) return balancer;
  return server.source === 'agent' ? added : configured;
}
