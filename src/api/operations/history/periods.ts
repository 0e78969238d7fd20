/** What differs between two moments, and what happened between them. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { differencesSchema } from '../../../history/shapes/differences.ts';
import { timelineSchema } from '../../../history/shapes/timeline.ts';
import { momentText, pageLimit } from '../fields.ts';
import { readOperation } from '../operation.ts';

const rangeQuery = {
  from: momentText.describe('First moment.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
};

export const getDifferences = readOperation({
  path: '/diff',
  summary: 'Get what differs between two moments',
  readsPast: true,
  takesTurns: true,
  query: z.strictObject({ ...rangeQuery, limit: pageLimit.describe('Maximum length of each list.') }),
  responses: { 200: differencesSchema.extend({ generated_at: isoTime }) },
});

export const getTimeline = readOperation({
  path: '/timeline',
  summary: 'Get changed answers with their causes, and requests of people and tools',
  readsPast: true,
  takesTurns: true,
  query: z.strictObject({
    ...rangeQuery,
    from: momentText.optional().describe('First moment. Default: an hour before the last, or the beginning of the log.'),
    service: serviceName.optional().describe('Only this name, or the one of which it is an alias now.'),
    limit: pageLimit.describe('Maximum number of entries; the newest are returned.'),
  }),
  responses: { 200: timelineSchema.extend({ generated_at: isoTime }) },
});
