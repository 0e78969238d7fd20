/**
 * Runs long work in slices of a few milliseconds, so that the event loop can do other work between them. Work is a generator
 * that yields after each small step.
 */
import type { Time } from './host/time.ts';

/** Maximum duration of a slice; one step may exceed it. */
const sliceMs = 5;
/** Minimum number of steps in the first slice, so that small jobs finish in it. */
const firstSteps = 256;

/** Runs the first slice immediately. Returns a function that cancels the remaining ones. Errors are thrown unless `onError` is set. */
export function startInSlices<T>(
  time: Time,
  steps: Generator<undefined, T>,
  onDone: (result: T) => void,
  onError: (error: unknown) => void = (error) => {
    throw error;
  },
  firstStepsMin = firstSteps,
): () => void {
  let next: NodeJS.Immediate | undefined;
  const runSlice = (stepsMin: number): void => {
    let step: IteratorResult<undefined, T>;
    try {
      const until = time.working() + sliceMs;
      let count = 0;
      do step = steps.next();
      while (!step.done && (++count < stepsMin || time.working() < until));
    } catch (error) {
      onError(error);
      return;
    }
    if (step.done) onDone(step.value);
    else next = setImmediate(runSlice, 1);
  };
  runSlice(firstStepsMin);
  return () => clearImmediate(next);
}

/** The same as a promise of the result. `firstStepsMin`: 1 for steps that take a millisecond. */
export function runInSlices<T>(time: Time, steps: Generator<undefined, T>, firstStepsMin = firstSteps): Promise<T> {
  return new Promise((resolve, reject) => startInSlices(time, steps, resolve, reject, firstStepsMin));
}
