/** Changed answers as routing decisions, in the format of the original. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { momentText, pageLimit } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const decisionSchema = z.strictObject({
  id: z.string(),
  timestamp: isoTime,
  domain: z.string(),
  selected_server: z.string().describe('First address of the new answer; empty: none.'),
  outcome: z.enum(['success', 'failover', 'fallback']).describe('`failover`: other servers than before. `fallback`: no server is healthy.'),
  reason: z.string(),
});

export const listRoutingDecisions = readOperation({
  path: '/routing/decisions',
  summary: 'List changed answers (route of the original)',
  takesTurns: true,
  query: z.strictObject({
    start_time: momentText.optional().describe('Default: an hour before the end, or the beginning of the log.'),
    end_time: momentText.optional().describe('Default: now.'),
    domain: serviceName.optional(),
    limit: pageLimit,
  }),
  responses: {
    200: z.strictObject({
      decisions: z.array(decisionSchema),
      total: z.int().describe('Decisions in this period.'),
      generated_at: isoTime,
    }),
  },
});
