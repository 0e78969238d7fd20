/** The clocks and timers of a host. `setImmediate` is not among them, because no time passes while code waits for it. */
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Timer {
  /** The timer then does not keep the process alive. */
  unref(): Timer;
}

export interface SleepOptions {
  /** Rejects the sleep with an `AbortError`. */
  readonly signal?: AbortSignal | undefined;
  /** Whether the sleep keeps the process alive. Default: true. */
  readonly ref?: boolean;
}

export interface Time {
  /** Milliseconds since 1970 by the system clock, which may be stepped. */
  readonly wall: () => number;
  /** Milliseconds that never jump, with fractions. */
  readonly monotonic: () => number;
  /** Milliseconds for the length of a time slice. They also pass while code runs in the simulated world, which counts each reading as a step. */
  readonly working: () => number;
  /**
   * How many times as long as on a machine a step of work takes. It is 1 outside the simulated world. A limit of the work that is done
   * without a pause is divided by it, so that a simulation with a few names runs the code for thousands.
   */
  readonly slowdown: number;
  /** Runs the next slice of long work, after the other work that is due. Returns a function that cancels the slice. */
  readonly nextSlice: (slice: () => void) => () => void;
  /** Milliseconds in which the event loop was not idle. */
  readonly active: () => number;
  readonly setTimeout: (callback: () => void, delayMs: number) => Timer;
  readonly setInterval: (callback: () => void, everyMs: number) => Timer;
  /** Cancels a timeout or an interval. */
  readonly clear: (timer: Timer | undefined) => void;
  readonly sleep: (delayMs: number, options?: SleepOptions) => Promise<void>;
  /** Wraps work that Node does in its own threads, such as loading a module or compressing. Simulated time would otherwise run ahead of it. */
  readonly waitFor: <T>(work: Promise<T>) => Promise<T>;
}

export const timeoutError = (): Error => new DOMException('no answer in time', 'TimeoutError');

export function inNextTurn(callback: () => void): () => void {
  const immediate = setImmediate(callback);
  return () => clearImmediate(immediate);
}

export const machineTime: Time = {
  wall: () => Date.now(),
  monotonic: () => performance.now(),
  working: () => performance.now(),
  slowdown: 1,
  nextSlice: inNextTurn,
  active: () => performance.eventLoopUtilization().active,
  setTimeout: (callback, delayMs) => setTimeout(callback, delayMs),
  setInterval: (callback, everyMs) => setInterval(callback, everyMs),
  clear: (timer) => clearTimeout(timer as NodeJS.Timeout | undefined),
  sleep: (delayMs, options) => sleep(delayMs, undefined, options),
  waitFor: (work) => work,
};
