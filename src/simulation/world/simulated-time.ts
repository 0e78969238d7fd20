/** The clocks and timers of a simulated process. */
import { inNextTurn, type SleepOptions, type Time, type Timer } from '../../platform/host/time.ts';
import type { Lifetime } from './lifetime.ts';
import type { Scheduler } from './scheduler.ts';

interface SimulatedTimer extends Timer {
  cancel: () => void;
}

/** A slice of 5 ms has 80 steps. A power of two keeps the sums exact. */
const stepMs = 1 / 16;
/** With a slowdown, this time passes between two slices, so that other events meet work that is half done. */
const slowSliceMs = 2;

/** `offsetMs`: how far the system clock of the machine is ahead. */
export function simulatedTime(scheduler: Scheduler, lifetime: Lifetime, offsetMs: () => number, slowdown = 1): Time {
  const startedAt = scheduler.now();
  const monotonic = (): number => scheduler.now() - startedAt;
  let working = 0;

  function startTimer(callback: () => void, delayMs: number): SimulatedTimer {
    // As in Node, a timer takes at least a millisecond.
    const timer: SimulatedTimer = { cancel: lifetime.after(delayMs >= 1 ? delayMs : 1, callback), unref: () => timer };
    return timer;
  }

  function sleep(delayMs: number, { signal }: SleepOptions = {}): Promise<void> {
    return new Promise((resolve, reject) => {
      const abort = (): void => {
        timer.cancel();
        reject(Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), { name: 'AbortError', code: 'ABORT_ERR' }));
      };
      const timer = startTimer(() => {
        signal?.removeEventListener('abort', abort);
        resolve();
      }, delayMs);
      if (signal?.aborted) abort();
      else signal?.addEventListener('abort', abort, { once: true });
    });
  }

  return {
    wall: () => scheduler.now() + offsetMs(),
    monotonic,
    working: () => (working = Math.max(working + slowdown * stepMs, monotonic())),
    slowdown,
    nextSlice: slowdown === 1 ? inNextTurn : (slice) => lifetime.after(slowSliceMs, slice),
    active: () => 0,
    setTimeout: startTimer,
    setInterval(callback, everyMs) {
      const fire = (): void => {
        timer.cancel = startTimer(fire, everyMs).cancel;
        callback();
      };
      const timer = startTimer(fire, everyMs);
      return timer;
    },
    clear: (timer) => (timer as SimulatedTimer | undefined)?.cancel(),
    sleep,
    waitFor(work) {
      scheduler.hold(work);
      return new Promise((resolve) => lifetime.after(0, () => resolve(work)));
    },
  };
}
