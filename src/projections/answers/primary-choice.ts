/**
 * Applies a chosen primary, once. This node may know less than the one where it was chosen: it has just started, or needs one more check.
 * So the choice waits as long as a takeover does, and failovers go on meanwhile. For each view, and each group of families:
 *
 *     the chosen server is                   primary      the choice
 *     healthy                                that server  ends
 *     taken out by an operator               that server  ends: the next server takes over, as on peers that had the choice earlier
 *     answered, or no server is healthy      that server  waits
 *     absent, and all others have failed     that server  waits
 *     anything else                          unchanged    waits
 */
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import type { FailoverMemory } from '../state.ts';
import { type Family, families } from './address-family.ts';
import type { Candidate } from './candidate-tiers.ts';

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
    const ends = server !== undefined && (isUsable(server) || isTakenOut(server));
    const rivals = candidates.filter(({ family }) => group.includes(family));
    const isFallback = server === undefined ? !rivals.some(mayBeUsable) : server.answers || !rivals.some(isUsable);
    if (!ends && (!isFallback || server?.leftAtShare !== undefined)) continue;
    for (const family of group) {
      primary[family] = chosen[family];
      takeoverSince[family] = null;
      if (ends) waiting[family] = null;
    }
  }
  return { memory: { ...before, primary, takeoverSince }, waiting: (waiting.A ?? waiting.AAAA) === null ? undefined : waiting };
}
