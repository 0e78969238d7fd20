/** Limits the wait for work that continues afterwards. */
import type { Clock } from './clock.ts';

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
