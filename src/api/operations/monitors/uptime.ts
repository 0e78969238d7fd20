/** The history of monitors in a period: uptime, response times and incidents. */

import { z } from 'zod';
import { incidentsSchema, stripsSchema, uptimeSchema } from '../../../history/uptime/shapes.ts';
import { momentText, numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

const stepsMax = 400;

export const periodQuery = z.strictObject({
  from: momentText.optional().describe('Default: a day before `to`.'),
  to: momentText.optional().describe('Default: now.'),
});
const stepsQuery = periodQuery.extend({
  steps: numberIn(1, stepsMax).optional().describe('Number of equal parts of the period. Default: 1.'),
});
const params = z.strictObject({ id: z.string().min(1) });

export const listUptime = readOperation({
  path: '/uptime',
  summary: 'List the uptime of all monitors',
  takesTurns: true,
  query: stepsQuery,
  responses: { 200: stripsSchema },
});

export const getUptime = readOperation({
  path: '/monitors/:id/uptime',
  summary: 'Get uptime and response times of a monitor',
  takesTurns: true,
  params,
  query: stepsQuery,
  responses: { 200: uptimeSchema },
});

export const listIncidents = readOperation({
  path: '/monitors/:id/incidents',
  summary: 'List incidents of a monitor',
  takesTurns: true,
  params,
  query: periodQuery,
  responses: { 200: incidentsSchema },
});
