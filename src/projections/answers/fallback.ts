/** The addresses that were healthy last. `failover-state.ts` remembers them. */

import { checkIntervalMsOf } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { observedStatusOf } from '../servers/effective-status.ts';
import type { FailoverMemory, State, StoppedAddress } from '../state.ts';
import type { Family } from './address-family.ts';
import type { ServiceAnswer } from './answers.ts';
import type { Candidate } from './candidate-tiers.ts';

export interface Candidates extends Pick<ServiceAnswer, 'candidates'> {
  readonly stopped: readonly StoppedAddress[];
}

/**
 * The addresses that were healthy last. If all servers fail at once, for example because this overwatch loses its
 * network, they become unhealthy one after another. So addresses whose last successful checks are less than two
 * intervals apart count as healthy at the same time.
 */
export function lastHealthy(
  state: State,
  family: Family,
  { candidates, stopped }: Candidates,
  before: FailoverMemory | undefined,
): readonly string[] {
  const lastBefore = new Set(before?.lastHealthy[family]);
  for (const { address } of stopped) lastBefore.delete(address);
  const ofFamily = candidates.filter((candidate) => candidate.family === family);
  const hasHealthy = ofFamily.some(({ tier }) => tier === 'healthy');
  const isKnown = ({ address, tier, servers: [{ effectiveStatus }] }: Candidate) =>
    tier === 'healthy' || (lastBefore.has(address) && (!hasHealthy || effectiveStatus.status === 'unhealthy'));
  const known = ofFamily.filter(isKnown).map((candidate) => ({ lastSuccessAt: lastSuccessAtOf(state, candidate), ...candidate }));
  const newest = known.reduce((latest, { lastSuccessAt }) => Math.max(latest, lastSuccessAt ?? 0), 0);
  const isRecent = ({ servers: [{ server }], lastSuccessAt }: (typeof known)[number]) =>
    lastSuccessAt === null ? !hasHealthy : newest - lastSuccessAt < 2 * checkIntervalMsOf(state, server);
  // A freeze keeps the list too: during an outage it is the answer.
  const isHeld = ({ servers: [{ server }] }: Candidate) => !hasHealthy && state.holds.has(server.service);
  return known
    .filter((candidate) => candidate.tier === 'healthy' || isHeld(candidate) || isRecent(candidate))
    .map(({ address }) => address);
}

/** When a check of the address last succeeded, regardless of overrides; null: never, it replaces an address that was healthy. */
function lastSuccessAtOf(state: State, { servers }: Candidate): number | null {
  const times = servers.map(({ server }) => {
    const { status, decidedBy, since } = observedStatusOf(state, server);
    if (decidedBy === 'nothing') return null;
    if (decidedBy === 'validation') return healthOf(state.health, server.service, server.address, server.port)?.lastOkAt ?? null;
    return status === 'unhealthy' ? since : state.at;
  });
  return times.includes(null) ? null : Math.min(...(times as number[]));
}
