/** Tables with one function for each action of a step. The compiler checks that none is missing, and what each one gets. */
import type { End } from './node-process.ts';
import { type ActionName, actionOf, type Step } from './scenario.ts';

/** By default, each function begins its action. Undefined: the step does not last. */
export type Actions<Names extends ActionName = ActionName, Result = End | Promise<End> | undefined> = {
  readonly [Name in Names]: (value: NonNullable<Step[Name]>) => Result;
};

export function callAction<Result>(table: Actions<ActionName, Result>, step: Step): Result {
  const name = actionOf(step);
  return table[name](step[name] as never);
}
