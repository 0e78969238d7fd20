/** Figures of this node, now and at earlier moments, in the format of the original. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { figuresSchema, pastFiguresSchema } from '../../../history/counts-over-time.ts';
import { momentText, numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

const overviewSchema = figuresSchema.extend({
  timestamp: isoTime,
  uptime_seconds: z.int(),
  queries_per_sec: z.number().describe('Mean of the last minutes.'),
  dnssec_enabled: z.boolean(),
  gossip_enabled: z.boolean(),
});

export const getMetricsOverview = readOperation({
  path: '/metrics/overview',
  summary: 'Get figures of this node (route of the original)',
  takesTurns: true,
  responses: { 200: z.strictObject({ overview: overviewSchema }) },
});

export const getMetricsHistory = readOperation({
  path: '/metrics/history',
  summary: 'Get figures of this node at earlier moments (route of the original)',
  takesTurns: true,
  query: z.strictObject({
    start_time: momentText.optional().describe('Default: an hour before the end, or the beginning of the log.'),
    end_time: momentText.optional().describe('Default: now.'),
    points: numberIn(2, 500).default(60).describe('Number of moments, evenly spaced.'),
  }),
  responses: {
    200: z.strictObject({
      history: z.array(pastFiguresSchema).describe('Oldest first. Moments when the node was not running are left out.'),
      generated_at: isoTime,
    }),
  },
});
