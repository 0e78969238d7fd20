/** Whether the loss of any one region would be survived. The probe of the node itself is `/api/v1/ready`. */

import { z } from 'zod';
import { exact } from '../../base/values/response-marks.ts';
import { isoTime, serviceName } from '../../base/values/scalars.ts';
import { commaList, flag, momentText } from './fields.ts';
import { readOperation } from './operation.ts';

const result = exact(
  z.enum(['ready', 'not_ready', 'unknown']).describe('unknown: no problem was found, but not everything could be judged.'),
);
const names = z.strictObject({ count: z.int(), names: z.array(z.string()).describe('The first 100, the busiest first.') });

export const compactRowsMax = 10;

const regionLoad = z.strictObject({
  region: z.string(),
  share_before: z.number().describe('Its share of the demand now, from 0 to 1.'),
  share: z.number().describe('Its share after the loss.'),
  load: z.number().describe('After the loss, in the unit of the `weight` of regions.'),
  capacity: z.number().nullable().describe('Of its healthy servers, in the same unit; null: the region has no `capacity`.'),
  overloaded: z.boolean(),
});

const loss = z.strictObject({
  region: z.string().describe('The region whose servers fail.'),
  result,
  summary: z.string(),
  share_before: z.number().describe('The share of the demand that the lost region has now.'),
  full_load: z.number().describe('The load that the lost region would have with all the demand; 0: not known.'),
  capacity: regionLoad.shape.capacity,
  share_unserved: z.number().describe('The share of the demand that would reach no working server.'),
  regions: z.array(regionLoad).describe('The remaining regions. `compact` limits them.'),
  without_address: names.describe('Names that would give clients no working address, or none of one family, including the next three.'),
  dead_addresses: names.describe('Names that would keep answering with addresses of failed servers.'),
  only_drained: names.describe('Names that would answer with draining servers, which may be stopped.'),
  single_region: names.describe('Names that have no other region.'),
  without_allowed_region: z
    .strictObject({
      count: z.int(),
      clients: z.array(z.strictObject({ service: z.string(), client: z.string().nullable().describe('null: of an unknown place.') })),
    })
    .describe('Clients whose `allowed_regions` have no working server, although other regions have.'),
  ignored: names.describe('Names with one of these problems that the request accepts. They are in no other list.'),
  move_seconds: z
    .strictObject({
      detection: z.number().describe('Until the health checks have failed often enough.'),
      clients: z.number().describe('From then until clients have left.'),
      total: z.number(),
      measured: z.boolean().describe('Whether `clients` is from past drains (95 % had left); otherwise it is the TTL.'),
      service: z.string().describe('The slowest name, which these times are of.'),
    })
    .nullable()
    .describe('null: no client would move.'),
});

export const readinessAnswer = z.strictObject({
  result,
  summary: z.string(),
  demand: z
    .strictObject({
      from: isoTime,
      to: isoTime,
      source: z.enum(['queries', 'connections', 'mixed']),
      queries: z.number(),
      overwatches: z.strictObject({
        included: z.array(z.string()),
        missing: z.array(z.strictObject({ name: z.string(), reason: z.string() })),
      }),
    })
    .nullable()
    .describe('The busiest period. null: too few queries are recorded, and shares are estimated from the weights of regions.'),
  assumptions: z.array(z.string()),
  unknowns: z.array(z.strictObject({ text: z.string(), remedy: z.string() })).describe('What could not be judged.'),
  losses: z.array(loss),
  generated_at: isoTime,
});

export type ReadinessAnswer = z.output<typeof readinessAnswer>;
export type RegionLossAnswer = ReadinessAnswer['losses'][number];

export const getReadiness = readOperation({
  path: '/readiness',
  summary: 'Judge the loss of each region',
  takesTurns: true,
  query: z.strictObject({
    from: momentText.optional().describe('Beginning of the period whose busiest demand is used. Default: 7 days before its end.'),
    to: momentText.optional().describe('Default: now.'),
    region: z.string().optional().describe('Only the loss of this region.'),
    ignore: commaList
      .pipe(z.array(serviceName))
      .optional()
      .describe('Names that may lose their addresses, separated by commas. Their load still counts.'),
    ignore_single_region: flag.describe('The same for all names that have one region.'),
    compact: flag.describe(
      `Where more than ${compactRowsMax} regions remain, list only the ${compactRowsMax} whose share changes most, overloaded ones first. Otherwise the response has a row for each pair of regions.`,
    ),
  }),
  responses: { 200: readinessAnswer },
});
