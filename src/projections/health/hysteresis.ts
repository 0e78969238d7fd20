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
 *
 * Retries collect the failures within seconds, which a restart also takes. So failures are *brief* until they have lasted as long as the
 * written interval and threshold would need. Brief failures leave no name without an address (`answers/fallback.ts`), and they take the role
 * from a manual primary only if they are unbroken for `unbrokenMs`.
 */

export interface Thresholds {
  /** Failures after which the status is unhealthy. */
  readonly failure: number;
  /** Consecutive successes after which an unhealthy status is healthy, and after which the failures of a healthy one are cleared. */
  readonly success: number;
  /** Failures are brief for this time after the first one. Omitted: no check runs before its scheduled time. */
  readonly briefMs?: number;
  /** Brief failures change the status only if no success has come between them for this time. Default: 0. */
  readonly unbrokenMs?: number;
}

/** The value is replaced, and never changed. */
export interface BriefFailures {
  readonly since: number;
  /** The time of the first failure after the last success. It is null if the last result was a success. */
  readonly unbrokenSince: number | null;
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
  /** It is present while the failures that have caused the status, or that contradict it, are brief. */
  brief?: BriefFailures;
}

function briefAfter(
  { status, against, brief }: SteadyStatus,
  ok: boolean,
  at: number,
  { briefMs = 0 }: Thresholds,
): BriefFailures | undefined {
  if (ok) return brief && { since: brief.since, unbrokenSince: null };
  const since = brief?.since ?? (status === 'unhealthy' || against.length > 0 ? -Infinity : at);
  return at - since < briefMs ? { since, unbrokenSince: brief?.unbrokenSince ?? at } : undefined;
}

function setBrief(steady: SteadyStatus, brief: BriefFailures | undefined): void {
  if (brief !== undefined) steady.brief = brief;
  else if (steady.brief !== undefined) delete steady.brief;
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
  setBrief(steady, briefAfter(steady, ok, at, thresholds));
  const confirms = ok ? steady.status === 'healthy' : steady.status === 'unhealthy';
  if (confirms) {
    if (steady.against.length > 0 && (!ok || run >= thresholds.success)) steady.against = [];
    if (ok && steady.against.length === 0) setBrief(steady, undefined);
    return false;
  }
  // One success is enough for a status that was never unhealthy; earlier failures do not count.
  if (ok && steady.status === 'unknown') steady.against = [position];
  else steady.against.push(position);
  const successes = steady.status === 'unknown' ? 1 : thresholds.success;
  const needed = ok ? successes : thresholds.failure;
  if (steady.against.length < needed) return false;
  if (ok) setBrief(steady, undefined);
  else if (steady.brief !== undefined) {
    // The first failures and the newest one explain the status, so the list does not grow during the wait.
    if (steady.against.length > needed) steady.against.splice(-2, 1);
    if (at - (steady.brief.unbrokenSince ?? at) < (thresholds.unbrokenMs ?? 0)) return false;
  }
  steady.status = ok ? 'healthy' : 'unhealthy';
  steady.since = at;
  steady.decidedBy = steady.against;
  steady.against = [];
  return true;
}
