/** Starts and ends freezes, during which health checks change no answer. */

import { z } from 'zod';
import { durationText } from '../../../base/values/duration.ts';
import { freezeMsMax } from '../../../base/values/vocabulary.ts';
import { commandOperation, dryRun, dryRunQuery, executed, reasonText, requireReasonWithForce } from '../command-fields.ts';
import { durationUpTo, flag } from '../fields.ts';
import { serviceList, servicesParameter } from '../traffic-moves.ts';
import { freezeSchema } from './freezes.ts';

const result = z.strictObject({ freezes: z.array(freezeSchema).describe('All that apply now.'), ...executed });

export const startFreeze = commandOperation({
  method: 'POST',
  path: '/freezes',
  summary: 'Stop health checks from changing answers',
  access: 'operator',
  query: dryRunQuery,
  body: z.strictObject({
    services: serviceList.optional().describe('Default: all, also those that are added later.'),
    expires_in: durationUpTo(freezeMsMax, `expected at most ${durationText(freezeMsMax)}: repeat a freeze to extend it`).describe(
      `Duration, such as 30m; at most ${durationText(freezeMsMax)}.`,
    ),
    reason: reasonText.optional(),
  }),
  responses: { 200: result },
});

export const endFreeze = commandOperation({
  method: 'DELETE',
  path: '/freezes',
  summary: 'End freezes',
  access: 'operator',
  rejectsBody: true,
  query: requireReasonWithForce(
    z.strictObject({
      services: servicesParameter,
      force: flag.describe('Skips the guards.'),
      reason: reasonText.optional().describe('Required with `force`.'),
      dry_run: dryRun,
    }),
  ),
  responses: { 200: result },
});
