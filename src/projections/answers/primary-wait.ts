/**
 * With `failback: manual`, clients may fail beside a healthy standby (`decision/only-primary.ts`).
 * History, problems and explanations show that as an outage:
 *
 *     clients receive                            the healthy standby                    outage
 *     a healthy or unchecked server              any                                    no
 *     no address                                 any                                    yes
 *     a primary that is not healthy              awaits its next check only             no: that is an ordinary failover
 *     the same                                   has had a check since the wait began   yes
 */

import { formatTime } from '../../base/format-time.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { earliest } from '../deadlines.ts';
import { isUnchecked, isUsable } from '../decision/contest.ts';
import { healthOf } from '../health/health.ts';
import type { Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { families } from './address-family.ts';
import { candidatesWithin, type ServiceAnswer } from './answers.ts';
import type { Candidate } from './candidate-tiers.ts';
import { stepsOf } from './contest.ts';
import { deletedPrimariesOf } from './deleted-primary.ts';
import { failoverTarget } from './primaries.ts';

/** Implements the table above, for clients without `allowed_regions`. Undefined: there is no such outage. */
export function waitingStandbyOf(state: State, answer: ServiceAnswer): Candidate | undefined {
  const { service, candidates, fromWildcard, canaries } = answer;
  if (!hasOnePrimary(state.configuration?.domains.get(service)) || fromWildcard !== undefined || canaries !== undefined) return undefined;
  const answered = candidates.filter(({ answers }) => answers);
  if (families.some((family) => answer.families[family]?.tier === 'healthy') || answered.some(isUnchecked)) return undefined;
  const standby = candidates.find((each) => each.isDecidedByPrimary && isUsable(each));
  if (standby === undefined || answered.length === 0) return standby;
  return standby.since < waitsSince(state, service) && lacksCheckInWait(state, standby.servers[0].server) ? undefined : standby;
}

function waitsSince({ failoverStates }: State, service: string): number {
  return earliest(Object.values(failoverStates.get(service)?.takeoverSince ?? {})) ?? Number.NEGATIVE_INFINITY;
}

/** Whether the next check of the server is its first during a wait. That check ends the wait, or makes the wait an outage. */
export function lacksCheckInWait(state: State, { service, address, port }: Server): boolean {
  const health = healthOf(state.health, service, address, port);
  return health !== undefined && health.status !== 'unhealthy' && health.lastAt <= waitsSince(state, service);
}

export interface PrimaryWait {
  /** Why the name waits, and what ends the wait. */
  readonly text: string;
  /** By the table above. */
  readonly isOutage: boolean;
}

/** Undefined: the name does not wait. Only a person knows whether the primary returns, so no problem offers the command as its solution. */
export function primaryWaitOf(state: State, answer: ServiceAnswer): PrimaryWait | undefined {
  const { service } = answer;
  const [{ awaited } = {}] = deletedPrimariesOf(state, service);
  const deletion = awaited === undefined ? '' : `cluster ${awaited.cluster} has deleted the primary ${awaited.address}; `;
  const standby = waitingStandbyOf(state, answer);
  if (standby === undefined) return awaited && { text: `${deletion}a standby takes over only after a wait`, isOutage: false };
  const domain = state.configuration?.domains.get(service) as Domain;
  const memory = state.failoverStates.get(service);
  const { A, AAAA } = stepsOf(state, { domain, candidates: candidatesWithin(state, service, undefined), allowed: undefined }, memory);
  const dueAt = earliest([A.primaries.A.dueAt, AAAA.primaries.AAAA.dueAt]);
  const command = shellCommand`opengslb failover ${service} --to ${failoverTarget(state, service, standby.address)} --reason TEXT`;
  const until = dueAt === null ? '' : ` until ${formatTime(dueAt)}`;
  const text = `${deletion}the healthy standby ${standby.address} waits${until} (failback: manual); to make it the primary for good, run "${command}"`;
  return { text, isOutage: true };
}
