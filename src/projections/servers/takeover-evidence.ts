/** Reduces checks, heartbeats and reports to the values that `decision/takeover.ts` compares. */

import { abstentions } from '../../events/health/health.ts';
import type { Liveness } from '../agents/agent-status.ts';
import { type Condition, evidenceOf, summaryOf } from '../decision/condition.ts';
import type { Failure, Proof } from '../decision/takeover.ts';
import { type BackendHealth, outsideFailureOf } from '../health/health.ts';
import { isPassing } from '../health/votes.ts';
import type { Server } from './registry.ts';
import { decidingOf, type Sources } from './sources.ts';

export interface Port {
  readonly server: Server;
  readonly sources: Sources;
  readonly condition: Condition;
  readonly health: BackendHealth | undefined;
  /** The heartbeats of the agent that is assigned to the server. */
  readonly liveness: Liveness | undefined;
}

interface Checks {
  readonly now: number;
  readonly areEnabled: boolean;
  readonly hasPeerVotes: boolean;
}

export function failureOf(port: Port, { now, areEnabled, hasPeerVotes }: Checks): Failure {
  const { server, condition, health } = port;
  const isUnready = summaryOf(condition) === 'unready';
  const evidence = evidenceOf(condition);
  if (evidence === 'unchecked') return { isUnready };
  // Votes can make a server healthy that has never passed here. That is no failure.
  const isOnlyUnproven = evidence === 'working' && condition.identity === 'unproven' && condition.weight > 0;
  if (isOnlyUnproven && hasPeerVotes) return { isUnready };
  if (evidence === 'stale') return { isUnready, ...silenceOf(port, now) };
  if (evidence !== 'failing' || condition.reports.responds === 'empty') return { isCertain: true };
  const outside = areEnabled ? outsideFailureOf(health) : undefined;
  if (outside !== undefined) return { isUnready, checks: { position: outside.position, workedAt: outside.at } };
  if (health !== undefined && isPassing(health) && hasPeerVotes) return { isUnready, awaitsVotes: true };
  if (health === undefined || health.last.ok) return { isUnready };
  const checks = { position: health.decidedBy[0] ?? 0, workedAt: health.lastOkAt ?? server.registeredAt };
  const passesOnOwnHost = health.repeated?.votes.some(({ error }) => error === abstentions.ownHost);
  return { isUnready, checks, closedAt: passesOnOwnHost ? health.lastAt - health.last.totalUs / 1_000 : undefined };
}

/** A container is also stale while it only waits for the next heartbeat. That is no failure, so only a stale agent counts here. */
function silenceOf({ server, health, liveness }: Port, now: number): Failure {
  if (liveness === undefined || liveness.staleSince === null || (health !== undefined && isPassing(health))) return {};
  // Heartbeats of a standby count only when the silence begins. A later one may only mean that an interruption of both agents has ended.
  const isNew = liveness.staleSince === now || (health?.run === 1 && health.lastAt === now);
  return {
    checks: health && { position: health.against.at(-health.run) ?? health.lastPosition, workedAt: health.lastOkAt ?? server.registeredAt },
    missedAt: isNew && !liveness.left ? liveness.heardAt + 1.5 * liveness.intervalMs : undefined,
  };
}

/** Checks count only for the ports whose condition they decide. */
export function proofOf(ports: readonly Port[], isHealthy: boolean): Proof {
  const proof = {
    isHealthy,
    passedPosition: Infinity,
    failedAt: -Infinity,
    healthySince: -Infinity,
    selfRegisteredAt: -Infinity,
    heardAt: Infinity,
  };
  for (const { server, sources, health, liveness } of ports) {
    proof.heardAt = Math.min(proof.heardAt, liveness?.heardAt ?? 0);
    const deciding = decidingOf(sources);
    if ((deciding === sources.unready ? sources.observed : deciding).source !== 'validation') continue;
    proof.passedPosition = Math.min(proof.passedPosition, health?.last.ok ? health.lastPosition : -Infinity);
    proof.failedAt = Math.max(proof.failedAt, health?.lastFailedAt ?? -Infinity);
    proof.healthySince = Math.max(proof.healthySince, health?.status === 'healthy' ? health.since : Infinity);
    if (server.source === 'agent') proof.selfRegisteredAt = Math.max(proof.selfRegisteredAt, server.registeredAt);
  }
  return proof;
}
