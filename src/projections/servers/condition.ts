/**
 * Reduces all sources to the condition of a server (`decision/condition.ts`). Decisions read only the condition, so they know nothing of
 * containers, clusters or status codes.
 */
import { type AddedServers, isAdmitted } from '../agents/added-servers.ts';
import { isLateForAgent } from '../agents/agent-timeouts.ts';
import { isUnconfirmed } from '../agents/container-servers.ts';
import { reducedWeight } from '../agents/weight-reduction.ts';
import type { Condition, Operational, Reports, Verdict } from '../decision/condition.ts';
import { olderRulesOf } from '../decision/older-rules.ts';
import { isFailureConfirmed, tenthsOf } from '../freezes/freezes.ts';
import { healthOf, hostReportOf } from '../health/health.ts';
import { lastSuccessOf } from '../health/last-success.ts';
import { failsOnlyByNotFound } from '../health/not-found.ts';
import { passesOnlyInside } from '../health/outside-checks.ts';
import { failureReportOf, peersReachOther } from '../health/reports.ts';
import type { State } from '../state.ts';
import type { Server } from './registry.ts';
import { administrativeOf, type EffectiveStatus, isOverride, type Sources } from './status.ts';

/** Signals take at most half of the weight of a server that is kept. */
const keptTenthsMin = 5;

export function conditionOf(state: State, server: Server, sources: Sources, added: AddedServers, verdict?: Verdict): Condition {
  const { requested, unready, hold, observed } = sources;
  const operational = operationalOf(observed);
  const held = hold && operationalOf(hold);
  const baseWeight = baseWeightOf(server, sources, added);
  const tenths = Math.max(tenthsOf(state, server), verdict === 'kept' ? keptTenthsMin : 0);
  return {
    administrative: requested === undefined ? 'none' : administrativeOf(requested),
    operational,
    held,
    isReady: unready === undefined,
    identity: identityOf(state, server, !isOverride(requested) && added.isAdded(server)),
    reports: operational === 'working' && (held ?? operational) === 'working' ? noReports : reportsOf(state, server),
    isLateForAgent: isLateForAgent(state, server),
    verdict,
    weight: isOverride(requested) ? baseWeight : reducedWeight(baseWeight, tenths),
    isDisabled: server.weight === 0,
  };
}

/** The weight before weight reduction. An override lifts the limits of `added-servers.ts`. */
export function baseWeightOf(server: Server, { requested }: Sources, added: AddedServers): number {
  return isOverride(requested) ? server.weight : added.weightOf(server);
}

function operationalOf({ status, decidedBy }: Pick<EffectiveStatus, 'status' | 'decidedBy'>): Operational {
  if (status === 'unknown') return 'unchecked';
  if (status === 'stale') return 'stale';
  if (status !== 'unhealthy') return 'working';
  if (decidedBy === 'validation') return 'failing';
  return decidedBy === 'agent-claim' ? 'self-failed' : 'conflicting';
}

function identityOf(state: State, server: Server, needsProof: boolean): Condition['identity'] {
  if (needsProof && !isAdmitted(state, server)) return 'unproven';
  return isUnconfirmed(state, server) ? 'unconfirmed' : 'proven';
}

const noReports: Reports = { responds: undefined, isOtherReached: false, failure: undefined, isUntried: false, isFailureConfirmed: false };

function reportsOf(state: State, server: Server): Reports {
  const responds = responseOf(state, server);
  return {
    responds,
    isOtherReached: responds === 'empty' && peersReachOther(state, server),
    failure: failureReportOf(state, server),
    // The new addresses of a DNS name are the same server.
    isUntried: server.dnsName === undefined && !olderRulesOf(state).trustsUntried && lastSuccessOf(state, server) === null,
    isFailureConfirmed: isFailureConfirmed(state, server),
    ...(hostReportOf(healthOf(state.health, server.service, server.address, server.port))?.kind === 'cut-off' && { isCutOff: true }),
  };
}

function responseOf(state: State, server: Server): Reports['responds'] {
  if (failsOnlyByNotFound(state, server)) return 'empty';
  return passesOnlyInside(state, server) ? 'inside' : undefined;
}
