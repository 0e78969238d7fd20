/**
 * How often a property is tried: as often as its file says, multiplied by `OPENGSLB_PROPERTY_TIMES`. For test/property,
 * `npm run test:property` and `.ci/run` set a fifth. `npm run torture -- properties` sets more, and only that command draws a new seed, so
 * that a commit always gets the same result.
 */

/** The seed of the run, for tests with generators of their own. The test runner gives the same one to fast-check. */
export const seed = Number(process.env.OPENGSLB_SEED ?? '1');

const times = Number(process.env.OPENGSLB_PROPERTY_TIMES ?? '1');
if (!(times > 0 && times < Infinity)) {
  throw new Error(`invalid OPENGSLB_PROPERTY_TIMES ${process.env.OPENGSLB_PROPERTY_TIMES}. Use a number above 0.`);
}

/** Options of fast-check. They have no time limit, because properties can wait long for a core. */
export const tries = (count: number) => ({ numRuns: Math.ceil(count * times) });

/** The same for tests that require a number of rare cases: never fewer tries than this. */
export const triesAtLeast = (count: number) => ({ numRuns: Math.ceil(count * Math.max(times, 1)) });
