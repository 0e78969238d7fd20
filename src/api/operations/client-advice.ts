/** What the measured latencies show about providers and countries: where their clients go, and where they would be served faster. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../base/values/scalars.ts';
import { adviceRowSchema, shareSchema } from '../../history/shapes/client-advice.ts';
import { readOperation } from './operation.ts';

export const getClientAdvice = readOperation({
  path: '/geo/advice',
  summary: 'List providers and countries by what another region would gain',
  query: z.strictObject({
    service: serviceName.optional().describe('A name with `geolocation` or `learned_latency`. Default: the first of them.'),
    limit: z.coerce.number().int().min(1).max(1_000).default(100).describe('Providers to list. All countries are listed.'),
  }),
  responses: {
    200: z.strictObject({
      service: z.string().nullable().describe('Null: no name selects regions by the client.'),
      algorithm: z.string().nullable(),
      services: z.array(z.string()).describe('The first 1,000 names with `geolocation` or `learned_latency`.'),
      regions: z
        .array(z.strictObject({ name: z.string(), coordinates: z.array(z.number()).nullable() }))
        .describe('Regions of the name, with latitude and longitude.'),
      inactive_regions: z
        .array(z.string())
        .describe('Regions without an active server now. The rows assume that all regions are available.'),
      networks: z.int().describe('Client networks with a measurement that counts.'),
      measured_share: shareSchema
        .nullable()
        .describe('Share of the answers of all names with `learned_latency` that a measurement decided, since this node started.'),
      saved_ms: z.number().nullable().describe('Estimate of what such an answer saved against the configured places.'),
      missing: z.array(z.string()).describe('One sentence for each thing that limits the advice, with its remedy.'),
      providers: z.array(adviceRowSchema).describe('Providers within a country; the greatest product of demand and gain first.'),
      provider_count: z.int(),
      countries: z.array(adviceRowSchema),
      generated_at: isoTime,
    }),
  },
});
