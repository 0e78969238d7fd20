/** The DNS queries of the last minutes, by service and answer. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { readOperation } from './operation.ts';

/** Those with the most queries; `queries` counts all. */
export const namesMax = 1_000;

const count = z.int().nonnegative();
export const answerSchema = z.strictObject({
  address: z.string().describe('First address of the answer, to which clients usually connect.'),
  region: z
    .string()
    .nullable()
    .optional()
    .describe('Client region of the answer; null: the default answer. Omitted: all clients get the same.'),
  queries: count,
  share: z.number().min(0).max(1).describe('Share of the queries for the same name and address family.'),
});

export const getRecentTraffic = readOperation({
  path: '/traffic',
  summary: 'Show recent DNS queries by name and answer',
  responses: {
    200: z.strictObject({
      seconds: count.describe('Period in which the queries arrived: at most five minutes.'),
      queries: count.describe('Queries that this node answered with addresses of names.'),
      services: z
        .array(z.strictObject({ name: z.string().describe('Name or alias.'), queries: count, answers: z.array(answerSchema) }))
        .describe(`The ${namesMax} names with the most queries.`),
      generated_at: isoTime,
    }),
  },
});
