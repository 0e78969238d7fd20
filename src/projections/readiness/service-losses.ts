/**
 * Routes one service without each of its regions in turn. The servers of a lost region fail their health checks and their agents become
 * stale; everything else is the real routing. The result contains no name or address, so that similar services share one.
 */

import type { Steps } from '../../base/steps.ts';
import type { EventOf } from '../../events/event.ts';
import { answerOf, type ServiceAnswer } from '../answers/answers.ts';
import { updateWithoutWait } from '../answers/failover-state.ts';
import { updateLatencySelection } from '../answers/latency-selection.ts';
import { clientRestrictionsOf, clientViewFor } from '../clients/client-views.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { providerZoneOf, servedTtlSecondsOf } from '../configuration/provider-zone.ts';
import { noDeadlines } from '../deadlines.ts';
import { checkSettingsOf, failureThresholdsOf, isValidationEnabled, retrySettingsOf } from '../health/check-settings.ts';
import { evolveHealth, type MutableBackendHealth } from '../health/health.ts';
import { regionHealthOf } from '../routing/region-health.ts';
import { endpointText } from '../servers/endpoint.ts';
import { type Server, serversOf } from '../servers/registry.ts';
import { statusOf } from '../servers/status.ts';
import type { MutableState, State } from '../state.ts';
import { type Failure, type Flows, failureOf, flowFor, flowsOf, lostFamily, totalFailures, unservedShare } from './flows.ts';

export interface ServiceLoss {
  readonly region: string;
  /** The weights of the region's servers together, and the healthy part of them. */
  readonly weight: number;
  readonly healthyShare: number;
  /** Whether agents are assigned to all of them. */
  readonly hasAgents: boolean;
  /** Whether `failover` gives the region no clients while all is well. */
  readonly isStandby: boolean;
  readonly flows: Flows;
  /** The answer that clients get instead of a working address; undefined: all have one, except `stranded`. */
  readonly failure: Failure | undefined;
  /** Clients whose `allowed_regions` exclude the servers that still work. */
  readonly stranded: readonly (string | null)[];
  /** Undefined: no client moves. */
  readonly detectionMs: number | undefined;
}

export interface ServiceLosses {
  readonly ttlSeconds: number;
  readonly hasOneRegion: boolean;
  /** `down`: no client has a working address now. `unchecked`: some server has no health status yet. */
  readonly condition: 'known' | 'unchecked' | 'down';
  readonly flows: Flows;
  /** One for each region with servers. */
  readonly losses: readonly ServiceLoss[];
}

/** Undefined: the service does not exist. */
export type LossesOf = (service: string) => Steps<ServiceLosses | undefined>;

/** Computes a service again only after its answer, the configuration file or a region may have changed. */
export function cachedLosses(state: State): LossesOf {
  const known = new Map<string, { readonly at: number; readonly losses: ServiceLosses }>();
  const shared = new Map<string, ServiceLosses>();
  let settings: readonly unknown[] = [];
  return function* (service) {
    const { file, domains } = state.configuration ?? {};
    if (!domains?.has(service)) return undefined;
    const { regions } = state.runtimeChanges;
    // Results that no service has any more would stay forever.
    if (settings[0] !== file || settings[1] !== regions || Math.max(known.size, shared.size) > 2 * domains.size + 1_000) {
      settings = [file, regions];
      known.clear();
      shared.clear();
    }
    const entry = known.get(service);
    if (entry !== undefined && entry.at > (state.changedAt.get(service) ?? 0)) return entry.losses;
    const { at } = state;
    const computed = yield* serviceLossesOf(state, service);
    if (computed === undefined) return undefined;
    const losses = shared.getOrInsertComputed(JSON.stringify(computed), () => computed);
    // The settings may have changed between the steps.
    if (settings[0] === file && settings[1] === regions) known.set(service, { at, losses });
    return losses;
  };
}

/** One step for each region, because each routes all servers of the service again. */
export function* serviceLossesOf(state: State, service: string): Steps<ServiceLosses | undefined> {
  const active = state.configuration;
  const domain = active?.domains.get(service);
  const answer = answerOf(state, service);
  if (active === undefined || domain === undefined || answer === undefined) return undefined;
  const { candidates } = answer;
  const flows = flowsOf(answer);
  const evaluated = candidates.flatMap(({ servers }) => servers);
  const byRegion = Map.groupBy(
    evaluated.map(({ server }) => server),
    ({ region }) => region,
  );
  const regions = domain.regions.filter((region) => byRegion.has(region));
  // A server that awaits its first check is no reason to report an overload.
  const presumed = candidates.map((each) => (statusOf(each.servers[0].condition) === 'unknown' ? { ...each, tierRank: 0 } : each));
  const health = regionHealthOf({ candidates: presumed, domain: { ...domain, overflow: 'proportional' }, regions: new Map() });
  const restricted = [...clientRestrictionsOf(active).restricted.keys()];

  const lossOf = (region: string): ServiceLoss => {
    const servers = byRegion.get(region) ?? [];
    const after = answerWithout(state, service, servers);
    const remaining = flowsOf(after, region);
    const clients = [...new Set([...[...flows, ...remaining].map(({ client }) => client), ...restricted])];
    const failing = clients.filter((client) => unservedShare(flowFor(remaining, client)) > unservedShare(flowFor(flows, client)) + 1e-9);
    const works = after.candidates.filter((candidate) => failureOf(candidate, region) === undefined);
    const stranded = failing.filter((client) => {
      const { allowed } = clientViewFor(active, domain, client ?? undefined);
      const isAllowed = works.some((candidate) => candidate.regions.every((each) => allowed?.includes(each) ?? true));
      return allowed !== undefined && !isAllowed && (works.length > 0 || domain.fallback_cname !== undefined);
    });
    const others = failing.filter((client) => !stranded.includes(client));
    const served = clients.filter((client) => !failing.includes(client));
    const moves = served.some((client) => flowFor(flows, client).regions.some(([serving]) => serving === region));
    const { weight = 0, share = 0 } = health.get(region) ?? {};
    return {
      region,
      weight,
      healthyShare: weight === 0 ? 1 : share,
      hasAgents: servers.every(({ agent }) => agent !== undefined),
      isStandby: domain.routing_algorithm === 'failover' && region !== regions[0],
      flows: remaining,
      failure:
        totalFailures.find((failure) => others.some((client) => flowFor(remaining, client)[failure] > 0)) ??
        lostFamily(answer, after, region, served),
      stranded,
      detectionMs: moves ? servers.reduce((longest, server) => Math.max(longest, detectionMsOf(state, active, server)), 0) : undefined,
    };
  };

  const losses: ServiceLoss[] = [];
  for (const region of regions) {
    if (!state.configuration?.domains.has(service)) return undefined;
    yield void losses.push(lossOf(region));
  }
  const isDown = flows.every((flow) => unservedShare(flow) > 1 - 1e-9);
  const isUnchecked = evaluated.some(({ condition }) => ['unknown', 'stale'].includes(statusOf(condition)));
  const knowledge = isUnchecked ? 'unchecked' : 'known';
  return {
    ttlSeconds: providerZoneOf(active.configuration) ? servedTtlSecondsOf(active.configuration, domain) : answer.ttlSeconds,
    hasOneRegion: domain.regions.length === 1,
    condition: isDown ? 'down' : knowledge,
    flows,
    losses,
  };
}

/** Copies only what a failure changes, because this runs for every region of every service. */
function answerWithout(state: State, service: string, lost: readonly Server[]): ServiceAnswer {
  // Everything that is changed below is replaced by a copy first.
  const shared = state as MutableState;
  const backends = new Map(shared.health.get(service));
  const failoverState = state.failoverStates.get(service);
  const deleted = state.deletedPrimaries.get(service);
  const latencies = state.serverLatencies.get(service);
  const copy: MutableState = {
    ...shared,
    health: new Map([[service, backends]]),
    liveness: new Map(),
    frozenServices: new Map(),
    failoverStates: new Map(failoverState && [[service, failoverState]]),
    deletedPrimaries: new Map(deleted && [[service, deleted]]),
    takeovers: new Map(),
    serverLatencies: new Map(latencies && [[service, new Map(latencies)]]),
    deadlines: noDeadlines(),
  };
  const silent = new Set(lost.map(({ agent }) => agent));
  const position = state.position + 1;
  for (const { agent } of serversOf(state.registry, service)) {
    const liveness = agent === undefined ? undefined : state.liveness.get(agent);
    if (agent === undefined || liveness === undefined) continue;
    copy.liveness.set(agent, silent.has(agent) ? { ...liveness, staleSince: state.at, stalePosition: position } : liveness);
  }
  for (const { address, port } of lost) {
    const key = endpointText(address, port);
    const backend = backends.get(key);
    if (backend !== undefined) backends.set(key, { ...backend, against: [] });
    const data = { service, address, port, ok: false, error: 'its region is lost' };
    evolveHealth(copy.health, { position, at: state.at, data } as EventOf<'validation.recorded'>, { failure: 1, success: 1 });
    // Other regions still reply, so the failure is not one of an address family.
    (backends.get(key) as MutableBackendHealth).confirmed = true;
  }
  updateWithoutWait(copy, service);
  updateLatencySelection(copy, service);
  return answerOf(copy, service) as ServiceAnswer;
}

/** The longest time: the server fails just after a check, and each further check runs into its timeout. */
function detectionMsOf(state: State, active: ActiveConfiguration, server: Server): number {
  if (!isValidationEnabled(active)) return state.liveness.get(server.agent ?? '')?.limitMs ?? 0;
  const { intervalMs, timeoutMs } = checkSettingsOf(active, server);
  const retryMs = retrySettingsOf(active, server, intervalMs)?.intervalMs;
  const betweenMs = retryMs === undefined ? intervalMs : Math.min(intervalMs, timeoutMs + retryMs);
  const { failure, briefMs = 0, unbrokenMs = 0 } = failureThresholdsOf(active, server);
  const waitMs = unbrokenMs === 0 ? 0 : Math.min((failure - 1) * intervalMs, Math.min(briefMs, unbrokenMs) + betweenMs);
  return intervalMs + Math.max((failure - 1) * betweenMs, waitMs) + timeoutMs;
}
