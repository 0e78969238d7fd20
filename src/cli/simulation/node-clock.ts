/** The clock of a simulated node: that of a real one, on virtual time. Its system clock can be set, and no timer fires after a crash. */
import { type Clock, type ClockStep, systemClock } from '../../platform/clock.ts';

export interface NodeClockOptions {
  /** True time. */
  readonly trueClock: Pick<Clock, 'now' | 'schedule'>;
  /** How far the system clock is ahead. Default: 0. */
  readonly offsetMs?: () => number;
  readonly isKilled: () => boolean;
  readonly notBefore?: number;
  readonly onStep?: (step: ClockStep) => void;
}

export function createNodeClock({ trueClock, offsetMs = () => 0, isKilled, notBefore = 0, onStep = () => {} }: NodeClockOptions): Clock {
  return systemClock({
    notBefore,
    onStep,
    monotonic: trueClock.now,
    wall: () => trueClock.now() + offsetMs(),
    startTimer: (callback, delayMs) => trueClock.schedule(trueClock.now() + Math.ceil(delayMs), () => isKilled() || callback()),
  });
}
