/**
 * Applies a chosen primary, once. This node may know less than the one where it was chosen: it has just started, or needs one more check.
 * So the choice waits as long as a takeover does, and failovers go on meanwhile. For each view, and each group of families:
 *
 *     the chosen server is                   primary      the choice
 *     healthy                                that server  ends
 *     taken out by an operator               that server  ends: the next server takes over, as on peers that had the choice earlier
 *     failing, and a takeover would wait     that server  ends: the wait counts from the recovery of the standby, as on those peers
 *     answered, or no server is healthy      that server  waits
 *     absent, and all others have failed     that server  waits
 *     anything else                          unchanged    waits
 */
import { isAtLeast } from '../../base/compatibility/versions.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import type { FailoverMemory, State } from '../state.ts';
import { hasOnePrimary } from '../traffic-moves/traffic-moves.ts';
import { type Family, families } from './address-family.ts';
import type { Candidate } from './candidate-tiers.ts';
import { takeoverMsOf, takesOverAtOnce } from './takeover.ts';

interface AppliedChoice {
  readonly memory: FailoverMemory;
  /** Undefined: nothing of it waits. */
  readonly waiting: ViewPrimaries | undefined;
}

/** Whether it can be the primary. */
export function isUsable({ tier, leftAtShare }: Candidate): boolean {
  return tier === 'healthy' && leftAtShare === undefined;
}

export function isUnchecked({ servers: [{ effectiveStatus }] }: Candidate): boolean {
  return effectiveStatus.status === 'unknown';
}

export function mayBeUsable(candidate: Candidate): boolean {
  return isUsable(candidate) || isUnchecked(candidate);
}

/** Whether a gradual drain moves clients out of its region. */
export function isLeaving({ servers }: Candidate): boolean {
  return servers.some(({ effectiveStatus }) => effectiveStatus.leaving);
}

/** Whether operators keep it out of the answers. What an agent drains is an observation of each node. */
export function isTakenOut({ servers }: Candidate): boolean {
  return servers.some(({ server, effectiveStatus: { status, decidedBy } }) => {
    if (status === 'draining') return decidedBy !== 'agent-drain';
    return server.weight === 0 || (status === 'unhealthy' && decidedBy.endsWith('override'));
  });
}

/** Implements the table above. `candidates`: of the view. */
export function applyChoice(
  state: State,
  before: FailoverMemory,
  chosen: ViewPrimaries,
  candidates: readonly Candidate[],
  areIndependent: boolean,
): AppliedChoice {
  const [primary, takeoverSince, waiting] = [{ ...before.primary }, { ...before.takeoverSince }, { ...chosen }];
  const groups: readonly (readonly Family[])[] = areIndependent ? [['A'], ['AAAA']] : [families];
  for (const group of groups) {
    const [leading] = group.flatMap((family) => chosen[family] ?? []);
    const server = candidates.find(({ address }) => address === leading);
    if (leading === undefined) continue;
    const rivals = candidates.filter(({ family }) => group.includes(family));
    const waitSince = server === undefined ? null : runningWaitOf(state, server, rivals);
    const ends = server !== undefined && (isUsable(server) || isTakenOut(server) || waitSince !== null);
    const isFallback = server === undefined ? !rivals.some(mayBeUsable) : server.answers || !rivals.some(isUsable);
    if (!ends && (!isFallback || server?.leftAtShare !== undefined)) continue;
    for (const family of group) {
      primary[family] = chosen[family];
      takeoverSince[family] = family === server?.family ? waitSince : null;
      if (ends) waiting[family] = null;
    }
  }
  return { memory: { ...before, primary, takeoverSince }, waiting: (waiting.A ?? waiting.AAAA) === null ? undefined : waiting };
}

/** The beginning of the wait that would still run if a failing server had been the primary all along; null: none would. */
function runningWaitOf(state: State, chosen: Candidate, rivals: readonly Candidate[]): number | null {
  const { server, effectiveStatus } = chosen.servers[0];
  const isManual = hasOnePrimary(state.configuration?.domains.get(server.service)) && isAtLeast(state.version, '0.4');
  const standbys = isManual && effectiveStatus.status === 'unhealthy' ? rivals.filter(isUsable) : [];
  if (standbys[0] === undefined || takesOverAtOnce(state, standbys[0], chosen)) return null;
  const since = standbys.reduce((earliest, each) => Math.min(earliest, each.since), state.at);
  return state.at < since + takeoverMsOf(state, server) ? since : null;
}
