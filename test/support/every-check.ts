/** The same check for every type, for tests of the scheduler. */
import { healthCheckTypes } from '../../src/base/values/check-types.ts';
import type { CheckTarget, Measured } from '../../src/inputs/health/check.ts';
import type { Checks } from '../../src/inputs/health/checks/check-kinds.ts';

export function everyCheck(check: (target: CheckTarget, signal: AbortSignal) => Promise<Measured>): Checks {
  return Object.fromEntries(healthCheckTypes.map((type) => [type, check])) as Checks;
}
