/** Fields of everything that shows the past: whether the node was running, and whether its answers are recomputed. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';

const notRunningSchema = z.strictObject({
  since: isoTime.describe('Time of its last event. After a crash, it may have run a little longer.'),
  until: isoTime.describe('Time of its next start.'),
});
export type NotRunning = z.output<typeof notRunningSchema>;

/** A field of everything that shows one moment. */
export const notRunningField = {
  not_running: notRunningSchema
    .optional()
    .describe(
      'Set if the node was not running at that moment: clients received no response from it, and this is what it would have answered.',
    ),
};

/** Of a moment or period that begins before the log. */
export const beyondLogSchema = z.strictObject({
  log_begins: isoTime.describe('Events before this time were deleted, among them all check results and heartbeats.'),
});

const version = z.string().nullable().describe('The version that answered. null: the log does not name it.');
const meaning = 'the node recorded other answers than this version derives from its events, so clients may have received others.';

/** A field of everything that shows one moment. */
export const recomputedField = { recomputed: z.strictObject({ version }).optional().describe(`Set if at that moment ${meaning}`) };

export const recomputedPeriodsSchema = z
  .array(z.strictObject({ since: isoTime, until: isoTime, version }))
  .optional()
  .describe(`Set if there are periods in which ${meaning}`);
