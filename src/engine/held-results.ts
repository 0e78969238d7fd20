/**
 * Check results that change nothing, until they are written together. A write and its sync cost as much as some dozens of results, and
 * each wakes the process twice. The engine decides which results wait here, and takes them as soon as anything else happens.
 */
import type { NewEvent } from '../events/event.ts';
import type { Clock } from '../platform/clock.ts';

/** Maximum time that a result is held. A crash loses the results of this time. */
const heldMsMax = 1_000;
/** So many results are written without further delay: applying them takes a few milliseconds. */
export const heldResultsMax = 512;

export interface HeldResults {
  readonly count: number;
  add(results: readonly NewEvent[], forMs: number): void;
  /** Removes and returns all results, in order. */
  take(): readonly NewEvent[];
}

/** `onDue` is called when the results must be taken. */
export function createHeldResults(clock: Clock, onDue: () => void): HeldResults {
  let held: NewEvent[] = [];
  let timer: { readonly at: number; readonly cancel: () => void } | undefined;
  return {
    get count() {
      return held.length;
    },
    add(results, forMs) {
      const at = clock.now() + Math.min(forMs, heldMsMax);
      for (const result of results) held.push(result);
      if (held.length >= heldResultsMax) return onDue();
      if (timer !== undefined && timer.at <= at) return;
      timer?.cancel();
      timer = { at, cancel: clock.schedule(at, onDue) };
    },
    take() {
      const taken = held;
      held = [];
      timer?.cancel();
      timer = undefined;
      return taken;
    },
  };
}
