/**
 * Starts checks when they are due and a slot is free, with one timer for all. It starts only a few in one turn of the event loop:
 * the responses to those are read before the next ones start, so a long queue lets no check time out and blocks no request.
 */
import type { Clock } from '../../../platform/clock.ts';
import type { Slots, Ticket } from './concurrency.ts';
import type { Agenda } from './schedule.ts';

export interface DispatcherOptions<T> {
  readonly clock: Pick<Clock, 'now' | 'schedule'>;
  readonly agenda: Agenda<T>;
  readonly slots: Slots<T>;
  /** Called for each item that leaves the agenda, with its time. */
  readonly due: (item: T, at: number) => void;
  readonly start: (ticket: Ticket<T>) => void;
}

/** Checks that start in one turn of the event loop. */
const startsMax = 64;

/** Returns the function to call after each change of the agenda or the slots. */
export function createDispatcher<T>({ clock, agenda, slots, due, start }: DispatcherOptions<T>): () => void {
  let startsLeft = startsMax;
  let timerAt: number | undefined;
  let cancelTimer = () => {};
  let isPaused = false;

  function dispatch(): void {
    if (isPaused) return;
    while (startsLeft > 0) {
      const ticket = slots.take();
      if (ticket === undefined) break;
      startsLeft -= 1;
      start(ticket);
    }
    isPaused = startsLeft === 0;
    const at = isPaused ? clock.now() : agenda.next();
    if (at === timerAt) return;
    if (timerAt !== undefined) cancelTimer();
    timerAt = at;
    if (at !== undefined) cancelTimer = clock.schedule(at, onTimer);
  }

  /** The timer defines that its time has been reached: a clock that does not advance must not stop the checks. */
  function onTimer(): void {
    const to = Math.max(timerAt as number, clock.now());
    timerAt = undefined;
    isPaused = false;
    startsLeft = startsMax;
    for (let at = agenda.next(); at !== undefined && at <= to; at = agenda.next()) due(agenda.take(at) as T, at);
    dispatch();
  }

  return dispatch;
}
