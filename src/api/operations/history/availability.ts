/** Outages, and when services were available, as this overwatch saw them; and what visitors got, as all overwatches saw it. */

import { z } from 'zod';
import { isoTime, serviceName } from '../../../base/values/scalars.ts';
import { availabilitySchema, outagesSchema, servedTimeSchema } from '../../../history/availability/availability-shapes.ts';
import { commaList, momentText, numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

const servicesMax = 100;
const stepsMax = 500;

export const periodQuery = z.strictObject({
  from: momentText.optional().describe('First moment. Default: an hour before the last, or the beginning of the log.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
});
const services = commaList.pipe(z.array(serviceName).max(servicesMax, `expected at most ${servicesMax} names`));
const withTime = { generated_at: isoTime };

export const getOutages = readOperation({
  path: '/outages',
  summary: 'Get outages, one for each cause',
  readsPast: true,
  takesTurns: true,
  query: periodQuery,
  responses: { 200: outagesSchema.extend(withTime) },
});

export const getAvailability = readOperation({
  path: '/availability',
  summary: 'Get when names had healthy servers',
  readsPast: true,
  takesTurns: true,
  query: periodQuery.extend({
    services: services.describe(`Up to ${servicesMax} names, separated by commas. One that did not exist has no data.`),
    steps: numberIn(1, stepsMax).default(60).describe('Number of letters of each strip.'),
  }),
  responses: { 200: availabilitySchema.extend(withTime) },
});

export const getServedTime = readOperation({
  path: '/served-time',
  summary: 'Estimate the share of time in which visitors were served, and the errors of each incident',
  readsPast: true,
  takesTurns: true,
  query: periodQuery.extend({
    from: momentText.optional().describe('First moment. Default: 30 days before the last, or the beginning of the log.'),
    services: services
      .optional()
      .describe(`Up to ${servicesMax} names, separated by commas. Default: all that exist now, or did in the period.`),
  }),
  responses: { 200: servedTimeSchema.extend({ from: isoTime, to: isoTime, ...withTime }) },
});
