/**
 * Keeps the segment counts that the agents of each region reported in the last minute, and judges them every ten seconds
 * (`projections/clients/packet-loss.ts`). Nothing reaches the log. The counts of a stale agent expire with the window, and after a restart
 * the next reports fill it again.
 */
import type { Clock } from '../../platform/clock.ts';
import { type NetworkCounts, type RegionLoss, regionLosses, type Segments } from '../../projections/clients/packet-loss.ts';
import type { Facts } from '../../projections/problems/facts.ts';
import { createSegmentCounts, type NetworkSegments, type SegmentCounts } from './segment-counts.ts';

export interface LossWindow {
  /** The caller limits the number of regions. */
  add(region: string, networks: readonly NetworkSegments[]): void;
  /** Of the regions with a report in the window. */
  counts(): readonly NetworkCounts[];
  affected(): Facts['lossyRegions'];
  stop(): void;
}

const stepMs = 10_000;
/** Loss slows downloads so much that it shows only after their earlier segments have left the window. So the window is short. */
const windowSteps = 6;
/** A region stays affected for so long after it was last found, so that a lost report or a share near the limit does not end the warning. */
const holdMs = 60_000;

export function createLossWindow(clock: Pick<Clock, 'now' | 'schedule'>): LossWindow {
  let current = new Map<string, SegmentCounts>();
  let steps: readonly ReadonlyMap<string, SegmentCounts>[] = [];
  let losses: readonly RegionLoss[] = [];
  const affected = new Map<string, RegionLoss & { readonly since: number; readonly foundAt: number }>();
  /** Undefined: there is nothing to judge, so no timer runs. */
  let cancel: (() => void) | undefined;

  function judge(): void {
    const now = clock.now();
    steps = [...steps, current].slice(-windowSteps);
    current = new Map();
    losses = regionLosses(sumsOf(steps));
    for (const loss of losses.filter(({ isAffected }) => isAffected))
      affected.set(loss.region, { ...loss, since: affected.get(loss.region)?.since ?? now, foundAt: now });
    for (const [region, { foundAt }] of affected) if (now >= foundAt + holdMs) affected.delete(region);
    cancel = losses.length + affected.size === 0 ? undefined : clock.schedule(now + stepMs, judge);
  }

  return {
    add(region, networks) {
      const counts = current.getOrInsertComputed(region, createSegmentCounts);
      for (const { hash, sent, retransmitted } of networks) counts.add(hash, sent, retransmitted);
      cancel ??= clock.schedule(clock.now() + stepMs, judge);
    },
    counts: () => losses,
    affected: () => [...affected.values()],
    stop: () => cancel?.(),
  };
}

function sumsOf(steps: readonly ReadonlyMap<string, SegmentCounts>[]): ReadonlyMap<string, ReadonlyMap<number, Segments>> {
  const regions = new Map<string, Map<number, Segments>>();
  for (const [region, counts] of steps.flatMap((step) => [...step])) {
    const sums = regions.getOrInsertComputed(region, () => new Map<number, Segments>());
    for (const { hash, sent, retransmitted } of counts.list()) {
      const before = sums.get(hash);
      sums.set(hash, { sent: sent + (before?.sent ?? 0), retransmitted: retransmitted + (before?.retransmitted ?? 0) });
    }
  }
  return regions;
}
