/** Pauses and resumes a monitor. */
import { z } from 'zod';
import { durationMs } from '../../../base/values/duration.ts';
import { duration, isoTime } from '../../../base/values/scalars.ts';
import { textLine } from '../fields.ts';
import { operation } from '../operation.ts';

export const pauseSchema = z
  .strictObject({ reason: z.string(), until: isoTime, by: z.string().nullable() })
  .nullable()
  .describe('null: the monitor is not paused.');

const params = z.strictObject({ id: z.string().min(1) });

export const pauseMonitor = operation({
  method: 'POST',
  path: '/monitors/:id/pause',
  summary: 'Pause the notifications of a monitor',
  access: 'operator',
  params,
  body: z.strictObject({
    reason: textLine(500),
    duration: duration(1_000)
      .refine((text) => !(durationMs(text) > durationMs('366d')), {
        error: 'expected at most 366d',
        when: ({ issues }) => issues.length === 0,
      })
      .describe('Time until the pause expires, such as `10m`.'),
  }),
  responses: { 200: z.strictObject({ id: z.string(), pause: pauseSchema }) },
});

export const resumeMonitor = operation({
  method: 'POST',
  path: '/monitors/:id/resume',
  summary: 'End the pause of a monitor',
  access: 'operator',
  params,
  responses: { 200: z.strictObject({ id: z.string(), pause: pauseSchema }) },
});
