/**
 * Whether the node was down at a moment. The log shows it without a search: the next event that a running node records is then its start.
 * After a crash, the exact end is unknown, and the time of the last event is used.
 */
import { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { isoTime } from '../base/values/scalars.ts';
import type { EventSource } from '../engine/log/log.ts';
import { provesRunning } from '../projections/evolve.ts';
import type { State } from '../projections/state.ts';

const notRunningSchema = z.strictObject({
  since: isoTime.describe('Time of its last event. After a crash, it may have run a little longer.'),
  until: isoTime.describe('Time of its next start.'),
});
type NotRunning = z.output<typeof notRunningSchema>;

/** A field of everything that shows one moment. */
export const notRunningField = {
  not_running: notRunningSchema
    .optional()
    .describe(
      'Set if the node was not running at that moment: clients received no response from it, and this is what it would have answered.',
    ),
};

/** `state`: that of the moment. Undefined: the node was running, had never run, or has not started since. */
export async function notRunningAt(source: EventSource, { position, at, livedAt }: State): Promise<NotRunning | undefined> {
  if (livedAt === 0 || at === livedAt) return undefined;
  for await (const events of source.readEvents({ from: position + 1 })) {
    const next = events.find((event) => event.position > position && provesRunning(event));
    if (next === undefined) continue;
    return next.type === 'node.started' ? { since: formatTime(livedAt), until: formatTime(next.at) } : undefined;
  }
  return undefined;
}
