/** Counts the running checks, so that a stop can wait for them. Their abort controllers are reused: a new one is expensive. */

export interface RunningChecks {
  /** Returns the controller of a check that starts. */
  add(): AbortController;
  /** The check has ended. Its controller may belong to the next check that starts. */
  remove(controller: AbortController): void;
  /** Sets the callback of `reportIfIdle`, and calls it at once if no check runs. */
  whenIdle(callback: () => void): void;
  /** Call it after the result of a check is recorded. */
  reportIfIdle(): void;
}

/** Unused abort controllers that are kept. */
const controllersMax = 1_024;

export function createRunningChecks(): RunningChecks {
  const unused: AbortController[] = [];
  let count = 0;
  let onIdle = () => {};

  function reportIfIdle(): void {
    if (count === 0) onIdle();
  }

  return {
    add() {
      count += 1;
      return unused.pop() ?? new AbortController();
    },
    remove(controller) {
      count -= 1;
      if (!controller.signal.aborted && unused.length < controllersMax) unused.push(controller);
    },
    whenIdle(callback) {
      onIdle = callback;
      reportIfIdle();
    },
    reportIfIdle,
  };
}
