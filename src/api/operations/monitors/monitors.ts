/** The monitors of a monitor node: their statuses, their results, and a check on request. */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { monitorStatuses } from '../../../base/values/vocabulary.ts';
import { momentText, numberIn, pageLimit } from '../fields.ts';
import { getReadyState } from '../node.ts';
import { operation, readOperation } from '../operation.ts';
import { webhookSchema } from '../webhooks/webhooks.ts';
import { pauseSchema } from './pauses.ts';

const ms = z.number().nonnegative();
const phaseMs = ms.nullable().describe('Milliseconds; null: the phase did not run.');

const result = {
  ok: z.boolean().describe('Whether the check succeeded and no critical limit was exceeded.'),
  error: z.string().nullable().describe('Reason of a failure.'),
  warning: z.string().nullable().describe('Why a successful check counts as slow.'),
  http_status: z.int().nullable(),
  address: z.string().nullable().describe('Address that the name resolved to.'),
  timings: z.strictObject({ dns: phaseMs, connect: phaseMs, tls: phaseMs, first_byte: phaseMs, transfer: phaseMs, total: ms }),
  certificate_expires_at: isoTime.nullable(),
};
export const recordedResult = z.strictObject({ scheduled_at: isoTime, started_at: isoTime, ...result });

export const monitorSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  group: z.string().nullable(),
  url: z.string().describe('With digests in place of secrets.'),
  labels: z.record(z.string(), z.string()),
  source: z.enum(['configuration', 'database']),
  status: z.enum(monitorStatuses),
  since: isoTime,
  reason: z.string().describe('Reason of the status, as a sentence.'),
  failing: z.boolean().describe('Whether the newest check failed, although too few did for the status down.'),
  causes: z.array(z.int()).describe('Positions of the results that caused it.'),
  maintenance: z.boolean().describe('Whether a maintenance window or a pause suppresses notifications now.'),
  pause: pauseSchema,
  last: recordedResult.nullable().describe('The newest result; null: none.'),
  missed_checks: z.int().describe('Scheduled checks that did not run.'),
});

export const leaseSchema = z.strictObject({
  state: z
    .enum(['holder', 'unconfirmed', 'standby', 'unknown'])
    .describe(
      '`holder`: this node runs the monitors. `unconfirmed`: it does, but the store is unreachable, so other nodes may too. `standby`: another node does. `unknown`: the store has not answered.',
    ),
  holder: z.string().optional().describe('The active node.'),
});

const idPath = z.strictObject({ id: z.string().min(1) });

const readySchema = z.strictObject({
  ready: z.boolean(),
  message: z.string().optional().describe('What is not ready.'),
  lease: leaseSchema.shape.state,
  log_ready: z.boolean().describe('Whether the log can be written. Checks go on without it.'),
});

export const getMonitorReadyState = { ...getReadyState, responses: { 200: readySchema, 503: readySchema } };

export const listMonitors = readOperation({
  path: '/monitors',
  summary: 'List monitors with their statuses',
  query: z.strictObject({ status: z.enum(monitorStatuses).optional() }),
  responses: {
    200: z.strictObject({
      monitors: z.array(monitorSchema),
      lease: leaseSchema,
      shared_history: z.boolean().describe('Whether uptime and incidents include the checks of other nodes, from PostgreSQL.'),
      webhooks: z.array(webhookSchema),
      generated_at: isoTime,
    }),
  },
});

export const getMonitor = readOperation({
  path: '/monitors/:id',
  summary: 'Get a monitor with its settings',
  params: idPath,
  responses: { 200: monitorSchema.extend({ settings: z.looseObject({}), lease: leaseSchema, generated_at: isoTime }) },
});

export const runMonitor = operation({
  method: 'POST',
  path: '/monitors/:id/run',
  summary: 'Run the check of a monitor now, without recording the result',
  access: 'operator',
  params: idPath,
  responses: { 200: z.strictObject(result) },
});

export const listMonitorResults = readOperation({
  path: '/monitors/:id/results',
  summary: 'List results of a monitor in pages',
  takesTurns: true,
  params: idPath,
  query: z.strictObject({
    from: momentText.optional().describe('Default: an hour ago.'),
    to: momentText.optional().describe('Default: now.'),
    after: numberIn(0, Infinity, 'expected `next` of the previous page').optional().describe('`next` of the previous page.'),
    limit: pageLimit,
  }),
  responses: {
    200: z.strictObject({
      results: z.array(recordedResult),
      missed: z.array(z.strictObject({ from: isoTime, to: isoTime, checks: z.int(), reason: z.string() })),
      next: z.int().nullable().describe('For the next page. An empty page does not mean the end. null: the period is complete.'),
    }),
  },
});
