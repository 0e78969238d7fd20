/**
 * How often a property is tried: as often as its file says, multiplied by `OPENGSLB_PROPERTY_TIMES`. For test/property,
 * `npm run test:property` and `.ci/run` set a fifth. `npm run torture -- properties` sets more, and only that command draws a new seed, so
 * that a commit always gets the same result.
 */
import * as fc from 'fast-check';

/** The seed of the run, for tests with generators of their own. The test runner gives the same one to fast-check. */
export const seed = Number(process.env.OPENGSLB_SEED ?? '1');

const times = Number(process.env.OPENGSLB_PROPERTY_TIMES ?? '1');
if (!(times > 0 && times < Infinity)) {
  throw new Error(`invalid OPENGSLB_PROPERTY_TIMES ${process.env.OPENGSLB_PROPERTY_TIMES}. Use a number above 0.`);
}

function options(count: number, factor: number, withinMs: number | undefined) {
  const numRuns = Math.ceil(count * factor);
  if (withinMs === undefined) return { numRuns };
  return { numRuns, plugins: [fc.interruptAfterTimeLimit(withinMs * Math.max(factor, 1), { failOnInterrupt: true })] };
}

/** Options of fast-check. `withinMs`: a run that takes longer fails. */
export const tries = (count: number, withinMs?: number) => options(count, times, withinMs);

/** The same for tests that require a number of rare cases: never fewer tries than this. */
export const triesAtLeast = (count: number, withinMs?: number) => options(count, Math.max(times, 1), withinMs);
