/**
 * The election for the lease `dns-writer`. An overwatch that reaches no server would publish its fallback answers, so it leaves the lease to
 * one that reaches some:
 *
 *     health checks of the node        condition
 *     no server was checked            ready
 *     a server is not unhealthy        ready
 *     all servers are unhealthy        failed
 *
 * If the servers have really failed, all overwatches are in the same condition, and the writer stays.
 */

import type { Health } from '../../projections/health/health.ts';
import type { State } from '../../projections/state.ts';
import { type Candidate, type Election, type ElectionOptions, joinElection } from './election.ts';

/** All writers are equal, so none waits for a better one. */
const [priority, announcementMs] = [50, 0];

export interface WriterElectionOptions extends Pick<ElectionOptions, 'store' | 'lastTerm' | 'clock'> {
  readonly state: Pick<State, 'health'>;
}

export function joinWriterElection({ state, ...options }: WriterElectionOptions): Election {
  const candidate = (): Candidate => ({ condition: reachesServers(state.health) ? 'ready' : 'failed', priority });
  return joinElection({ ...options, announcementMs, candidate, onOther() {} });
}

export function reachesServers(health: Health): boolean {
  for (const servers of health.values()) for (const { status } of servers.values()) if (status !== 'unhealthy') return true;
  return health.size === 0;
}
