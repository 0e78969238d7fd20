/**
 * Derives a status from a series of results. Hysteresis prevents flapping: results that contradict the status are counted, and the status
 * changes only at a threshold.
 *
 *     status     result  and then                                          status
 *     unknown    ok      -                                                 healthy
 *     unknown    failed  fewer than `failure` failures collected           unknown
 *     unknown    failed  `failure` failures collected                      unhealthy
 *     healthy    failed  fewer than `failure` failures collected           healthy
 *     healthy    failed  `failure` failures collected                      unhealthy
 *     healthy    ok      fewer than `success` in a row: the failures stay  healthy
 *     healthy    ok      `success` in a row: the failures are cleared      healthy
 *     unhealthy  ok      fewer than `success` in a row                     unhealthy
 *     unhealthy  ok      `success` in a row                                healthy
 *     unhealthy  failed  the successes are cleared                         unhealthy
 *
 * The first failures leave the status unknown: the cause may be the node that just started.
 */

export interface Thresholds {
  /** Failures after which the status is unhealthy. */
  readonly failure: number;
  /** Consecutive successes after which an unhealthy status is healthy, and after which the failures of a healthy one are cleared. */
  readonly success: number;
}

export interface SteadyStatus {
  status: 'healthy' | 'unhealthy' | 'unknown';
  /** When the status was reached. */
  since: number;
  /** Positions of the results that caused the status. */
  decidedBy: readonly number[];
  /** Positions of the results that contradict the status: failures of a healthy one, consecutive successes of an unhealthy one. */
  against: number[];
  /** The number of consecutive results equal to the last one. */
  run: number;
}

/** Implements the truth table above; `run` already includes the result. Returns whether the status changed. */
export function applyThresholds(
  steady: SteadyStatus,
  ok: boolean,
  at: number,
  position: number,
  thresholds: Thresholds,
  run = steady.run,
): boolean {
  const confirms = ok ? steady.status === 'healthy' : steady.status === 'unhealthy';
  if (confirms) {
    if (steady.against.length > 0 && (!ok || run >= thresholds.success)) steady.against = [];
    return false;
  }
  // One success is enough for a status that was never unhealthy; earlier failures do not count.
  if (ok && steady.status === 'unknown') steady.against = [position];
  else steady.against.push(position);
  const successes = steady.status === 'unknown' ? 1 : thresholds.success;
  const needed = ok ? successes : thresholds.failure;
  if (steady.against.length < needed) return false;
  steady.status = ok ? 'healthy' : 'unhealthy';
  steady.since = at;
  steady.decidedBy = steady.against;
  steady.against = [];
  return true;
}
