/** The status of all regions at any moment, and the optional features that are in use. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { regionSummariesSchema } from '../../../history/region-summaries.ts';
import { featuresSchema } from '../../../history/used-features.ts';
import { flag, momentText } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const getRegionSummaries = readOperation({
  path: '/state/regions',
  summary: 'Get the status of all regions at any moment',
  takesTurns: true,
  query: z.strictObject({
    at: momentText.optional().describe('Moment: a time, `-10m` or a position. Default: now.'),
    hosts: flag.describe('Lists the hosts of each region.'),
  }),
  responses: { 200: regionSummariesSchema.extend({ generated_at: isoTime }) },
});

export const getFeatures = readOperation({
  path: '/features',
  summary: 'Get which optional features are in use',
  responses: { 200: featuresSchema },
});
