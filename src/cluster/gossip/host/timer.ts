/**
 * Timer for the next deadline of the membership rules. After a delay or a suspend, timers fire before pending input is read;
 * this timer waits for that input first, so that no member is suspected whose answer has already arrived.
 */
import type { Clock } from '../../../platform/clock.ts';

/** Maximum number of event loop turns to wait while input is still being received. */
const catchUpTurns = 256;

export interface Timer {
  /** Sets the time, unless an earlier one is set: firing early is harmless. Infinity: never. */
  set(at: number): void;
  stop(): void;
}

/** `receivedCount`: a counter that increases with each input. */
export function createTimer(clock: Clock, receivedCount: () => number, fire: () => void): Timer {
  let timer: { readonly at: number; readonly cancel: () => void } | undefined;
  let isStopped = false;

  const fireWhenIdle = (turnsLeft: number, lastCount: number): void => {
    const count = receivedCount();
    if (count !== lastCount && turnsLeft > 0) return void setImmediate(fireWhenIdle, turnsLeft - 1, count);
    timer = undefined;
    if (!isStopped) fire();
  };

  return {
    set(at) {
      if (isStopped || (timer !== undefined && timer.at <= at)) return;
      timer?.cancel();
      timer = at === Infinity ? undefined : { at, cancel: clock.schedule(at, () => void setImmediate(fireWhenIdle, catchUpTurns, -1)) };
    },
    stop() {
      isStopped = true;
      timer?.cancel();
    },
  };
}
