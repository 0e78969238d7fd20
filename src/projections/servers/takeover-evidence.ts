/** Reduces checks, heartbeats and reports to the values that `decision/takeover.ts` compares. */

import { type Condition, evidenceOf, summaryOf } from '../decision/condition.ts';
import type { Failure, Proof } from '../decision/takeover.ts';
import { checkIntervalMsOf, thresholdsOf } from '../health/check-settings.ts';
import { type BackendHealth, healthOf } from '../health/health.ts';
import { outsideFailureOf } from '../health/outside-checks.ts';
import { hasPeerVotes } from '../health/peer-votes.ts';
import { isPassing } from '../health/votes.ts';
import type { State } from '../state.ts';
import { observedStatusOf } from './effective-status.ts';
import type { Server } from './registry.ts';
import type { EffectiveStatus } from './status.ts';

interface Port {
  readonly server: Server;
  readonly condition: Condition;
  readonly effectiveStatus: EffectiveStatus;
}

export const takeoverMsMin = 60_000;

/** The wait lasts as many checks as a recovery needs, if that is longer than the minimum. */
export function takeoverMsOf(state: State, server: Server): number {
  return Math.max(takeoverMsMin, (thresholdsOf(state.configuration, server).success + 2) * checkIntervalMsOf(state, server));
}

export function failureOf(state: State, { server, condition }: Port, health: BackendHealth | undefined): Failure {
  const isUnready = summaryOf(condition) === 'unready';
  const evidence = evidenceOf(condition);
  if (evidence === 'unchecked') return { isUnready };
  if (evidence === 'stale') return { isUnready, ...silenceOf(state, server, health) };
  if (evidence !== 'failing' || condition.reports.responds === 'empty') return { isCertain: true };
  const outside = outsideFailureOf(state, server);
  if (outside !== undefined) return { isUnready, checks: { position: outside.position, workedAt: outside.at } };
  if (health !== undefined && isPassing(health) && hasPeerVotes(state, server.service)) return { isUnready, awaitsVotes: true };
  if (health === undefined || health.last.ok) return { isUnready };
  return { isUnready, checks: { position: health.decidedBy[0] ?? 0, workedAt: health.lastOkAt ?? server.registeredAt } };
}

/** A container is also stale while it only waits for the next heartbeat, so the agent itself must be. */
function silenceOf(state: State, server: Server, health: BackendHealth | undefined): Failure {
  const liveness = state.liveness.get(server.agent ?? '');
  if (liveness === undefined || liveness.staleSince === null || (health !== undefined && isPassing(health))) return {};
  // A later heartbeat of a standby may only be the first one after an interruption of both.
  const isNew = liveness.staleSince === state.at || (health?.run === 1 && health.lastAt === state.at);
  return {
    checks: health && { position: health.against.at(-health.run) ?? health.lastPosition, workedAt: health.lastOkAt ?? server.registeredAt },
    missedAt: isNew && !liveness.left ? liveness.heardAt + 1.5 * liveness.intervalMs : undefined,
  };
}

/** Checks count only for the ports whose status they decide. */
export function proofOf(state: State, ports: readonly Port[], isHealthy: boolean): Proof {
  const proof = { isHealthy, passedPosition: Infinity, failedAt: -Infinity, selfRegisteredAt: -Infinity, heardAt: Infinity };
  for (const { server, effectiveStatus } of ports) {
    proof.heardAt = Math.min(proof.heardAt, state.liveness.get(server.agent ?? '')?.heardAt ?? 0);
    const { decidedBy } = effectiveStatus.unready ? observedStatusOf(state, server) : effectiveStatus;
    if (decidedBy !== 'validation') continue;
    const health = healthOf(state.health, server.service, server.address, server.port);
    proof.passedPosition = Math.min(proof.passedPosition, health?.last.ok ? health.lastPosition : -Infinity);
    proof.failedAt = Math.max(proof.failedAt, health?.lastFailedAt ?? -Infinity);
    if (server.source === 'agent') proof.selfRegisteredAt = Math.max(proof.selfRegisteredAt, server.registeredAt);
  }
  return proof;
}
