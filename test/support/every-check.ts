/** The same check for every type, for tests of the scheduler. */
import { healthCheckTypes } from '../../src/events/values/check-types.ts';
import type { CheckTarget, Measured } from '../../src/health/check.ts';
import type { Checks } from '../../src/health/check-kinds.ts';

export function everyCheck(check: (target: CheckTarget, signal: AbortSignal) => Promise<Measured>): Checks {
  return Object.fromEntries(healthCheckTypes.map((type) => [type, check])) as Checks;
}
