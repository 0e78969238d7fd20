/** A process that accepts connections and does not respond, or responds late. */
import type { SimulatedProcess } from './process.ts';
import type { Scheduler } from './scheduler.ts';

const runsMs = 5;

/** Holds the process until the returned function is called. With `delayMs`, it runs for a moment after each such time. */
export function stallProcess({ schedule, now }: Scheduler, child: SimulatedProcess | undefined, delayMs: number | undefined): () => void {
  let resume: (() => void) | undefined;
  let cancel: (() => void) | undefined;
  function toggle(): void {
    resume = resume === undefined ? child?.pause() : void resume();
    if (delayMs !== undefined && child !== undefined) cancel = schedule(now() + (resume === undefined ? runsMs : delayMs), toggle);
  }
  toggle();
  return () => {
    cancel?.();
    resume?.();
  };
}
