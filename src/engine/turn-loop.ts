/** When the engine takes turns: one at a time while there is work, and again at the next deadline of the state. */
import type { Clock } from '../platform/clock.ts';
import { earliestDeadline } from '../projections/deadlines.ts';
import type { State } from '../projections/state.ts';
import { LogError } from './log/log.ts';
import type { Turns } from './turns.ts';

export interface TurnLoop {
  start(): void;
  /** False before the start, after the stop, and after a broken invariant. */
  isRunning(): boolean;
  /** Takes turns until no work is left. The first one begins in this call, unless a turn is in progress. */
  wake(): void;
  /** Resolves when the turns in progress end; undefined: there are none. */
  turning(): Promise<void> | undefined;
  /** Runs a task after a turn in progress, and before the next one, so that the state does not change between its steps. */
  runBetweenTurns(task: () => Promise<void>): void;
  queuedTasks(): number;
  stop(): void;
}

export function createTurnLoop(clock: Clock, state: Pick<State, 'deadlines'>, turns: Turns): TurnLoop {
  const tasks: (() => Promise<void>)[] = [];
  let running = false;
  /** Set before the first turn: a listener may send a command while a deadline fires. */
  let inTurn = false;
  let turning: Promise<void> | undefined;
  let cancelWake: (() => void) | undefined;

  async function takeTurns(): Promise<void> {
    for (;;) {
      try {
        const hasWorked = await turns.take();
        const task = tasks.shift();
        if (task !== undefined) await task();
        else if (!hasWorked) return;
      } catch (error) {
        fail(error);
      }
    }
  }

  /** Any error but a disk failure is a broken invariant. */
  function fail(error: unknown): void {
    if (!(error instanceof LogError)) {
      running = false;
      throw error;
    }
    turns.diskFailed(error);
  }

  function wake(): void {
    if (!running || inTurn) return;
    inTurn = true;
    turning = takeTurns().finally(() => {
      inTurn = false;
      turning = undefined;
      if (tasks.length > 0 || turns.hasWork()) wake();
      else wakeAtDeadline();
    });
  }

  function wakeAtDeadline(): void {
    cancelWake?.();
    const next = running ? earliestDeadline(state.deadlines) : undefined;
    cancelWake = next && clock.schedule(next.at, wake);
  }

  return {
    start() {
      running = true;
      wake();
    },
    isRunning: () => running,
    wake,
    turning: () => turning,
    runBetweenTurns: (task) => void tasks.push(task),
    queuedTasks: () => tasks.length,
    stop() {
      running = false;
      cancelWake?.();
    },
  };
}
