/** Polls the health status of the servers from an overwatch, for display. */
import type { Clock } from '../platform/clock.ts';
import type { ServerStatus } from './overwatch-api.ts';

const pollIntervalMs = 250;

export interface PollOptions {
  readonly clock: Clock;
  /** Returns undefined if the overwatch does not respond. */
  readonly fetchStatuses: () => Promise<readonly ServerStatus[] | undefined>;
  readonly onStatuses: (statuses: readonly ServerStatus[]) => void;
}

/** Returns a function that stops the polling. */
export function pollStatuses({ clock, fetchStatuses, onStatuses }: PollOptions): () => void {
  let cancel = () => {};
  let stopped = false;
  const poll = async () => {
    const statuses = await fetchStatuses();
    if (stopped) return;
    if (statuses !== undefined) onStatuses(statuses);
    cancel = clock.schedule(clock.now() + pollIntervalMs, () => void poll());
  };
  void poll();
  return () => {
    stopped = true;
    cancel();
  };
}
