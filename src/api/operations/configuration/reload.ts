/** Reloads the configuration file without a restart. */

import { z } from 'zod';
import {
  commandOperation,
  dryRun,
  dryRunSchema,
  movedPrimaryFields,
  reasonText,
  requireReasonWithForce,
  trialSchema,
  zoneWarningFields,
} from '../command-fields.ts';
import { flag } from '../fields.ts';

const fileFields = {
  replaced_changes: z
    .array(z.string())
    .describe(
      'Changes of names and regions at run time that the file replaced or suspended, with the reasons, and applied ones that outlive the file.',
    ),
  restart_required: z.array(z.string()).describe('Changed settings that require a restart.'),
  environment_variables: z
    .array(z.string())
    .describe('Environment variables in the configuration. They keep their values until a restart.'),
};

export const reloadFile = commandOperation({
  method: 'POST',
  path: '/config/reload',
  summary: 'Reload the configuration file',
  access: 'admin',
  query: requireReasonWithForce(
    z.strictObject({
      force: flag.describe('Skips the guards, and the trial of new checks.'),
      reason: reasonText.optional().describe('For the list of changes, such as the id of a commit. Required with `force`.'),
      dry_run: dryRun,
    }),
  ),
  preview: dryRunSchema.extend(fileFields),
  responses: {
    200: z.strictObject({
      applied: z.literal(true),
      position: z.int().nullable().describe('Position of the last resulting event; null: no change.'),
      ...fileFields,
      ...zoneWarningFields,
      ...movedPrimaryFields,
      trial: trialSchema,
    }),
  },
});
