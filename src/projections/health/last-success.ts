/** When a server was last seen to work, regardless of overrides and drains. The fallback compares servers by these times. */

import { claimOn } from '../agents/claims.ts';
import { observationOf } from '../servers/read-sources.ts';
import type { Server } from '../servers/registry.ts';
import type { Observation } from '../servers/sources.ts';
import type { State } from '../state.ts';
import { checkIntervalMsOf, isValidationEnabled, thresholdsOf } from './check-settings.ts';
import { type BackendHealth, healthOf } from './health.ts';

/** Whether nothing shows that the server has ever worked. `health`: its results, if checks are enabled. */
export function hasNeverWorked({ operational, source }: Observation, health: BackendHealth | undefined): boolean {
  if (source === 'nothing') return true;
  if (operational === 'self-failed' || operational === 'conflicting' || health === undefined) return false;
  // Vantage points may keep a server healthy that has never passed here.
  return health.lastOkAt === null && (health.repeated === undefined || health.status !== 'healthy');
}

/** Returns null if the server has never worked. */
export function lastSuccessOf(state: State, server: Server): number | null {
  const [observed, health] = [observationOf(state, server), ownHealthOf(state, server)];
  if (hasNeverWorked(observed, health)) return null;
  if (observed.operational === 'self-failed' || observed.operational === 'conflicting') return observed.since;
  if (health !== undefined) return lastPassedAt(state, server, health);
  const claim = claimOn(state.claims, server);
  if (claim === undefined) return state.at;
  return claim.healthy ? (state.liveness.get(server.agent as string)?.heardAt ?? claim.since) : claim.since;
}

/** The time of the last vote in favour of a server is not stored, so it is estimated from the time that a failure needs to be detected. */
function lastPassedAt(state: State, server: Server, { status, since, lastAt, lastOkAt, repeated }: BackendHealth): number | null {
  if (repeated === undefined || status === 'unknown') return lastOkAt;
  const detectionMs = thresholdsOf(state.configuration, server).failure * checkIntervalMsOf(state, server);
  return Math.max(lastOkAt ?? 0, (status === 'healthy' ? lastAt : since) - detectionMs);
}

/**
 * Whether the server has missed two of its checks in a period in which other servers worked, or two heartbeats if it has no checks. A
 * shorter gap may only be the order of the checks.
 */
export function hasMissedChecks(state: State, server: Server, period: { readonly from: number; readonly until: number }): boolean {
  const hasOnlyAgent = server.agent !== undefined && ownHealthOf(state, server) === undefined;
  const heartbeatMs = hasOnlyAgent ? (state.liveness.get(server.agent as string)?.intervalMs ?? 0) : 0;
  const gapMs = period.until - Math.max(period.from, lastSuccessOf(state, server) ?? 0);
  return gapMs >= 2 * Math.max(checkIntervalMsOf(state, server), heartbeatMs);
}

function ownHealthOf({ configuration, health }: State, { service, address, port }: Server): BackendHealth | undefined {
  return isValidationEnabled(configuration) ? healthOf(health, service, address, port) : undefined;
}
