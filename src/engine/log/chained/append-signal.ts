/** Signal that wakes all waiting readers. It carries no data, so nothing is queued for slow readers. */
export interface AppendSignal {
  notify(): void;
  isAwaited(): boolean;
  /** Resolves at the next signal, or when `signal` is aborted. Waiting begins at the call, not at the await. */
  wait(signal: AbortSignal): Promise<void>;
}

export function createAppendSignal(): AppendSignal {
  let waiting: (() => void)[] = [];
  return {
    notify() {
      const readers = waiting;
      waiting = [];
      for (const wake of readers) wake();
    },
    isAwaited: () => waiting.length > 0,
    wait(signal) {
      return new Promise((resolve) => {
        if (signal.aborted) return resolve();
        const wake = () => {
          signal.removeEventListener('abort', cancel);
          resolve();
        };
        const cancel = () => {
          waiting = waiting.filter((other) => other !== wake);
          resolve();
        };
        waiting.push(wake);
        signal.addEventListener('abort', cancel, { once: true });
      });
    },
  };
}
