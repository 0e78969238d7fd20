/**
 * How often a property is tried: as often as its file says, multiplied by `OPENGSLB_PROPERTY_TIMES`. `npm run test:property` sets a fifth,
 * `.ci/run` sets 1, and `npm run torture -- properties` sets more. Each run has new seeds, so many short runs find rare
 * failures as well as one long run.
 */
const times = Number(process.env.OPENGSLB_PROPERTY_TIMES ?? '1');
if (!(times > 0 && times < Infinity)) {
  throw new Error(`invalid OPENGSLB_PROPERTY_TIMES ${process.env.OPENGSLB_PROPERTY_TIMES}. Use a number above 0.`);
}

function options(count: number, factor: number, withinMs: number | undefined) {
  const numRuns = Math.ceil(count * factor);
  if (withinMs === undefined) return { numRuns };
  return { numRuns, interruptAfterTimeLimit: withinMs * Math.max(factor, 1), markInterruptAsFailure: true };
}

/** Options of fast-check. `withinMs`: a run that takes longer fails. */
export const tries = (count: number, withinMs?: number) => options(count, times, withinMs);

/** The same for tests that require a number of rare cases: never fewer tries than this. */
export const triesAtLeast = (count: number, withinMs?: number) => options(count, Math.max(times, 1), withinMs);
