/** The measured latencies of client networks, in the format of the original. */
import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { anyQuery } from '../fields.ts';
import { operation } from '../operation.ts';

const count = z.int().nonnegative();
const latencySchema = z.strictObject({
  entries: z.array(
    z.strictObject({
      subnet: z.string(),
      backend: z.string().describe('Agent that measured it. The latency applies to all servers of its host.'),
      region: z.string(),
      ewma_ms: z.number(),
      sample_count: count,
      last_updated: isoTime,
      source: z.literal('agent'),
    }),
  ),
  count: count.describe('Number of entries in this response: the networks with the latest reports.'),
  subnet_count: count.describe('Number of all client networks.'),
  generated_at: isoTime,
});

export const listLatencies = operation({
  method: 'GET',
  path: '/overwatch/latency',
  summary: 'List measured latencies of client networks (route of the original)',
  access: 'viewer',
  query: anyQuery,
  responses: { 200: latencySchema },
});
