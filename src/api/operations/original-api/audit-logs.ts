/**
 * The audit log of the original, read from the event log: events that a person or a tool caused. They are listed in pages, counted, or
 * exported.
 */

import { z } from 'zod';
import { isoTime } from '../../../base/values/scalars.ts';
import { momentText, numberIn } from '../fields.ts';
import { readOperation } from '../operation.ts';

export const entrySchema = z.strictObject({
  id: z.string().describe('Position of the event.'),
  timestamp: isoTime,
  action: z.string().describe('Second part of the event type, such as `set`.'),
  resource: z.string().describe('First part of the event type, such as `override`.'),
  resource_id: z.string().optional(),
  actor: z.string(),
  actor_type: z.enum(['user', 'api', 'system']),
  actor_ip: z.string().optional(),
  status: z.literal('success').describe('Rejected commands are not recorded.'),
  details: z.string(),
  request_id: z.string().optional().describe('Idempotency key.'),
});

const list = z
  .string()
  .max(1_000)
  .transform((text) => new Set(text.split(',')))
  .optional();
const selection = {
  start_time: momentText.optional().describe('Default: a day before the end, or the beginning of the log.'),
  end_time: momentText.optional().describe('Default: now.'),
  actions: list.describe('Several are separated by commas, as in the next three parameters.'),
  resources: list,
  actors: list,
  actor_types: list.describe('Default: `user,api`.'),
  search: z.string().max(200).optional().describe('Text in the details.'),
};
export const exportQuery = z.strictObject({ ...selection, format: z.enum(['json', 'csv']).default('json') });

const count = z.int().nonnegative();
const counts = z.record(z.string(), count);
const statsSchema = z.strictObject({
  total_entries: count.describe('Changes by people and tools in the whole log, as in all other fields.'),
  entries_last_24h: count,
  entries_last_7d: count,
  by_action: counts,
  by_resource: counts,
  by_status: counts,
  by_actor_type: counts,
  top_actors: z.array(z.strictObject({ actor: z.string(), count })).describe('The ten with the most entries.'),
  retention_days: z.number().nullable().describe('`log.retention`. If the log reaches `log.max_bytes`, entries are deleted earlier.'),
  oldest_entry: isoTime.optional(),
  newest_entry: isoTime.optional(),
});

export const listAuditLogs = readOperation({
  path: '/audit-logs',
  summary: 'List changes by people and tools (route of the original)',
  takesTurns: true,
  query: z.strictObject({
    ...selection,
    limit: numberIn(0, 1_000).default(100),
    offset: numberIn(0, 100_000).default(0),
    sort_order: z.enum(['asc', 'desc']).default('desc'),
  }),
  responses: {
    200: z.strictObject({
      entries: z.array(entrySchema),
      total: z.int().describe('Matching entries in this period.'),
      generated_at: isoTime,
    }),
  },
});

export const countAuditLogs = readOperation({
  path: '/audit-logs/stats',
  summary: 'Count changes by people and tools (route of the original)',
  takesTurns: true,
  responses: { 200: z.strictObject({ stats: statsSchema, generated_at: isoTime }) },
});

export const exportAuditLogs = readOperation({
  path: '/audit-logs/export',
  summary: 'Download changes by people and tools (route of the original)',
  takesTurns: true,
  query: exportQuery,
  responses: { 200: z.undefined().describe('All matching entries, oldest first: a JSON array, or lines of comma-separated values.') },
});

export const getAuditLog = readOperation({
  path: '/audit-logs/:id',
  summary: 'Get one change (route of the original)',
  params: z.strictObject({ id: numberIn(1, Infinity, 'expected the id of an entry') }),
  responses: { 200: z.strictObject({ entry: entrySchema }) },
});
