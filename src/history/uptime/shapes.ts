/** The schemas of uptime and incidents. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';

const share = z.number().nullable().describe('Share of the time up or degraded, from 0 to 1, without maintenance and gaps; null: no data.');
const meanMs = z.number().nullable();
export const figures = z.strictObject({
  from: isoTime,
  to: isoTime,
  uptime: share,
  seconds: z.strictObject({ up: z.number(), degraded: z.number(), down: z.number(), maintenance: z.number(), no_data: z.number() }),
  response_ms: z
    .strictObject({ p50: z.number(), p95: z.number(), p99: z.number() })
    .nullable()
    .describe('Percentiles of successful checks, within 2%; null: there is none.'),
});
const phasesMs = z.strictObject({ dns: meanMs, connect: meanMs, tls: meanMs, first_byte: meanMs, transfer: meanMs });

export const uptimeSchema = figures.extend({
  steps: z.array(figures.extend({ phases_ms: phasesMs.nullable().describe('Means of successful checks.') })),
});

export const incidentsSchema = z.strictObject({
  incidents: z
    .array(
      z.strictObject({
        start: isoTime,
        end: isoTime.nullable().describe('null: it continues.'),
        status: z.enum(['down', 'degraded']),
        cause: z.string().describe('Of its first check.'),
      }),
    )
    .describe('Newest first, at most 1,000.'),
  total: z.int().describe('Incidents in the period.'),
});

export const stripsSchema = z.strictObject({
  from: isoTime,
  to: isoTime,
  monitors: z.array(
    z.strictObject({
      id: z.string(),
      uptime: share,
      strip: z.string().describe('For each step the first state that occurs in it: d down, s degraded, m maintenance, u up, - no data.'),
    }),
  ),
});
