/**
 * Inside a Kubernetes cluster, kube-proxy sends connections for the address of a load balancer straight to the pods (KEP-1860). The check
 * of an overwatch in the cluster therefore *bypasses* the load balancer, and passes even if the load balancer is dead. So peers outside the
 * cluster judge each port of the address, by their checks of all servers at that address and port (the fifth row of `decision/paths.ts`).
 *
 * `cluster/health/balancer-reports.ts` records the failures. A server behind a failing load balancer is unhealthy, but
 * `decision/ranks.ts` keeps that server in the answers unless another server works.
 */

import type { EventOf } from '../../events/event.ts';
import { type Family, familyOf } from '../answers/address-family.ts';
import { balancerResultOf, type Sight } from '../decision/paths.ts';
import type { Endpoint } from '../servers/endpoint.ts';
import type { MutableState, State } from '../state.ts';
import { type CheckResult, resultKindOf } from './check-results.ts';
import { isValidationEnabled } from './check-settings.ts';
import { type BackendHealth, failsOutside, healthOf } from './health.ts';

export interface BalancerResult extends Endpoint {
  readonly result: CheckResult['result'];
  /** The time since the newest check there began. It is an age, because the clocks of peers may differ. */
  readonly checkAgeMs: number;
}

/** Visits the health of each server that is checked, with its endpoint as text. */
export function forEachChecked({ configuration, health }: State, visit: (health: BackendHealth, endpoint: string) => void): void {
  if (!isValidationEnabled(configuration)) return;
  for (const [service, servers] of health) if (configuration?.domains.has(service)) servers.forEach(visit);
}

/** Returns a result for each port at which this overwatch checks a server. `addresses` omits those that this overwatch bypasses too. */
export function balancerResultsOf(state: State, addresses: ReadonlySet<string>, now: number): BalancerResult[] {
  const byEndpoint = new Map<string, BackendHealth[]>();
  const sights = new Map<Family, Sight>();
  forEachChecked(state, (health, endpoint) => {
    const family = familyOf(health.last.address);
    if (addresses.has(health.last.address)) byEndpoint.getOrInsertComputed(endpoint, () => []).push(health);
    else if (resultKindOf(health) === 'passing') sights.set(family, sightWith(health, sights.get(family)));
  });
  return Array.from(byEndpoint.values(), (servers) => {
    const { address, port } = (servers[0] as BackendHealth).last;
    const checkedAt = servers.reduce((latest, { lastAt, last }) => Math.max(latest, lastAt - last.totalUs / 1_000), 0);
    const results = servers.map((health) => ({ result: resultKindOf(health), since: health.since }));
    return { address, port, result: balancerResultOf(results, checkedAt, sights.get(familyOf(address))), checkAgeMs: now - checkedAt };
  });
}

function sightWith({ since, lastFailedAt, lastAt }: BackendHealth, sight: Sight | undefined): Sight {
  const worksSince = Math.max(since, lastFailedAt ?? 0);
  return { since: Math.min(sight?.since ?? worksSince, worksSince), newestAt: Math.max(sight?.newestAt ?? 0, lastAt) };
}

/** The result stays true after the end of the failure, because a freeze may still preserve the observation that the failure caused. */
export function passesOnlyInside(health: BackendHealth | undefined, isFrozen: boolean): boolean {
  if (health?.status !== 'healthy' || health.outside === undefined) return false;
  return health.outside.kind === undefined || failsOutside(health) || isFrozen;
}

export function evolveBalancerReport(state: MutableState, { data, at, position }: EventOf<'balancer.reported'>): readonly string[] {
  const { service, address, port, fails } = data;
  const health = healthOf(state.health, service, address, port);
  if (health === undefined || failsOutside(health) === fails.length > 0) return [];
  health.outside = { fails, at, position };
  // The server has had no clients, so its slow start and its failback delay begin now.
  if (fails.length === 0 && health.status === 'healthy') health.since = at;
  return [service];
}
