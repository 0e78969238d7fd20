/**
 * When the rate of new connections had fallen by 50, 95 and 99 %. Counts of single seconds are too noisy to compare with a threshold. So a
 * figure is the time at which the sum of connections is furthest above that of the threshold rate: before it the rate was higher on average,
 * and over every period after it lower. This is the Grenander estimator of a decreasing rate.
 */

/** A figure needs this much observation after it, and enough that the threshold rate would have brought three connections (95 %). */
export const confirmMsMin = 8_000;
const confirmConnections = 3;

export interface DecayCurve {
  /** New connections before the drain. */
  perMs: number;
  /** Nothing is known about the time before the first measurement. */
  firstMs: number;
  /** Time after the servers left DNS, rounded up -> new connections until then. */
  readonly counts: Map<number, number>;
}

export function addConnections({ counts }: DecayCurve, afterMs: number, count: number): void {
  const stepMs = afterMs > 100_000 ? 10_000 : 1_000;
  const untilMs = stepMs * Math.ceil(afterMs / stepMs);
  if (count > 0) counts.set(untilMs, count + (counts.get(untilMs) ?? 0));
}

/** The time from which at most this share of the earlier rate remained, as far as it was observed. */
export function fallenAfterMs({ perMs, firstMs, counts }: DecayCurve, share: number): number {
  let [sum, furthest, afterMs] = [0, 0, 0];
  for (const [untilMs, count] of [...counts].sort(([a], [b]) => a - b)) {
    sum += count;
    const excess = sum - share * perMs * untilMs;
    if (excess > furthest) [furthest, afterMs] = [excess, untilMs];
  }
  return Math.max(afterMs, Math.ceil(firstMs));
}

/** The same, or null if the observation does not confirm it. */
export function confirmedAfterMs(curve: DecayCurve, share: number, observedMs: number): number | null {
  const afterMs = fallenAfterMs(curve, share);
  return observedMs - afterMs >= Math.max(confirmMsMin, confirmConnections / (share * curve.perMs)) ? afterMs : null;
}
