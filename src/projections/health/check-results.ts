/**
 * The check results that an overwatch shares with its peers. `decision/paths.ts` decides what a peer may conclude from them.
 * A server has the first result that applies:
 *
 *     its status   its newest check                                     result
 *     any          succeeded, but bypassed a load balancer that fails   undecided
 *     any          succeeded, but all servers of the name fail in part  undecided
 *     any          succeeded only by the result of a peer               undecided
 *     healthy      succeeded                                            passing
 *     unhealthy    failed                                               failing
 *     any          any, or none                                         undecided
 */

import type { AgedResult, ResultKind } from '../decision/paths.ts';
import { hasCommonCause } from '../outliers/comparisons.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { isValidationEnabled } from './check-settings.ts';
import { type BackendHealth, failsOutside, healthOf, isBorrowed } from './health.ts';

export const resultKinds = ['passing', 'failing', 'undecided'] as const satisfies readonly ResultKind[];

export interface CheckResult extends AgedResult {
  readonly port: number;
}

/** Returns one result for each server of the service, or none if checks are disabled. */
export function checkResultsOf(state: State, service: string, now: number): CheckResult[] {
  if (!isValidationEnabled(state.configuration)) return [];
  const areAllIll = hasCommonCause(state, service);
  return Array.from(serversOf(state.registry, service), ({ address, port }) => {
    const health = healthOf(state.health, service, address, port);
    return {
      address,
      port,
      result: health?.last.ok && (failsOutside(health) || areAllIll || isBorrowed(health.last)) ? 'undecided' : resultKindOf(health),
      statusAgeMs: now - (health?.since ?? now),
      checkAgeMs: now - (health?.lastAt ?? now),
    };
  });
}

/** A status counts only while the newest check agrees with it. */
export function resultKindOf(health: BackendHealth | undefined): CheckResult['result'] {
  if (health?.status === 'healthy' && health.last.ok) return 'passing';
  return health?.status === 'unhealthy' && !health.last.ok ? 'failing' : 'undecided';
}
