/**
 * Divides the time of reads of the log into slices. One read at a time gets a slice, and each is followed by a pause of the same
 * length, so that at least half of the time remains for the rest of the node. Node accepts only one connection per turn of the
 * event loop, so turns must be short.
 */
import type { Time } from '../../platform/host/time.ts';

export interface TimeSlices {
  /** Adds a read. */
  join(): Turns;
}

export interface Turns {
  /** Await this before each batch and between events; undefined while the slice of this read lasts. */
  pause(): Promise<void> | undefined;
}

export function createTimeSlices(time: Time, sliceMs: number): TimeSlices {
  const waiting: (() => void)[] = [];
  let nextAt = 0;
  let isScheduled = false;
  /** A step that outlasts its slice and the pause has left no time to the rest of the node. */
  let hasLoopTurned = true;

  function schedule(): void {
    isScheduled = waiting.length > 0;
    if (isScheduled) time.setTimeout(next, Math.max(0, nextAt - time.monotonic()));
  }

  function next(): void {
    waiting.shift()?.();
    schedule();
  }

  return {
    join() {
      let sliceEnds = 0;
      const begin = () => {
        sliceEnds = time.monotonic() + sliceMs;
        nextAt = sliceEnds + sliceMs;
        hasLoopTurned = false;
        setImmediate(() => (hasLoopTurned = true));
      };
      return {
        pause() {
          const now = time.monotonic();
          if (now < sliceEnds) return undefined;
          if (waiting.length === 0 && now >= nextAt && hasLoopTurned) return void begin();
          return new Promise((resolve) => {
            waiting.push(() => {
              begin();
              resolve();
            });
            if (!isScheduled) schedule();
          });
        },
      };
    },
  };
}
