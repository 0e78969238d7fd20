/** Waits between the attempts of a loop that a signal ends. */
import type { Clock } from '../../../platform/clock.ts';

/** Resolves after the time, or as soon as the signal aborts. */
export function pause(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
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
