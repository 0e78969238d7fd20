/**
 * Whether a check result only repeats what is known, so that a node with little disk space may drop it. Later events
 * lead to the same answers with and without it. Only the time of the last observation is lost.
 *
 *     the server has a status  result equals the last one  no results against the status  its agent is stale  repetition
 *     yes                      yes                         yes                            no                  yes
 *     the first success since a drain, or in a freeze that does not hold the server yet                       no
 *     a result of a cluster with another HTTP status, or after a 404 that is not confirmed (`not-found.ts`)   no
 *     a result of a server under observation (`outliers/server-records.ts`)                                   no
 *     a result that the confirmation of a failure needs (`family-failures.ts`)                                no
 *     a result that may change the kind of a failure (`responses.ts`)                                         no
 *     a result of a server that only a peer reaches (`inside-reports.ts`)                                     no
 *     any other case, or its service compares when servers were last seen (`failback`), or their `latency`    no
 */

import type { DataOf, NewEvent } from '../../events/event.ts';
import { staleSinceOf } from '../agents/agent-status.ts';
import { awaitsCheck, delaysFailback } from '../answers/primaries.ts';
import { frozenOn } from '../freezes/freezes.ts';
import { mayChangeRecord } from '../outliers/server-records.ts';
import { type Server, serverOf } from '../servers/registry.ts';
import type { State, StoppedAddress } from '../state.ts';
import { mayConfirmFailure } from './family-failures.ts';
import { type BackendHealth, healthOf } from './health.ts';
import { concernsWatch } from './not-found.ts';
import { mayChangeFailure } from './responses.ts';
import { latencySettingsOf } from './server-latencies.ts';
import { needsVotes } from './votes.ts';

const noneStopped: readonly StoppedAddress[] = [];

export function isRepetition(state: State, { type, data }: NewEvent): boolean {
  if (type !== 'validation.recorded') return false;
  const known = healthOf(state.health, data.service, data.address, data.port);
  return (
    known !== undefined && !usesEachResult(state, data.service) && repeatsLast(state, known, data) && !mayConfirmFailure(state, known, data)
  );
}

/**
 * Whether a passed check only confirms a healthy server, in any service. Without it, an average of latencies stays as it is, and a takeover
 * may need one more check of the standby. A node accepts that before it runs out of memory, and can follow no failure at all.
 */
export function confirmsHealth(state: State, { type, data }: NewEvent): boolean {
  if (type !== 'validation.recorded' || !data.ok || awaitsCheck(state, data.service)) return false;
  const known = healthOf(state.health, data.service, data.address, data.port);
  return known?.status === 'healthy' && repeatsLast(state, known, data) && !mayConfirmFailure(state, known, data);
}

function usesEachResult({ configuration }: State, service: string): boolean {
  const domain = configuration?.domains.get(service);
  return (domain !== undefined && delaysFailback(domain)) || latencySettingsOf(configuration, service) !== undefined;
}

function repeatsLast(state: State, known: BackendHealth, data: DataOf<'validation.recorded'>): boolean {
  if (known.last.ok !== data.ok || known.against.length > 0 || known.inside !== undefined || mayChangeRecord(state, data)) return false;
  if (mayChangeFailure(known, data)) return false;
  // The first failure after vantage points were configured or removed changes what later ones count as.
  if (!data.ok && needsVotes(state, data.service) !== (known.repeated !== undefined)) return false;
  const server = serverOf(state.registry, data.service, data.address, data.port);
  if (server !== undefined && data.ok && awaitsSuccess(state, server)) return false;
  if (server !== undefined && concernsWatch(server, known, data)) return false;
  return server?.agent === undefined || staleSinceOf(state.liveness, server.agent) === null;
}

/** Whether a passed check makes a freeze hold the server, or lets `last_healthy` return it again. */
function awaitsSuccess(state: State, server: Server): boolean {
  if (state.frozenServices.has(server.service) && frozenOn(state, server) === undefined) return true;
  for (const { address, endedAt } of state.failoverStates.get(server.service)?.stopped ?? noneStopped) {
    if (address === server.address && endedAt !== null)
      return (healthOf(state.health, server.service, address, server.port)?.lastOkAt ?? 0) <= endedAt;
  }
  return false;
}

/**
 * Whether applying a check result now changes no status and no answer, so that it may be written later. These repeated results can:
 *
 *     a failure that is not confirmed yet       may withhold its address family (`family-failures.ts`)
 *     a success while a takeover is undecided   may make it final (`failover-state.ts`)
 */
export function changesNothing(state: State, event: NewEvent): boolean {
  if (event.type !== 'validation.recorded') return false;
  const { service, address, port, ok } = event.data;
  const known = healthOf(state.health, service, address, port);
  if (known === undefined || usesEachResult(state, service) || !repeatsLast(state, known, event.data)) return false;
  return ok ? !awaitsCheck(state, service) : known.confirmed;
}
