/** How long clients took to leave in past drains, by service. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { readOperation } from '../operation.ts';

const leftAfter = (percent: number) =>
  z.int().nullable().describe(`Until ${percent} % of the clients had left; null: never reached, or too few connections to tell.`);

const drainDecayAnswer = z.strictObject({
  services: z
    .array(
      z.strictObject({
        service: z.string(),
        ttl: z.int(),
        drains: z.int().describe('The last measured drains. Each figure is the longest of them.'),
        p50_seconds: leftAfter(50),
        p95_seconds: leftAfter(95),
        p99_seconds: leftAfter(99),
        not_reached_in_seconds: z.int().nullable().describe('If a figure was never reached: for how long that drain was measured.'),
        last_at: isoTime,
      }),
    )
    .describe('Those with a measured drain.'),
  generated_at: isoTime,
});

export const getDrainDecay = readOperation({
  path: '/drain-decay',
  summary: 'Get how long clients took to leave in past drains',
  takesTurns: true,
  query: z.strictObject({
    service: serviceName.optional(),
    region: z.string().optional().describe('Only names that use this region.'),
  }),
  responses: { 200: drainDecayAnswer },
});
