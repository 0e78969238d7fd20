/** The freezes of a node, and what they hold back. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { healthStatuses } from '../../../base/values/vocabulary.ts';
import { statusSchema } from '../../../history/shapes/answers.ts';
import { readOperation } from '../operation.ts';
import { originFields } from '../traffic-moves.ts';

/** How many servers a freeze lists. */
export const heldBackMax = 100;

export const freezeSchema = z.strictObject({
  service: z.string().nullable().describe('null: all names.'),
  derived_names: z.array(z.string()).optional().describe('Of a wildcard: the names of Kubernetes clusters that are frozen with it.'),
  ...originFields,
  expires_at: isoTime.describe('Expiry by the system clock.'),
  held_back: z
    .array(
      z.strictObject({
        service: z.string(),
        address: z.string(),
        port: z.int(),
        status: z.enum(healthStatuses).describe('The status that answers use.'),
        observed: statusSchema,
      }),
    )
    .describe(`The first ${heldBackMax} servers that would have another status on this overwatch without a freeze.`),
  held_back_count: z.int(),
});

export const listFreezes = readOperation({
  path: '/freezes',
  summary: 'List freezes and what they hold back',
  takesTurns: true,
  responses: { 200: z.strictObject({ freezes: z.array(freezeSchema), generated_at: isoTime }) },
});
