/** Health by server and by region, with the field names of the original, and the vantage points. */

import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';
import { statusSchema } from '../../history/shapes/answers.ts';
import { readOperation } from './operation.ts';

const phaseMs = z.number().nonnegative().nullable();

export const serverSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  region: z.string(),
  healthy: z.boolean(),
  status: z.enum(['healthy', 'unhealthy', 'unknown']),
  decided_by: statusSchema.shape.decided_by,
  health: statusSchema,
  last_check: isoTime.optional(),
  last_healthy: isoTime.optional(),
  consecutive_failures: z.int(),
  consecutive_successes: z.int(),
  last_error: z.string().optional(),
  latency_ms: z.number().optional().describe('Duration of the latest check.'),
  timings: z
    .strictObject({ dns: phaseMs, connect: phaseMs, tls: phaseMs, first_byte: phaseMs, total: z.number().nonnegative() })
    .nullable()
    .describe('Duration of each phase of the latest check, in milliseconds; null: never checked.'),
});

export const regionSchema = z.strictObject({
  name: z.string(),
  total_servers: z.int(),
  healthy_count: z.int(),
  unhealthy_count: z.int(),
  health_percent: z.number().min(0).max(100).describe('Percentage of healthy servers; 0 without servers.'),
});

const vantagePointSchema = z.strictObject({
  name: z.string(),
  url: z.string(),
  error: z.string().nullable().describe('Why it is unreachable; null: it is reachable, or was not used yet.'),
});

export const listServerHealth = readOperation({
  path: '/health/servers',
  summary: 'List health check results by server',
  responses: { 200: z.strictObject({ servers: z.array(serverSchema), generated_at: isoTime }) },
});

export const listRegionHealth = readOperation({
  path: '/health/regions',
  summary: 'List server health by region',
  takesTurns: true,
  responses: { 200: z.strictObject({ regions: z.array(regionSchema), generated_at: isoTime }) },
});

export const listVantagePoints = readOperation({
  path: '/health/vantage-points',
  summary: 'List vantage points and whether they are reachable',
  responses: { 200: z.strictObject({ vantage_points: z.array(vantagePointSchema), generated_at: isoTime }) },
});
