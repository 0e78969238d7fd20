/**
 * Raises the weight of a recovered server in ten steps, so that its caches can fill before it gets full load.
 *
 *     share of the time    0     1/10  2/10  3/10  ...  9/10  all
 *     share of the weight  1/10  1/10  2/10  3/10  ...  9/10  all
 */

import { durationMs } from '../../base/values/duration.ts';
import type { Domain } from '../../events/settings/domains.ts';

const steps = 10;

/** The weight at `at` of a server that has been healthy since `since`: at least 1. */
export function rampedWeight(weight: number, rampMs: number, since: number, at: number): number {
  const step = Math.max(1, stepAt(rampMs, since, at));
  return Math.max(1, Math.floor((weight * step) / steps));
}

/** When the weight changes next; null: it is complete. */
export function nextStepAt(rampMs: number, since: number, at: number): number | null {
  const step = stepAt(rampMs, since, at);
  return step >= steps ? null : since + Math.ceil((rampMs * (step + 1)) / steps);
}

function stepAt(rampMs: number, since: number, at: number): number {
  return rampMs === 0 ? steps : Math.min(steps, Math.floor(((at - since) * steps) / rampMs));
}

/** The time until a recovered server has its full weight. */
export function rampMsOf({ routing_algorithm: algorithm, slow_start: ramp }: Domain): number {
  return algorithm === 'weighted' ? durationMs(ramp) : 0;
}
