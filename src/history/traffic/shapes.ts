/** The response of `GET /traffic/history`. */
import { z } from 'zod';

const overwatchesSchema = z.object({
  included: z.array(z.string()).describe('The overwatches whose queries are counted.'),
  missing: z.array(z.object({ name: z.string(), reason: z.string() })).describe('The others; the sums are too low by their queries.'),
});

const stepSchema = z.object({
  from: z.string(),
  recorded_seconds: z.number().describe('Time of the step in which an overwatch recorded. 0: no data, which is not 0 queries.'),
  unrecorded: z
    .array(z.string())
    .describe('Included overwatches without a record of that time, or of a part. If they answered queries then, the sums are too low.'),
  regions: z.record(z.string(), z.number()).describe('Queries by the region of the answered servers. Regions without any are omitted.'),
  failed: z.number().describe('Queries for a name that got SERVFAIL, or no address because no server was available.'),
  other: z
    .number()
    .describe('All other queries: static records, other types, NXDOMAIN. With `service`: only answers with its `fallback_cname`.'),
});

export const trafficHistorySchema = z.object({
  from: z.string().describe('Start of the first step; steps begin at multiples of their length.'),
  to: z.string().describe('End of the last step.'),
  step_seconds: z.number(),
  overwatches: overwatchesSchema,
  zone_at_provider: z.literal(true).optional().describe('The provider answers the queries of clients, so they are not counted here.'),
  steps: z.array(stepSchema).describe('Divide counts by `recorded_seconds` for rates.'),
});

export type TrafficHistory = z.output<typeof trafficHistorySchema>;
export type TrafficStep = z.output<typeof stepSchema>;

export const stepsMax = 1_000;
