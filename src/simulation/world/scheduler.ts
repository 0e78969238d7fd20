/**
 * The time of the simulated world. It runs one event at a time, in the order of their times and then of scheduling, and lets all code that
 * the event has started come to rest before the next one. A seed therefore repeats a run, however fast the machine is.
 */
import assert from 'node:assert/strict';
import { virtualClock } from '../../platform/clock.ts';

export interface Scheduler {
  /** True time, in whole milliseconds since 1970. */
  readonly now: () => number;
  /** Returns a function that cancels the event. */
  readonly schedule: (at: number, callback: () => void) => () => void;
  /** No further event runs until the work has ended, so the work must not need one. */
  hold(work: Promise<unknown>): void;
  /** Runs the events up to a time, or until the condition holds. Resolves to whether it does. */
  runUntil(to: number, isDone?: () => boolean): Promise<boolean>;
  /** No event runs after it. */
  close(): void;
}

/** Code that never comes to rest would otherwise hang the simulation without a message. */
const turnsMax = 1_000_000;

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export function createScheduler(beginning: number): Scheduler {
  const clock = virtualClock(beginning);
  const held: Promise<unknown>[] = [];
  let isRunning = false;
  let isClosed = false;

  /** Libraries use `setImmediate` too, so Node is asked whether a callback is left. */
  async function comeToRest(): Promise<void> {
    for (let turns = 0; ; turns += 1) {
      assert(turns < turnsMax, 'a simulated process comes to rest');
      await nextTurn();
      if (process.getActiveResourcesInfo().includes('Immediate')) continue;
      if (held.length === 0) return;
      await Promise.allSettled(held.splice(0));
    }
  }

  return {
    now: clock.now,
    schedule: clock.schedule,
    hold: (work) => void held.push(work),
    close: () => void (isClosed = true),
    async runUntil(to, isDone = () => false) {
      assert(!isRunning, 'one caller at a time moves the simulated time');
      isRunning = true;
      try {
        do {
          await comeToRest();
          assert(!isClosed, 'no time passes in a closed world');
          if (isDone()) return true;
        } while (clock.fireNext(to));
        return false;
      } finally {
        isRunning = false;
      }
    },
  };
}
