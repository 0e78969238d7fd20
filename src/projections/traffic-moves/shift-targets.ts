/**
 * Whether the target of a shift can receive clients, and whether this overwatch has seen it fail:
 *
 *     the target                                                      another server   result
 *     has addresses that routing sends clients to (`targetIn`)        any              available
 *     has a server of unknown status, as after a start                any              no decision
 *     has a server that has failed                                    is healthy       failed
 *     has a server that has failed                                    none is healthy  no decision: the fault is not the target's
 *     is drained, set down or removed                                 any              no decision
 *     was safe to stop, and has not passed a check since              any              no decision: it may still boot
 *
 * A server has failed if its agent reports that or is stale, or if a check failed since the start of the shift and the failure is confirmed
 * (`family-failures.ts`). An older check may be from before the deployment that another overwatch has seen succeed. For the same reason,
 * a cluster without a serving endpoint, or whose load balancer fails from outside, has failed if that began since the start. In the
 * compatibility mode of 0.3.0, a cluster without a serving endpoint counts as drained.
 */

import { candidatesWithin, groupsWithin } from '../answers/answers.ts';
import { stoppedAddresses } from '../answers/fallback.ts';
import { targetIn } from '../answers/family-groups.ts';
import { olderRulesOf } from '../decision/older-rules.ts';
import { withoutHolds } from '../freezes/freezes.ts';
import { healthOf } from '../health/health.ts';
import { outlierOf } from '../outliers/comparisons.ts';
import { isWeak } from '../routing/region-health.ts';
import { effectiveStatusOf, observedStatusOf } from '../servers/effective-status.ts';
import { endpointText } from '../servers/endpoint.ts';
import type { Server } from '../servers/registry.ts';
import type { MutableState, State, StoppedAddress } from '../state.ts';
import { drainOn, isTarget, keptShare, resolvedTarget, serversInUse, type TrafficShift } from './traffic-moves.ts';

/** The servers of the target's healthy addresses, without those that only a freeze keeps healthy. */
export function availableTargets(state: State, service: string, to: TrafficShift['to']): readonly Server[] {
  const resolved = resolvedTarget(state, service, to);
  if (resolved === undefined) return [];
  const target = groupsWithin(state, service, undefined).flatMap((group) => targetIn(group, resolved).target);
  const addresses = new Set(target.map(({ address }) => address));
  const isAvailable = (server: Server) => addresses.has(server.address) && effectiveStatusOf(state, server).heldBack === undefined;
  return serversInUse(state, service).filter((server) => isTarget(to, server) && isAvailable(server));
}

/** Why the target does not get the share of a step from this overwatch; undefined: it does. */
export function pauseReason(state: State, { service, to }: Pick<TrafficShift, 'service' | 'to'>): string | undefined {
  const drains = availableTargets(state, service, to).map(({ region }) => drainOn(state, region, service));
  if (drains.some((drain) => keptShare(drain, state.at) === 1)) return undefined;
  const [drain] = drains;
  if (drain !== undefined) return `region ${drain.region} is ${drain.to === 0 ? 'being drained' : 'still returning'}`;
  const targets = serversInUse(state, service).filter((server) => isTarget(to, server));
  const all = targets.map((server) => ({ server, ...effectiveStatusOf(state, server) }));
  const worst = all.find(({ status, heldBack }) => status !== 'healthy' || heldBack !== undefined);
  const outlier = targets.find(({ address }) => outlierOf(state, service, address) !== undefined);
  if (worst === undefined && outlier !== undefined)
    return `${outlier.address} is held as an outlier, until its checks have passed for some minutes`;
  if (worst === undefined) return all.length === 0 ? 'the target has no server' : 'the target has too little healthy weight';
  const text = `${endpointText(worst.server.address, worst.server.port)} is ${worst.status}: ${worst.reason}`;
  const isBelow = groupsWithin(state, service, undefined).some((group) => to.kind === 'region' && isWeak(group, to.name));
  const hasHealthy = all.some(({ status }) => status === 'healthy');
  return `${isBelow && hasHealthy ? `region ${to.name} is below min_healthy_share, ` : ''}${text}`.slice(0, 1_000);
}

function stoppedTargets(state: State, { service, to, stopped }: TrafficShift): readonly StoppedAddress[] {
  const targets = candidatesWithin(state, service, undefined).filter(({ servers }) => servers.some(({ server }) => isTarget(to, server)));
  return stoppedAddresses(state, targets, stopped);
}

/** Must be called when a drain, an override or an agent of the service changes, so that the end of a drain is remembered. */
export function updateStoppedTargets(state: MutableState, service: string): void {
  const known = state.shifts.get(service);
  if (known === undefined) return;
  const { stopped: _before, ...shift } = known;
  const stopped = stoppedTargets(state, known);
  state.shifts.set(service, stopped.length === 0 ? shift : { ...shift, stopped });
}

/** Why the shift must be aborted, also during a freeze; undefined: it must not. */
export function targetFailure(current: State, shift: TrafficShift): string | undefined {
  const { service, to, startedAt, aborted } = shift;
  const state = withoutHolds(current);
  if (aborted !== undefined || availableTargets(state, service, to).length > 0) return undefined;
  const all = serversInUse(state, service).map((server) => ({ server, ...effectiveStatusOf(state, server) }));
  const targets = all.filter(({ server }) => isTarget(to, server));
  const hasSource = all.some(
    ({ server, status, failing }) => !isTarget(to, server) && status === 'healthy' && !failing && server.weight > 0,
  );
  if (!hasSource || targets.some(({ status }) => status === 'unknown')) return undefined;
  const stopped = new Set(stoppedTargets(state, shift).map(({ address }) => address));
  const failed = targets.find(({ server, ...effective }) => {
    const { address, port } = server;
    if (stopped.has(address) || (effective.unready && olderRulesOf(state).keepsShiftToUnready)) return false;
    if (effective.unready && effective.since >= startedAt) return true;
    const { status, decidedBy, since } = effective.unready ? observedStatusOf(state, server) : effective;
    if (decidedBy !== 'validation') return status === 'stale' || (status === 'unhealthy' && decidedBy === 'agent-claim');
    const health = healthOf(state.health, service, address, port);
    if (health?.status === 'healthy') return status === 'unhealthy' && since >= startedAt;
    return status === 'unhealthy' && health?.confirmed === true && !health.last.ok && health.lastAt >= startedAt;
  });
  return failed && `${endpointText(failed.server.address, failed.server.port)} is ${failed.status}: ${failed.reason}`.slice(0, 1_000);
}
