/**
 * Finds the servers that fail, what that means for their names, and how many servers beside them work.
 *
 *     the name of a failed server                                            effect
 *     has no healthy server, and one awaits the result of its checks         none yet
 *     has no healthy server, or none that the clients of a region may use    no_healthy_server
 *     has no healthy server in this region, or below `min_healthy_share`     failover
 *     `failover_between: servers`: answers with a later server               failover
 *     the same without automatic failback, with one that had failed before   failover: this one may have replaced it
 *     otherwise                                                              none: the others share its load
 *
 * A server that a freeze keeps healthy counts as healthy, unless all healthy ones of its name are such servers.
 * With the algorithm `failover`, a server behind the one that answers is a standby, and has no effect.
 *
 * A server that was taken out is planned, unless it had failed before, its effect is `no_healthy_server`, and no server of its name that
 * was taken out works: a drain does not repair such a name.
 */

import { getOrCreate } from '../../base/maps.ts';
import type { Steps } from '../../base/steps.ts';
import { commandCheckFails } from '../../events/agents/heartbeats.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { agentDrainOn } from '../agents/agent-drains.ts';
import { type Family, familyOf } from '../answers/address-family.ts';
import { answerOf } from '../answers/answers.ts';
import type { Candidate } from '../answers/candidate-tiers.ts';
import { regionsWithoutHealthyServer } from '../answers/client-answers.ts';
import { isSelected } from '../explain/candidates.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { decidingOverride } from '../overrides/overrides.ts';
import { type EffectiveStatus, effectiveStatusOf, observedStatusOf } from '../servers/effective-status.ts';
import { endpointText } from '../servers/endpoint.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { addressDrainsOn } from '../traffic-moves/address-drains.ts';
import { drainedSince, drainOn } from '../traffic-moves/traffic-moves.ts';

export type Effect = 'no_healthy_server' | 'failover' | 'none';

export interface FailedServer {
  readonly server: Server;
  /** Without overrides and drains. */
  readonly status: EffectiveStatus;
  /** That of its last failed check; the reason of the status if no check decides. */
  readonly error: string;
  /** Whether it is no cause, because an operator or an agent took it out. */
  readonly isPlanned: boolean;
  /** Whether it was in use when it failed. */
  readonly failedInUse: boolean;
  /** Whether it was taken out, or a gradual drain does so. */
  readonly isDrained: boolean;
  readonly effect: Effect;
}

/** Numbers of servers. One that was taken out counts only if it fails. */
export interface Tally {
  healthy: number;
  failed: number;
  unknown: number;
}

export interface Failures {
  readonly failed: readonly FailedServer[];
  /** By the names of `groupsOf`. */
  readonly tallies: ReadonlyMap<string, Readonly<Tally>>;
}

export const familyNames: Readonly<Record<Family, string>> = { A: 'IPv4', AAAA: 'IPv6' };

/** The sets of servers that a server belongs to. */
export function groupsOf({ address, port, region }: Server) {
  return {
    family: `family:${familyNames[familyOf(address)]}`,
    region: `region:${region}`,
    host: `host:${address}`,
    endpoint: `port:${endpointText(address, port)}`,
    port: `port:${region}:${port}`,
  };
}

/** Whether a person, a tool or an agent decides the status, instead of an observation. */
export function isManual({ decidedBy }: EffectiveStatus): boolean {
  return decidedBy.endsWith('override') || decidedBy.endsWith('drain') || decidedBy === 'cordon';
}

/** Computes the answers only of names with a failed server. */
export function* failuresOf(state: State): Steps<Failures> {
  const failed: FailedServer[] = [];
  const tallies = new Map<string, Tally>();
  for (const domain of state.configuration?.domains.values() ?? []) {
    const failing: (readonly [Server, effective: EffectiveStatus, observed: EffectiveStatus])[] = [];
    let hasReserve = false;
    for (const server of serversOf(state.registry, domain.name)) {
      if (!domain.regions.includes(server.region)) continue;
      const effective = effectiveStatusOf(state, server);
      const isDecided = isManual(effective);
      const status = isDecided || state.holds.has(domain.name) ? observedStatusOf(state, server) : effective;
      const kind = status.status === 'healthy' || status.status === 'unknown' ? status.status : 'failed';
      if ((isDecided || server.weight === 0) && kind === 'unknown') continue;
      for (const group of Object.values(groupsOf(server))) getOrCreate(tallies, group, noServers)[kind] += 1;
      if (kind === 'failed') failing.push([server, effective, status]);
      hasReserve ||= kind === 'healthy' && isDecided && effective.status !== 'healthy';
    }
    let effectOf: ((server: Server) => Effect) | undefined;
    for (const [server, effective, status] of failing) {
      const isOut = isManual(effective) || server.weight === 0;
      const failedInUse = !isOut || (effective.status !== 'healthy' && status.since < outSince(state, server, effective));
      if (!isOut || (failedInUse && !hasReserve)) effectOf ??= effectsIn(state, domain);
      const found = effectOf?.(server) ?? 'none';
      const effect = found === 'failover' && effective.heldBack !== undefined ? 'none' : found;
      const isPlanned = isOut && !(failedInUse && !hasReserve && effect === 'no_healthy_server');
      const isDrained = isOut || effective.leaving === true;
      const health = status.decidedBy === 'validation' ? healthOf(state.health, server.service, server.address, server.port) : undefined;
      const error = health?.lastError ?? status.reason;
      failed.push({ server, status, error, isPlanned, failedInUse, isDrained, effect: isPlanned ? 'none' : effect });
    }
    yield;
  }
  return { failed, tallies };
}

/** When the first of all that take the server out began. The effective status hides those of a lower precedence. */
function outSince(state: State, server: Server, effective: EffectiveStatus): number {
  const { service, address, port, region, agent, weight, updatedAt } = server;
  const since = isManual(effective) ? effective.since : Number.POSITIVE_INFINITY;
  const override = decidingOverride(state.overrides, service, address, port);
  const drain = drainOn(state, region, service);
  const own = agentDrainOn(state.agentDrains, service, address, port);
  return Math.min(
    since,
    weight === 0 ? updatedAt : since,
    override === undefined || override.action === 'up' ? since : (override.outSince ?? override.at),
    drain?.to === 0 ? drainedSince(drain) : since,
    addressDrainsOn(state, { service, address, port })[0]?.at ?? since,
    (agent === undefined ? undefined : state.cordons.get(agent)?.at) ?? since,
    own !== undefined && own.agent === agent && own.reason !== commandCheckFails ? own.at : since,
  );
}

const noServers = (): Tally => ({ healthy: 0, failed: 0, unknown: 0 });

/** Implements the table above. */
function effectsIn(state: State, domain: Domain): (server: Server) => Effect {
  const answer = answerOf(state, domain.name);
  if (answer === undefined) return () => 'none';
  const { candidates } = answer;
  const isHeldBack = ({ servers }: Candidate) => servers.some(({ effectiveStatus }) => effectiveStatus.heldBack !== undefined);
  const answered = candidates.filter(({ tier }) => tier === 'healthy');
  const healthy = answered.every(isHeldBack) ? [] : answered;
  const isAwaited = ({ servers }: Candidate) => servers.some(({ effectiveStatus }) => effectiveStatus.status === 'unknown');
  if (healthy.length === 0 && isValidationEnabled(state.configuration) && candidates.some(isAwaited)) return () => 'none';
  if (healthy.length === 0 || regionsWithoutHealthyServer(answer).length > 0) return () => 'no_healthy_server';
  const regions = new Set(healthy.flatMap((candidate) => (candidate.leftAtShare === undefined ? candidate.regions : [])));
  if (domain.routing_algorithm !== 'failover') return ({ region }) => (regions.has(region) ? 'none' : 'failover');
  const places = new Map(candidates.map(({ address }, place) => [address, place]));
  const selected = healthy.filter((candidate) => isSelected(candidate, answer));
  const firstOf = (family: Family) => selected.find((candidate) => candidate.family === family) ?? selected[0];
  const first = { A: firstOf('A'), AAAA: firstOf('AAAA') };
  return ({ address, region }) => {
    const answering = first[familyOf(address)];
    if (answering === undefined || (domain.failover_between === 'regions' && regions.has(region))) return 'none';
    const { service, port } = answering.servers[0].server;
    const hadFailed = domain.failback !== 'auto' && healthOf(state.health, service, answering.address, port)?.lastFailedAt != null;
    return hadFailed || (places.get(address) ?? Infinity) < (places.get(answering.address) ?? 0) ? 'failover' : 'none';
  };
}
