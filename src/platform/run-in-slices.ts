/**
 * Runs long work in slices of a few milliseconds, so that the event loop can do other work between them. Work is a generator
 * that yields after each small step.
 */
import type { Time } from './host/time.ts';

/** Maximum duration of a slice; one step may exceed it. */
const sliceMs = 5;
/** Minimum number of steps in the first slice, so that small jobs finish in it. */
const firstSteps = 256;

/** An urgent slice lasts this many times as long as all other work since the previous slice, up to a limit. */
const urgentRatio = 8;
const urgentSliceMsMax = 50;

/** Runs one slice. `until`: the reading of `time.working` at which the slice has to end. */
export type Slicer = (slice: (until: number) => void) => void;

const evenSlicer =
  (time: Time): Slicer =>
  (slice) =>
    slice(time.working() + sliceMs);

/**
 * For work that DNS answers wait for. Each job gets one slice in a turn of the event loop, so with even slices a few open dashboards would
 * take most of the time. A new job needs a new slicer.
 */
export function urgentSlicer(time: Time): Slicer {
  let endedAt: number | undefined;
  return (slice) => {
    const now = time.working();
    slice(now + Math.min(urgentSliceMsMax, Math.max(sliceMs, urgentRatio * (now - (endedAt ?? now)))));
    endedAt = time.working();
  };
}

/** Runs the first slice immediately. Returns a function that cancels the remaining ones. Errors are thrown unless `onError` is set. */
export function startInSlices<T>(
  time: Time,
  steps: Generator<undefined, T>,
  onDone: (result: T) => void,
  onError: (error: unknown) => void = (error) => {
    throw error;
  },
  firstStepsMin = firstSteps,
  slicer = evenSlicer(time),
): () => void {
  let cancel = (): void => {};
  const runSlice = (stepsMin: number): void => {
    let step = { done: false } as IteratorResult<undefined, T>;
    try {
      slicer((until) => {
        let count = 0;
        do step = steps.next();
        while (!step.done && (++count < stepsMin || time.working() < until));
      });
    } catch (error) {
      onError(error);
      return;
    }
    if (step.done) onDone(step.value);
    else cancel = time.nextSlice(() => runSlice(1));
  };
  runSlice(firstStepsMin);
  return () => cancel();
}

/** The same as a promise of the result. `firstStepsMin`: 1 for steps that take a millisecond. */
export function runInSlices<T>(time: Time, steps: Generator<undefined, T>, firstStepsMin = firstSteps): Promise<T> {
  return new Promise((resolve, reject) => startInSlices(time, steps, resolve, reject, firstStepsMin));
}

/** The same for work that DNS answers wait for. */
export function runUrgently<T>(time: Time, steps: Generator<undefined, T>): Promise<T> {
  return new Promise((resolve, reject) => startInSlices(time, steps, resolve, reject, 1, urgentSlicer(time)));
}
