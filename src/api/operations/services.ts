/** Services with their active tiers. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { familiesSchema, nodata, serviceDescription, tier } from '../../history/shapes/answers.ts';
import { servedField } from '../../history/shapes/served-records.ts';
import { commaList, flag, pageLimit } from './fields.ts';
import { readOperation } from './operation.ts';

const count = z.int().nonnegative();
export const serviceSchema = z.strictObject({
  ...serviceDescription,
  ...servedField,
  tiers: z
    .strictObject({ A: tier.nullable().optional(), AAAA: tier.nullable().optional() })
    .describe(
      'Active tier of its servers. null: none, clients receive SERVFAIL, or NODATA with `nodata`, unless it is `behind` a wildcard. Omitted: no address of that family.',
    ),
  nodata: nodata.optional(),
  active_fallback_cname: z.string().optional().describe('No server is available, and clients receive a CNAME to this name.'),
  candidates: z
    .strictObject({ healthy: count, draining: count, unknown: count, unhealthy: count, excluded: count })
    .describe('Number of addresses by tier; `excluded` addresses are not returned.'),
  kept: count.optional().describe('Addresses of the tier `healthy` that are not healthy, and are kept because no other is better.'),
  ejected: count.optional().describe('Addresses of the tier `healthy` that have left the answers as outliers.'),
  servers: count.describe('Number of servers. Several ports of one address are one candidate.'),
  families: familiesSchema.optional().describe('With `answers=true`: what clients receive.'),
});

export const listServices = readOperation({
  path: '/services',
  summary: 'List names with their active tier and candidates',
  query: z.strictObject({
    answers: flag.describe('Adds `families` to each name.'),
    names: commaList.optional().describe('Only these, separated by commas. An unknown name is left out.'),
    limit: pageLimit.unwrap().optional().describe('Only the first ones. Default: all.'),
  }),
  responses: {
    200: z.strictObject({
      services: z.array(serviceSchema),
      total: count.optional().describe('With `names` or `limit`: the number of all names.'),
      generated_at: isoTime,
    }),
  },
});
