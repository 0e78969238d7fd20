/** The recorded DNS queries of all overwatches, in steps of time. */

import { z } from 'zod';
import { stepsMax, trafficHistorySchema } from '../../../history/traffic/shapes.ts';
import { flag, momentText, numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const stepsDefault = 120;

export const getTrafficHistory = readOperation({
  path: '/traffic/history',
  summary: 'Show DNS queries over time, by region',
  query: z.strictObject({
    from: momentText.optional().describe('Default: an hour before `to`.'),
    to: momentText.optional().describe('Default: now.'),
    steps: numberIn(1, stepsMax)
      .optional()
      .describe(`The period is divided into at most this many steps, and one more for its edges. Default: ${stepsDefault}.`),
    service: z.string().min(1).max(255).optional().describe('A name, or one of its aliases. Default: all queries.'),
    only_this_node: flag.describe('Whether the queries of peers are omitted.'),
  }),
  responses: { 200: trafficHistorySchema },
});
