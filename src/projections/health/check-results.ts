/**
 * The check results that an overwatch shares with its peers, and what a peer may conclude from them. Times are ages, because the clocks
 * of peers may differ. A server has the first result that applies:
 *
 *     its status   its newest check                                     result
 *     any          succeeded, but bypassed a load balancer that fails   undecided
 *     any          succeeded, but all servers of the name fail in part  undecided
 *     healthy      succeeded                                            passing
 *     unhealthy    failed                                               failing
 *     any          any, or none                                         undecided
 */

import { groupBy } from '../../base/maps.ts';
import { families, familyOf } from '../answers/address-family.ts';
import { hasCommonCause } from '../outliers/comparisons.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { isValidationEnabled } from './check-settings.ts';
import { type BackendHealth, failsOutside, healthOf } from './health.ts';

export const resultKinds = ['passing', 'failing', 'undecided'] as const;

export interface CheckResult {
  readonly address: string;
  readonly port: number;
  readonly result: (typeof resultKinds)[number];
  /** The time since its status began, and since its newest check. Both are 0 before the first check. */
  readonly statusAgeMs: number;
  readonly checkAgeMs: number;
}

/** One for each server of the service. Empty if checks are disabled. */
export function checkResultsOf(state: State, service: string, now: number): CheckResult[] {
  if (!isValidationEnabled(state.configuration)) return [];
  const areAllIll = hasCommonCause(state, service);
  return Array.from(serversOf(state.registry, service), ({ address, port }) => {
    const health = healthOf(state.health, service, address, port);
    return {
      address,
      port,
      result: health?.last.ok && (failsOutside(health) || areAllIll) ? 'undecided' : resultKindOf(health),
      statusAgeMs: now - (health?.since ?? now),
      checkAgeMs: now - (health?.lastAt ?? now),
    };
  });
}

export function resultKindOf(health: BackendHealth | undefined): CheckResult['result'] {
  if (health?.status === 'healthy' && health.last.ok) return 'passing';
  return health?.status === 'unhealthy' && !health.last.ok ? 'failing' : 'undecided';
}

/** An address in neither list is undecided. */
export interface ProvenAddresses {
  readonly passing: readonly string[];
  readonly failing: readonly string[];
}

/**
 * What the results of one peer prove about the addresses of a service. A failure counts only between successes of another address of its
 * family: while the peer loses or regains its network, the statuses of working servers change one after another.
 */
export function provenAddresses(results: readonly CheckResult[]): ProvenAddresses {
  const byAddress = [...groupBy(results, ({ address }) => [address])];
  const ofFamilies = families.map((family): ProvenAddresses => {
    const ofFamily = byAddress.filter(([address]) => familyOf(address) === family);
    const passing = ofFamily.filter(([, ports]) => ports.every(({ result }) => result === 'passing'));
    const successes = passing.flatMap(([, ports]) => ports);
    const oldestMs = successes.reduce((most, { statusAgeMs }) => Math.max(most, statusAgeMs), Number.NEGATIVE_INFINITY);
    const newestMs = successes.reduce((least, { checkAgeMs }) => Math.min(least, checkAgeMs), Number.POSITIVE_INFINITY);
    const fails = ({ result, statusAgeMs, checkAgeMs }: CheckResult): boolean =>
      result === 'failing' && checkAgeMs < oldestMs && statusAgeMs > newestMs;
    const failing = ofFamily.filter(([, ports]) => ports.some(fails));
    return { passing: passing.map(([address]) => address), failing: failing.map(([address]) => address) };
  });
  return { passing: ofFamilies.flatMap(({ passing }) => passing), failing: ofFamilies.flatMap(({ failing }) => failing) };
}
