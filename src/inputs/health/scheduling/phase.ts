/**
 * The times of a periodic check. Each check has a fixed phase within its interval, so its rate does not drift, two checks are never
 * more than an interval apart, and checks that were delayed together do not stay together. Phases are multiples of a tick, so that
 * the process wakes once for many checks.
 */

const ticksMs = [100, 50, 20, 10, 5, 2];
/** New checks share a phase in groups of this size. */
export const checksOfPhase = 8;
/** Its multiples spread evenly over an interval, however many there are. */
const goldenRatio = (Math.sqrt(5) - 1) / 2;

/** The longest tick that divides the interval into at least ten parts. */
function tickOf(intervalMs: number): number {
  return ticksMs.find((tickMs) => intervalMs % tickMs === 0 && intervalMs >= 10 * tickMs) ?? 1;
}

/** The last tick that is not after `at`. */
export function tickAt(at: number, intervalMs: number): number {
  const tickMs = tickOf(intervalMs);
  return Math.floor(at / tickMs) * tickMs;
}

/** Where the phase of a new check is, as a part of its interval. `index` counts the checks that are added together. */
export function phaseShareOf(index: number): number {
  return (Math.floor(index / checksOfPhase) * goldenRatio) % 1;
}

/** The first time after `at` that is a whole number of intervals from `phaseAt`. */
export function nextInPhase(at: number, phaseAt: number, intervalMs: number): number {
  return phaseAt + (Math.floor((at - phaseAt) / intervalMs) + 1) * intervalMs;
}
