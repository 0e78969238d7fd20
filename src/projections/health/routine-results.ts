/**
 * Recognizes *routine* check results. A routine result only increases a counter: it changes no status, answer or deadline, and the next
 * result of the same kind is routine too. A reader of the past can therefore apply only the last of many routine results, with their
 * number, and gets exactly the same state. A repetition (`repetition.ts`) is different, because a repetition is lost.
 *
 *     a result is routine if all of these hold                    otherwise the result may
 *     it confirms the status, and no result is against that       change the status (`hysteresis.ts`)
 *     its service is not routed by latency                        change an average (`server-latencies.ts`)
 *     the server is not under observation, or is dead             make it an outlier (`outliers/server-records.ts`)
 *     a failure is not brief, and responds as the last one did    change the fallback (`responses.ts`)
 *     no report of a peer replaces it                             count as another result (`inside-reports.ts`)
 *     the agent of the server, if any, is not stale               stand in for the agent (`read-sources.ts`)
 *     of a cluster: it has the HTTP status of the last result     begin or end the wait for a confirmation (`not-found.ts`)
 *     a success: no takeover waits, and no freeze for the server  decide the takeover (`failover-state.ts`), or be held
 *                                                                 by the freeze (`update-frozen.ts`)
 *     a failure: it is confirmed, without agent or vantage point  confirm the failure (`family-failures.ts`), or wait for a heartbeat
 *                                                                 or votes
 *
 * Whether a result is routine depends only on the state of its own service. The decision must be made again after any other result of that
 * service, any other event, and any deadline.
 */
import type { DataOf, EventOf } from '../../events/event.ts';
import { staleSinceOf } from '../agents/agent-status.ts';
import { type Family, families, familyOf } from '../answers/address-family.ts';
import { awaitsCheck } from '../answers/primaries.ts';
import { frozenOn } from '../freezes/freezes.ts';
import { mayChangeRecord } from '../outliers/server-records.ts';
import { serverOf } from '../servers/registry.ts';
import type { MutableState } from '../state.ts';
import { evolveReply, hasReply } from './family-failures.ts';
import { healthOf, type MutableBackendHealth, setLastResult } from './health.ts';
import { concernsWatch } from './not-found.ts';
import { mayChangeFailure } from './responses.ts';
import { latencySettingsOf } from './server-latencies.ts';
import { needsVotes } from './votes.ts';

type Outcome = Pick<DataOf<'validation.recorded'>, 'service' | 'address' | 'port' | 'ok' | 'status'>;

/** The health of the server if such a result is routine; otherwise undefined. */
export function healthIfRoutine(state: MutableState, outcome: Outcome): MutableBackendHealth | undefined {
  const { service, address, port, ok } = outcome;
  const health = healthOf(state.health, service, address, port);
  if (health?.status !== (ok ? 'healthy' : 'unhealthy') || health.last.ok !== ok) return undefined;
  if (health.against.length > 0 || health.repeated !== undefined || health.inside !== undefined) return undefined;
  if (mayChangeFailure(health, outcome)) return undefined;
  const server = serverOf(state.registry, service, address, port);
  if (server === undefined || latencySettingsOf(state.configuration, service) !== undefined) return undefined;
  if (concernsWatch(server, health, outcome) || mayChangeRecord(state, outcome)) return undefined;
  if (!ok) return health.confirmed && server.agent === undefined && !needsVotes(state, service) ? health : undefined;
  if (server.agent !== undefined && staleSinceOf(state.liveness, server.agent) !== null) return undefined;
  const awaitsFreezing = state.frozenServices.has(service) && frozenOn(state, server) === undefined;
  return awaitsFreezing || awaitsCheck(state, service) ? undefined : health;
}

/** Applies `count` routine results of a server by the last of them. Those with another status or error may be applied in any order. */
export function evolveRoutine(health: MutableBackendHealth, last: EventOf<'validation.recorded'>, count: number): void {
  health.run += count;
  if (last.position > health.lastPosition) setLastResult(health, last);
}

/** The address family that the result proves to be reachable; undefined: none. */
export function reachedBy(result: DataOf<'validation.recorded'>): Family | undefined {
  return hasReply(result) ? familyOf(result.address) : undefined;
}

/**
 * Applies the effects of routine results, apart from the health of their servers. No deadline is due until the last of them. `lastReached`: the
 * position of the last one that reached a family; 0: none.
 */
export function passRoutine(
  state: MutableState,
  last: Pick<MutableState, 'position' | 'at'>,
  lastReached: (family: Family) => number,
): void {
  state.position = last.position;
  state.at = last.at;
  state.livedAt = last.at;
  for (const family of families) if (lastReached(family) > state.reach[family].lastSuccess) evolveReply(state, family, lastReached(family));
}
