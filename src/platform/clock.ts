/** Two clocks: the system clock, and a manual one for tests and simulations. Neither ever goes back. */
import { partitionPoint } from '../base/lists.ts';
import type { Time, Timer } from './host/time.ts';

export interface Clock {
  /** Whole milliseconds since 1970; never goes back. */
  now(): number;
  /** The system clock, which may be stepped: for timestamps that other machines compare with their own clocks. */
  systemNow(): number;
  /**
   * Calls `callback` once, at `at` or soon after (for a time in the past: in the next turn of the event loop). Returns a function
   * that cancels the timer.
   */
  schedule(at: number, callback: () => void): () => void;
  /** Omitted: the system time is believed. */
  readonly trust?: ClockTrust;
}

/** What a live node knows about its system time: `engine/guarded-clock.ts`. */
export interface ClockTrust {
  /** The times that may be right, the likeliest first. Only the system time if a machine or a day has confirmed it since its last step. */
  possibleTimes(eventTime: number): readonly number[];
  /** A clock that is ahead looks like a downtime. So until the system time is confirmed, the right time may be as early as this; then undefined. */
  earliestTime(): number | undefined;
  /** The time as it was before a step of the system clock that no other machine has followed; undefined: there is no such step. */
  timeBeforeStep(): number | undefined;
  /** The listener is called when the possible times may have changed, except by a step. */
  onChange(listener: () => void): void;
  /** Whether it is confirmed, or event time agrees with it. Only then may it confirm that of another node. */
  isPlausible(): boolean;
  /** The end of the last long downtime; 0: none. It may have been shorter than it seems, so it counts for no wait that must not end early. */
  resumedAt(): number;
  /** Takes the system time of a machine that doubts it. That confirms nothing, but signatures must not begin after it. */
  noteDoubted(time: number): void;
  /** Takes the plausible system time of another machine. Event time may leap forward in this call. */
  compare(time: number, machine: string): void;
}

/** A clock that shows an earlier time is wrong: this code did not exist. */
export const earliestRightTime = Date.UTC(2026, 0, 1);

/** A number from 0 (inclusive) to 1 (exclusive). */
export type RandomSource = () => number;

/** Maximum delay of `setTimeout` in milliseconds; longer timers are split. */
const longestTimeout = 2 ** 31 - 1;

/** Maximum rate at which the clock approaches the wall clock: 10 ms a second. */
const slewMax = 0.01;
/** If the offset to the wall clock changes by more than this at once, the clock was stepped. */
const stepMs = 1_000;
/** A timer that fires later than this was delayed by a process stall, not by normal load. */
const stallMs = 1_000;
const readingMsMax = 10;
const checkIntervalMs = 500;

/** Expected and actual time of the wall clock. */
export interface ClockStep {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface SystemClockOptions {
  /** Called from within `now`, once for each step. */
  readonly onStep?: (step: ClockStep) => void;
  /** Latest known time; a wall clock behind it counts as set back. Default: none. */
  readonly notBefore?: number;
  /** Begins at `notBefore` although the wall clock is ahead, which does not count as a step. Default: false. */
  readonly isHeld?: boolean;
}

interface SystemClock extends Clock {
  /** Leaps to the system time if that is ahead, and returns by how many milliseconds. Scheduled timers keep their duration. */
  catchUp(): number;
}

/**
 * The system clock. Begins at the system time and continues with the monotonic clock, so it cannot jump. If events were recorded
 * with a system time that was ahead, it begins at the last of them and continues from there.
 *
 *     system time   timestamps
 *     slightly off  approach it, by at most 10 ms a second
 *     stepped       continue unchanged, and the step is reported; timers keep their duration
 */
export function systemClock(time: Time, options: SystemClockOptions = {}): SystemClock {
  const { onStep = () => {}, notBefore = 0 } = options;
  const { wall, monotonic } = time;
  let current = options.isHeld ? notBefore : Math.max(wall(), notBefore);
  let readAt = monotonic();
  let offset = options.isHeld ? wall() - current : 0;
  const now = () => {
    const elapsed = Math.max(0, monotonic() - readAt);
    readAt += elapsed;
    const wallNow = wall();
    current += elapsed;
    const fromMs = Math.floor(current + offset);
    const isStep = Math.abs(wallNow - current - offset) > stepMs;
    current += Math.min(Math.max(wallNow - current, -slewMax * elapsed), slewMax * elapsed);
    offset = wallNow - current;
    if (isStep) onStep({ fromMs, toMs: wallNow });
    return Math.floor(current);
  };
  return {
    now,
    systemNow: () => wall(),
    catchUp() {
      const before = now();
      current += Math.max(offset, 0);
      offset = Math.min(offset, 0);
      return Math.floor(current) - before;
    },
    schedule(at, callback) {
      let timer: Timer;
      // Timers use monotonic time; a clock that is slowed down advances slightly less.
      const fireIfDue = () => (now() < at ? start() : callback());
      const start = () => {
        timer = time.setTimeout(fireIfDue, Math.min(Math.max(at - now(), 0), longestTimeout));
      };
      start();
      return () => time.clear(timer);
    },
  };
}

/** The system time, unless other machines have shown that it is wrong: then theirs. */
export function likelyNow(clock: Clock): number {
  const times = clock.trust?.possibleTimes(clock.now()) ?? [];
  return times[0] ?? clock.systemNow();
}

/** The difference between event time and the time that orders changes. Event time stays ahead after a start with a wrong clock. */
export function eventTimeAheadMs(clock: Clock): number {
  const aheadMs = clock.now() - (clock.trust?.timeBeforeStep() ?? likelyNow(clock));
  // The two clocks are read one after the other.
  return Math.abs(aheadMs) <= readingMsMax ? 0 : aheadMs;
}

/** How far event timestamps are ahead of the system clock, in whole seconds: they always differ by a little. */
export function clockOffsetSeconds(clock: Pick<Clock, 'now' | 'systemNow'>): number {
  return Math.round((clock.now() - clock.systemNow()) / 1_000) + 0;
}

/** Repeats the work until the returned function is called. */
export function every(clock: Pick<Clock, 'now' | 'schedule'>, everyMs: number, work: () => void): () => void {
  let cancel = () => {};
  const scheduleNext = () => {
    cancel = clock.schedule(clock.now() + everyMs, () => {
      work();
      scheduleNext();
    });
  };
  scheduleNext();
  return () => cancel();
}

export interface StallDetector {
  /** Checks immediately: after a stall, other timers may fire first. */
  check(): void;
  stop(): void;
}

/**
 * Detects stalls: reports for how long the process did not run although a timer was due. Also reads the clock regularly, so that
 * clock steps are detected in time.
 */
export function detectStalls(time: Time, clock: Clock, onStall: (forMs: number) => void): StallDetector {
  const { monotonic } = time;
  let due = monotonic() + checkIntervalMs;
  const check = () => {
    const lateMs = monotonic() - due;
    if (lateMs <= stallMs) return;
    due += lateMs;
    onStall(Math.round(lateMs));
  };
  const timer = time.setInterval(() => {
    check();
    due = monotonic() + checkIntervalMs;
    clock.now();
  }, checkIntervalMs);
  timer.unref();
  return { check, stop: () => time.clear(timer) };
}

export interface VirtualClock extends Clock {
  /** Advances to `to` and fires all timers on the way, each at its own time. */
  moveTo(to: number): Promise<void>;
  /** Advances to the first timer and fires it. If none is due by `to`, advances to `to` and returns false. */
  fireNext(to: number): boolean;
}

/** A clock that advances only when it is moved. Timers of the same time fire in the order in which they were scheduled. */
export function virtualClock(start: number): VirtualClock {
  let current = start;
  /** Ordered by time, the last one first. */
  const waiting: { readonly at: number; readonly callback: () => void }[] = [];

  function fireNext(to: number): boolean {
    const next = waiting.at(-1);
    const isDue = next !== undefined && next.at <= to;
    current = Math.max(current, isDue ? next.at : to);
    if (isDue) waiting.pop()?.callback();
    return isDue;
  }

  return {
    fireNext,
    now: () => current,
    systemNow: () => current,
    schedule(at, callback) {
      const entry = { at, callback };
      const place = partitionPoint(waiting.length, (index) => waiting[index]!.at > at);
      waiting.splice(place, 0, entry);
      return () => {
        const firstOfItsTime = partitionPoint(waiting.length, (index) => waiting[index]!.at > at);
        const index = waiting.indexOf(entry, firstOfItsTime);
        if (index !== -1) waiting.splice(index, 1);
      };
    },
    async moveTo(to) {
      while (fireNext(to)) await new Promise((resolve) => setImmediate(resolve));
    },
  };
}

/** Resolves after the time, or as soon as the signal aborts. */
export function pause(clock: Pick<Clock, 'now' | 'schedule'>, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal?.aborted) return resolve();
    const end = () => {
      cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const cancel = clock.schedule(clock.now() + ms, end);
    signal?.addEventListener('abort', end);
  });
}

/** Whether the work has ended in time, also with an error. The caller handles that error. */
export function settlesWithin(clock: Clock, ms: number, work: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = clock.schedule(clock.now() + ms, () => resolve(false));
    const settled = (): void => {
      cancel();
      resolve(true);
    };
    work.then(settled, settled);
  });
}
