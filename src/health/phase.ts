/**
 * The times of a periodic check. Each check has a fixed phase within its interval, so its rate does not drift, two checks are never
 * more than an interval apart, and checks that were delayed together do not stay together. Phases are multiples of a tick, so that
 * the process wakes once for many checks.
 */

const ticksMs = [100, 50, 20, 10, 5, 2];
/** New checks fill a tick with so many before they use the next one. */
const checksOfTick = 8;

/** The longest tick that divides the interval into at least ten parts. */
function tickOf(intervalMs: number): number {
  return ticksMs.find((tickMs) => intervalMs % tickMs === 0 && intervalMs >= 10 * tickMs) ?? 1;
}

/** The phase of a check that first runs at `at`. `index` counts checks that do so together: many are spread over the interval. */
export function phaseOf(at: number, intervalMs: number, index = 0): number {
  const tickMs = tickOf(intervalMs);
  return (Math.floor(at / tickMs) - Math.floor(index / checksOfTick)) * tickMs;
}

/** The first time after `at` that is a whole number of intervals from `phaseAt`. */
export function nextInPhase(at: number, phaseAt: number, intervalMs: number): number {
  return phaseAt + (Math.floor((at - phaseAt) / intervalMs) + 1) * intervalMs;
}
