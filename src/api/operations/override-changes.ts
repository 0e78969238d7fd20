/** Reads, sets and clears the override of one target. */

import { z } from 'zod';
import { apiLimits } from '../http/limits.ts';
import { commandOperation, dryRun, executed, reasonText, requireReasonWithForce } from './command-fields.ts';
import { durationUpTo, flag, textLine } from './fields.ts';
import { readOperation } from './operation.ts';
import { overrideSchema } from './overrides.ts';
import { overridePath } from './targets.ts';

const expiresIn = durationUpTo(apiLimits.expiresInMsMax, 'expected at most 3650d; omit it for a permanent override');

/** This API's body, `{action, reason}`, or the original's, `{healthy, reason, source}`. */
const setBody = z
  .strictObject({
    action: z.enum(['up', 'down', 'drain'], 'expected up, down or drain').optional(),
    healthy: z.boolean().optional().describe('Field of the original. true: `up`, false: `down`.'),
    reason: reasonText,
    source: textLine(200).optional().describe('Client name for the log. Required with `healthy`.'),
    expires_in: expiresIn.optional().describe('Duration, such as 10m. Default: until it is cleared.'),
  })
  .superRefine(({ action, healthy, source }, context) => {
    const problem = (field: string, message: string) => context.addIssue({ code: 'custom', path: [field], message });
    if (action === undefined && healthy === undefined) problem('action', 'expected up, down or drain');
    if (action !== undefined && healthy !== undefined) problem('healthy', 'expected either action or healthy, not both');
    if (healthy !== undefined && source === undefined) problem('source', 'expected the name of the client');
  });

export const getOverride = readOperation({
  path: '/overrides/:service/:target',
  summary: 'Get an override',
  params: overridePath,
  responses: { 200: overrideSchema },
});

export const setOverride = commandOperation({
  method: 'PUT',
  path: '/overrides/:service/:target',
  summary: 'Set an override: up, down or drain',
  access: 'operator',
  params: overridePath,
  query: z.strictObject({
    only_this_node: flag.describe('Peers do not receive the change.'),
    force: flag.describe('Skips the protection of the last healthy server.'),
    dry_run: dryRun,
  }),
  body: setBody,
  responses: {
    200: overrideSchema.extend(executed),
  },
});

export const clearOverride = commandOperation({
  method: 'DELETE',
  path: '/overrides/:service/:target',
  summary: 'Clear an override',
  access: 'operator',
  params: overridePath,
  query: requireReasonWithForce(
    z.strictObject({
      reason: reasonText.optional().describe('Required with `force`.'),
      only_this_node: flag.describe('Peers do not receive the change.'),
      force: flag.describe('Skips the protection of the last healthy server.'),
      dry_run: dryRun,
    }),
  ),
  responses: { 204: z.undefined().describe('The override is cleared.') },
});
