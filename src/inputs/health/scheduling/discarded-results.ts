/** Counts check results that were discarded because of this machine, and logs at most one line per second and cause. */

import type { Clock } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';

const messages = {
  stalled: 'process stalled: health check results discarded',
  withoutResources: 'out of file descriptors or memory: health check results discarded',
} as const;
export type DiscardCause = keyof typeof messages;

export interface DiscardedResults {
  readonly add: (cause: DiscardCause) => void;
  /** Discarded results since the start. */
  readonly total: () => number;
}

export function countDiscardedResults(clock: Clock, logger: Pick<Logger, 'warn'>): DiscardedResults {
  let total = 0;
  /** Results that are not logged yet. */
  const waiting = new Map<DiscardCause, number>();
  return {
    add(cause) {
      total += 1;
      const results = waiting.get(cause) ?? 0;
      waiting.set(cause, results + 1);
      if (results > 0) return;
      clock.schedule(clock.now() + 1_000, () => {
        logger.warn({ results: waiting.get(cause) }, messages[cause]);
        waiting.delete(cause);
      });
    },
    total: () => total,
  };
}
