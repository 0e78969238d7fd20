/** Events about the export of the log to a database or another receiver. */
import { z } from 'zod';
import { timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

const position = z.int().positive();

export const exportGap = defineEvent({
  type: 'export.gap',
  code: 76,
  meaning:
    'Events were deleted from the log before they were exported, because the receiver was unreachable and the log had its maximum size.',
  data: z.strictObject({
    /** Name of the export, such as `heartbeats`. */
    exporter: z.string().max(100),
    /** First and last missing position. */
    from: position,
    to: position,
    /** Times of the events before and after the gap. */
    since: timestamp,
    until: timestamp,
  }),
});
