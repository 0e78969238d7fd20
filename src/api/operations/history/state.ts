/** The whole state of an overwatch at any moment. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { overviewSchema, serviceStatuses } from '../../../history/shapes/overview.ts';
import { momentText, numberIn, pageLimit } from '../fields.ts';
import { readOperation } from '../operation.ts';

const stateQuery = z.strictObject({
  at: momentText.optional().describe('Moment: a time, `-10m` or a position. Default: now.'),
  service: serviceName.optional().describe('Only this name.'),
  limit: pageLimit.describe('Maximum number of names, and of causes; `totals` counts all.'),
  search: z.string().max(253).optional().describe('Lists only names that contain this text.'),
  status: z.enum(serviceStatuses).optional().describe('Lists only names with this worst problem. `problem`: critical or warning.'),
  region: z.string().max(253).optional().describe('Lists only names that use this region.'),
  offset: numberIn(0, Infinity, 'expected a number from 0 on').optional().describe('Number of listed names that are skipped. Default: 0.'),
});

export const getState = readOperation({
  path: '/state',
  summary: 'Get the whole state at any moment, with the worst problems first',
  takesTurns: true,
  query: stateQuery,
  responses: { 200: overviewSchema.extend({ generated_at: isoTime }) },
});
