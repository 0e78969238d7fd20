/**
 * Reduces all sources to the condition of a server (`decision/condition.ts`). Decisions read only the condition, so they know nothing of
 * containers, clusters or status codes.
 */

import type { Domain } from '../../events/settings/domains.ts';
import { type AddedServers, isAdmitted } from '../agents/added-servers.ts';
import { isLateForAgent } from '../agents/agent-timeouts.ts';
import { isUnconfirmed } from '../agents/container-servers.ts';
import { reducedWeight } from '../agents/weight-reduction.ts';
import { familyOf } from '../answers/address-family.ts';
import type { ClientView } from '../clients/client-views.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type Condition, type Reports, reallyWorks, type Verdict } from '../decision/condition.ts';
import { isFailureConfirmed, tenthsOf } from '../freezes/freezes.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import { type BackendHealth, hasFailedTrial, healthOf, hostReportOf } from '../health/health.ts';
import { hasNeverWorked } from '../health/last-success.ts';
import { hasLapses, lapseOf, passesByName } from '../health/name-checks.ts';
import { failsOnlyByNotFound } from '../health/not-found.ts';
import { passesOnlyInside } from '../health/outside-checks.ts';
import { failureReportOf, peersReachOther } from '../health/reports.ts';
import { latencyOfServer, type ServerLatency } from '../health/server-latencies.ts';
import { verdictsFor } from '../outliers/comparisons.ts';
import type { State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { sourcesOf } from './read-sources.ts';
import type { Server } from './registry.ts';
import { withReplacedServers } from './replaced-servers.ts';
import { inAnswerOrder } from './server-order.ts';
import { flagsOf, isOverride, type Sources } from './sources.ts';

/** Signals take at most half of the weight of a server that is kept. */
const keptTenthsMin = 5;

/** A server of a name, with all that is known about it for the clients of one view. */
export interface AssessedServer {
  readonly server: Server;
  readonly sources: Sources;
  readonly condition: Condition;
  /** The weight before weight reduction, within the limits of `added-servers.ts`. */
  readonly baseWeight: number;
  readonly latency: ServerLatency | undefined;
}

/** Returns the servers in the order of the answer, with those that a change has replaced. `allowed`: the regions of the view. */
export function assessServers(
  state: State,
  { active, domain, added }: { readonly active: ActiveConfiguration; readonly domain: Domain; readonly added: AddedServers },
  servers: readonly Server[],
  allowed: ClientView['allowed'],
): AssessedServer[] {
  const verdicts = verdictsFor(state.comparisons.get(domain.name), allowed);
  const assessed = withReplacedServers(state, domain.name, inAnswerOrder(state.intent, active, domain, servers)).map((server) => {
    const sources = sourcesOf(state, server);
    const condition = conditionOf(state, server, sources, added, verdicts?.get(server.address));
    const latency = latencyOfServer(state.serverLatencies, server, allowed);
    return { server, sources, condition, baseWeight: baseWeightOf(server, sources, added), latency };
  });
  // A manual primary keeps its role, and a freeze keeps checks from changing an answer.
  const comparesByName = hasLapses(state, domain.name) && !hasOnePrimary(domain) && !state.frozenServices.has(domain.name);
  return comparesByName ? comparedByName(state, assessed) : assessed;
}

/** Marks the servers with a lapse, unless no sibling could take their clients. So a redirect on all servers changes nothing. */
function comparedByName(state: State, all: readonly AssessedServer[]): AssessedServer[] {
  const canServe = ({ server, condition }: AssessedServer): boolean =>
    reallyWorks(condition) &&
    !condition.isLeaving &&
    condition.weight > 0 &&
    condition.verdict === undefined &&
    passesByName(state, server);
  const addresses = Map.groupBy(all, ({ server }) => server.address);
  const served = new Set([...addresses].flatMap(([address, ports]) => (ports.every(canServe) ? familyOf(address) : [])));
  return all.map((each) => {
    const { server, condition } = each;
    const isBehind = condition.administrative !== 'up' && served.has(familyOf(server.address)) && lapseOf(state, server) !== undefined;
    return isBehind ? { ...each, condition: { ...condition, isBehindByName: true } } : each;
  });
}

function conditionOf(state: State, server: Server, sources: Sources, added: AddedServers, verdict: Verdict | undefined): Condition {
  const { administrative, operational, frozen, isReady, isLeaving } = flagsOf(sources);
  const isOverridden = isOverride(sources.requested);
  const baseWeight = baseWeightOf(server, sources, added);
  const tenths = Math.max(tenthsOf(state, server), verdict === 'kept' ? keptTenthsMin : 0);
  return {
    administrative,
    operational,
    frozen,
    isReady,
    isLeaving,
    identity: identityOf(state, server, !isOverridden && added.isAdded(server)),
    reports: operational === 'working' && (frozen ?? operational) === 'working' ? noReports : reportsOf(state, server, sources),
    isLateForAgent: isLateForAgent(state, server),
    verdict,
    weight: isOverridden ? baseWeight : reducedWeight(baseWeight, tenths),
    isDisabled: server.weight === 0,
  };
}

/** An override lifts the limits of `added-servers.ts`. */
export function baseWeightOf(server: Server, { requested }: Sources, added: AddedServers): number {
  return isOverride(requested) ? server.weight : added.weightOf(server);
}

function identityOf(state: State, server: Server, needsProof: boolean): Condition['identity'] {
  if (needsProof && !isAdmitted(state, server)) return 'unproven';
  return isUnconfirmed(state, server) ? 'unconfirmed' : 'proven';
}

const noReports: Reports = { responds: undefined, isOtherReached: false, failure: undefined, isUntried: false, isFailureConfirmed: false };

function reportsOf(state: State, server: Server, { observed }: Sources): Reports {
  const health = healthOf(state.health, server.service, server.address, server.port);
  const responds = responseOf(health, state.frozenServices.has(server.service));
  // The new addresses of a DNS name are the same server, so they are never untried.
  const mayBeTypo = server.dnsName === undefined;
  return {
    responds,
    isOtherReached: responds === 'empty' && peersReachOther(state, server),
    failure: failureReportOf(state, server),
    isUntried: mayBeTypo && hasNeverWorked(observed, isValidationEnabled(state.configuration) ? health : undefined),
    isFailureConfirmed: isFailureConfirmed(state, server),
    ...(health !== undefined && hasFailedTrial(health) && { hasFailedTrial: true }),
    ...(health?.status === 'unhealthy' && health.brief !== undefined && { isBrief: true }),
    ...(health?.status === 'unhealthy' && health.respondedAgo !== undefined && { rejectsChecks: true }),
    ...(hostReportOf(health)?.kind === 'cut-off' && { isCutOff: true }),
  };
}

function responseOf(health: BackendHealth | undefined, isFrozen: boolean): Reports['responds'] {
  if (failsOnlyByNotFound(health)) return 'empty';
  return passesOnlyInside(health, isFrozen) ? 'inside' : undefined;
}
