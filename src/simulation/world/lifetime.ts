/**
 * The events of one simulated process. Timers, disk and network wake the process only through its lifetime, so nothing reaches a process
 * that is paused, and the pending promises of a process that has ended never continue.
 */
import type { Scheduler } from './scheduler.ts';

/** `exit`: the kernel closes its sockets and keeps what it wrote. `power-loss`: the machine is silent. */
export type Ending = 'exit' | 'power-loss';

export interface Lifetime {
  /** The code of the current event may run on after the end. It must then have no effect. */
  readonly isEnded: () => boolean;
  /** Runs the callback as an event of this process. Returns a function that cancels it. */
  readonly after: (delayMs: number, callback: () => void) => () => void;
  /** Returns a function that removes the listener. */
  readonly onEnd: (listener: (ending: Ending) => void) => () => void;
  /** Holds the events of the process until the returned function is called. Pauses may overlap. */
  readonly pause: () => () => void;
  readonly end: (ending: Ending) => void;
}

export function createLifetime(scheduler: Scheduler): Lifetime {
  const listeners = new Set<(ending: Ending) => void>();
  const cancellations = new Set<() => void>();
  const overdue: (() => void)[] = [];
  let pauses = 0;
  let isEnded = false;

  function after(delayMs: number, callback: () => void): () => void {
    if (isEnded) return () => {};
    const cancel = (): void => {
      if (cancellations.delete(cancel)) unschedule();
    };
    const fire = (): void => {
      if (!cancellations.has(cancel)) return;
      if (pauses > 0) return void overdue.push(fire);
      cancellations.delete(cancel);
      callback();
    };
    const unschedule = scheduler.schedule(scheduler.now() + Math.ceil(delayMs), fire);
    cancellations.add(cancel);
    return cancel;
  }

  return {
    isEnded: () => isEnded,
    after,
    onEnd(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
    pause() {
      pauses += 1;
      return () => {
        pauses -= 1;
        if (pauses === 0) for (const fire of overdue.splice(0)) scheduler.schedule(scheduler.now(), fire);
      };
    },
    end(ending) {
      if (isEnded) return;
      isEnded = true;
      for (const cancel of cancellations) cancel();
      overdue.length = 0;
      for (const listener of listeners) listener(ending);
      listeners.clear();
    },
  };
}

/** The kernel frees what a process holds at its end. Returns a function that frees it earlier. `free` is called at most once. */
export function heldBy({ onEnd, isEnded }: Lifetime, free: () => void): () => void {
  let isHeld = true;
  const forget = onEnd(free);
  return () => {
    forget();
    if (isHeld && !isEnded()) free();
    isHeld = false;
  };
}
