/**
 * Whether the node was down at a moment. The log shows it without a search: the next event that a running node records is then its start.
 * After a crash, the exact end is unknown, and the time of the last event is used.
 */
import { formatTime } from '../base/format-time.ts';
import type { EventSource } from '../engine/log/log.ts';
import { provesRunning } from '../projections/evolve.ts';
import { hasRun, type State } from '../projections/state.ts';
import type { NotRunning } from './shapes/moments.ts';

/** `state`: that of the moment. Undefined: the node was running, had never run, or has not started since. */
export async function notRunningAt(source: EventSource, state: State): Promise<NotRunning | undefined> {
  const { position, at, livedAt } = state;
  if (!hasRun(state) || at === livedAt) return undefined;
  for await (const events of source.readEvents({ from: position + 1 })) {
    const next = events.find((event) => event.position > position && provesRunning(event));
    if (next === undefined) continue;
    return next.type === 'node.started' ? { since: formatTime(livedAt), until: formatTime(next.at) } : undefined;
  }
  return undefined;
}
