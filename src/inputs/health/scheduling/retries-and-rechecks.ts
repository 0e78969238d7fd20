/**
 * The rules that run a check before its scheduled time. They only move checks: every server is judged by its own results, and scheduled
 * checks keep their times.
 *
 * A retry follows a result that contradicts the status, like `fastinter` of HAProxy:
 *
 *     result  status after it      retry
 *     ok      healthy              no
 *     ok      unhealthy            yes, unless this recovery has failed before: the server may limit the rate of requests
 *     failed  healthy or unknown   yes
 *     failed  unhealthy            for one interval after retries have removed it, unless it has failed lately, or waits for a slot
 *
 * So a server returns from a restart as quickly as it has left. The last row also covers the wait of a manual primary.
 *
 * A recheck runs the checks of a region at once when several of its addresses fail in a row. Unrelated failures in a large region do not
 * add up, because successes come between them:
 *
 *     result  when                                                  the failed addresses of the region
 *     any     within an interval after a recheck                    stay
 *     ok      otherwise                                             are cleared
 *     failed  the server was not healthy: it is down                stay
 *     failed  it failed in the last 10 intervals: it flaps          stay
 *     failed  otherwise                                             gain one; at `regionFailures` they are cleared, and a recheck follows
 *
 * It includes the servers whose last check succeeded, each at most once in 10 intervals.
 */

import { resultsMs } from '../../../projections/decision/evidence.ts';
import { manualPrimaryMs, type RetrySettings } from '../../../projections/health/check-settings.ts';
import { applyThresholds, type SteadyStatus, type Thresholds } from '../../../projections/health/hysteresis.ts';

/**
 * The results of one check. Its status follows these results alone, so retries end even while vantage points or a failed log keep the
 * status of the server from changing.
 */
export interface CheckHistory extends SteadyStatus {
  /** Whether the last result was a success. */
  ok: boolean;
  /** Whether a success was followed by a failure since the status became unhealthy. */
  hasRelapsed: boolean;
  failedAt: number;
  /** The time of the last failure before the last success. */
  earlierFailedAt: number;
  recheckedAt: number;
}

const quietIntervals = 10;

/** `status`: that of the server before the first result, such as before a restart. */
export function newHistory(status: SteadyStatus['status'] = 'unknown'): CheckHistory {
  return {
    status,
    since: 0,
    decidedBy: [],
    against: [],
    run: 0,
    ok: false,
    hasRelapsed: false,
    failedAt: -Infinity,
    earlierFailedAt: -Infinity,
    recheckedAt: -Infinity,
  };
}

/** Adds a result to the history, and returns whether a retry follows: the first table above. */
export function addResult(history: CheckHistory, ok: boolean, now: number, thresholds: Thresholds): boolean {
  history.hasRelapsed = history.status === 'unhealthy' && (history.hasRelapsed || (history.ok && !ok));
  history.run = history.ok === ok ? history.run + 1 : 1;
  history.ok = ok;
  if (ok) history.earlierFailedAt = history.failedAt;
  else history.failedAt = now;
  applyThresholds(history, ok, now, 0, thresholds);
  return history.status !== (ok ? 'healthy' : 'unhealthy') && !history.hasRelapsed;
}

/** A short `retry_interval` must not flood a server that starts. */
export const returnRetryMsMin = 1_000;

/** The last row of that table, after `addResult`. */
export function awaitsReturn(history: CheckHistory, intervalMs: number, { briefMs = 0 }: Thresholds, now: number): boolean {
  const { status, since, brief, hasRelapsed, earlierFailedAt } = history;
  if (status !== 'unhealthy' || brief === undefined || hasRelapsed) return false;
  // A server that fails again and again would only bring its errors back sooner.
  const isSingleOutage = brief.since - earlierFailedAt > resultsMs;
  return (isSingleOutage && now - since < intervalMs) || (briefMs > manualPrimaryMs && now - brief.since < manualPrimaryMs);
}

/** By name; only regions with failed addresses or a recent recheck. */
export type RegionFailures = Map<string, { readonly addresses: Set<string>; quietUntil: number }>;

export interface RegionResult {
  readonly ok: boolean;
  readonly address: string;
  readonly intervalMs: number;
  /** Without this result. */
  readonly history: CheckHistory;
}

/** Counts a result for its region, and returns whether a recheck follows: the second table above. */
export function addRegionResult(
  regions: RegionFailures,
  { region: name, regionFailures }: RetrySettings,
  { ok, address, intervalMs, history }: RegionResult,
  now: number,
): boolean {
  if (regionFailures === undefined || now < (regions.get(name)?.quietUntil ?? now)) return false;
  if (ok) regions.delete(name);
  if (ok || history.status !== 'healthy' || now - history.failedAt < quietIntervals * intervalMs) return false;
  const region = regions.getOrInsertComputed(name, () => ({ addresses: new Set<string>(), quietUntil: now }));
  if (region.addresses.add(address).size < regionFailures) return false;
  region.addresses.clear();
  region.quietUntil = now + intervalMs;
  return true;
}

/** Whether a recheck of its region includes this check; if so, that is recorded. */
export function joinRecheck(history: CheckHistory | undefined, intervalMs: number, now: number): boolean {
  if (history?.ok !== true || now - history.recheckedAt < quietIntervals * intervalMs) return false;
  history.recheckedAt = now;
  return true;
}
