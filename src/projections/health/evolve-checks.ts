/** Applies check results and votes to all affected projections. Each function returns the services whose answers may have changed. */

import { isSame } from '../../base/plain-data.ts';
import type { DataOf, EventOf } from '../../events/event.ts';
import { isUnconfirmed } from '../agents/container-servers.ts';
import { updateFailoverState } from '../answers/failover-state.ts';
import { updateLatencySelection } from '../answers/latency-selection.ts';
import { awaitsCheck } from '../answers/primaries.ts';
import { lacksCheckInWait } from '../answers/primary-wait.ts';
import { noteRemoval } from '../outliers/server-records.ts';
import { endReplacements } from '../servers/evolve-replacements.ts';
import { evolveFirstCheck } from '../servers/inherited-state.ts';
import { isUpWithoutAgent } from '../servers/read-sources.ts';
import { type Server, serverOf } from '../servers/registry.ts';
import { replacedPrimariesOf } from '../servers/replaced-servers.ts';
import { traitsOf } from '../servers/traits.ts';
import type { MutableState, State } from '../state.ts';
import { failureThresholdsOf, thresholdsOf } from './check-settings.ts';
import { evolveFamilyChecks } from './family-failures.ts';
import { type BackendHealth, evolveHealth, healthOf, type MutableBackendHealth } from './health.ts';
import { resultBy } from './inside-reports.ts';
import { countedResultOf, failsOnlyByNotFound, updateWatch } from './not-found.ts';
import { hasPeerVotes } from './peer-votes.ts';
import { failureReportOf } from './reports.ts';
import { evolveServerLatencies, latencySettingsOf } from './server-latencies.ts';
import { evolveVotes, needsVotes } from './votes.ts';

const none: readonly string[] = [];

export function evolveCheckResult(state: MutableState, recorded: EventOf<'validation.recorded'>): readonly string[] {
  const { service, address, port } = recorded.data;
  const server = checkedServerOf(state, recorded.data);
  if (server === undefined) {
    evolveFirstCheck(state, recorded);
    return none;
  }
  const counted = countedResultOf(state, server, recorded);
  const event = counted?.result ?? recorded;
  const before = standingWithoutAgent(state, server);
  // One success refutes an old report, although the status may need more.
  const refutes = event.data.ok && isReportedAsFailing(state, server);
  const admits = event.data.ok && hasOnlyFailed(state, server);
  const isAwaited = awaitsCheck(state, service) && lacksCheckInWait(state, server);
  const known = healthOf(state.health, service, address, port);
  const isReached = event.data.ok && known?.inside !== undefined;
  if (isReached) delete known.inside;
  const inside = known?.inside;
  // Vantage points repeat only checks that were recorded as failed.
  const isRepeated = !recorded.data.ok && inside === undefined && needsVotes(state, service);
  const result = inside ? resultBy(inside, event) : event;
  const kindBefore = failureKindOf(known);
  const thresholds = (result.data.ok ? thresholdsOf : failureThresholdsOf)(state.configuration, server);
  const flips = evolveHealth(state.health, result, thresholds, isRepeated);
  const changesFallback = admits || isAwaited || failureKindOf(known) !== kindBefore;
  if (flips) noteRemoval(state, server);
  if (recorded.actor !== undefined) noteTrial(state, recorded);
  if (counted !== undefined) updateWatch(healthOf(state.health, service, address, port) as MutableBackendHealth, counted);
  const confirms = evolveFamilyChecks(state, event);
  // A freeze keeps the averages, and so the selection by latency.
  const selectsAgain =
    !state.frozenServices.has(service) &&
    evolveServerLatencies(state.serverLatencies, event, latencySettingsOf(state.configuration, service));
  if (flips) endReplacements(state, service);
  if (flips || isReached || confirms || refutes || changesFallback || standingWithoutAgent(state, server) !== before) return [service];
  if (awaitsCheck(state, service) && changesWait(state, event.data)) return [service];
  return selectsAgain && updateLatencySelection(state, service) ? [service] : none;
}

/** Only the result of a trial has an actor and follows its server, because a command records it: `commands/trial/first-results.ts`. */
function noteTrial({ health }: MutableState, { data: { service, address, port }, position }: EventOf<'validation.recorded'>): void {
  const known = healthOf(health, service, address, port);
  if (known?.status === 'unknown') known.decidedBy = [position];
}

/**
 * Whether the result completes a takeover, or changes the fallback during the wait.
 * A further failure of an unhealthy server does neither, and may be skipped (`routine-results.ts`).
 */
function changesWait(state: MutableState, { service, address, port, ok }: DataOf<'validation.recorded'>): boolean {
  if (!ok && healthOf(state.health, service, address, port)?.status === 'unhealthy') return false;
  const before = state.failoverStates.get(service);
  updateFailoverState(state, service);
  return !isSame(before, state.failoverStates.get(service));
}

export function checkedServerOf(
  state: State,
  { service, address, port }: Pick<Server, 'service' | 'address' | 'port'>,
): Server | undefined {
  const isSameServer = (each: Server) => each.address === address && each.port === port;
  return serverOf(state.registry, service, address, port) ?? replacedPrimariesOf(state, service).find(isSameServer);
}

export function evolveCheckVotes(state: MutableState, event: EventOf<'vote.recorded'>): readonly string[] {
  const { service } = event.data;
  const server = checkedServerOf(state, event.data);
  if (server === undefined) return none;
  const before = standingWithoutAgent(state, server);
  const health = healthOf(state.health, service, server.address, server.port);
  const kindBefore = failureKindOf(health);
  const flips = evolveVotes(state, event, failureThresholdsOf(state.configuration, server));
  if (flips) noteRemoval(state, server);
  const mayEndWait = awaitsCheck(state, service) && hasPeerVotes(state, service);
  return flips || mayEndWait || failureKindOf(health) !== kindBefore || standingWithoutAgent(state, server) !== before ? [service] : none;
}

/** What the fallback and the TTL read of a failing server besides its status. */
function failureKindOf(health: BackendHealth | undefined): number {
  return Number(health?.status === 'unhealthy' && health.brief !== undefined) + 2 * Number(health?.respondedAgo !== undefined);
}

/** The first success admits a server to the fallback, although the status may need more. */
function hasOnlyFailed({ health }: State, { service, address, port }: Server): boolean {
  return healthOf(health, service, address, port)?.lastOkAt === null;
}

function isReportedAsFailing(state: State, server: Server): boolean {
  const health = healthOf(state.health, server.service, server.address, server.port);
  if (health?.last.ok !== false || !state.failoverStates.has(server.service)) return false;
  return failureReportOf(state, server) !== undefined;
}

/**
 * What checks make of a server whose agent is silent; see `read-sources.ts`. One result can change that without changing the
 * health status.
 */
function standingWithoutAgent(state: State, server: Server): 'unconfirmed' | 'not-found' | 'up' | undefined {
  const { service, address, port } = server;
  if (traitsOf(server).mayLackApplication && failsOnlyByNotFound(healthOf(state.health, service, address, port))) return 'not-found';
  const liveness = server.agent === undefined ? undefined : state.liveness.get(server.agent);
  if (liveness === undefined) return undefined;
  if (isUnconfirmed(state, server)) return 'unconfirmed';
  const health = liveness.staleSince === null ? undefined : healthOf(state.health, service, address, port);
  return health !== undefined && isUpWithoutAgent(health, liveness) ? 'up' : undefined;
}
