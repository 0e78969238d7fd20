/** Servers with the paths and field names of the original: their status, overrides, a summary and an immediate check. */

import { z } from 'zod';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import { commandHeaders, reasonText, requireReasonWithForce } from '../command-fields.ts';
import { effectiveStatus, flag, numberIn, textLine } from '../fields.ts';
import { operation, readOperation } from '../operation.ts';
import { overrideEffectFields } from '../overrides.ts';

export const backendSchema = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  weight: z.int(),
  agent_id: z.string().nullable().describe('Agent that reports about the server; null: none.'),
  agent_unauthenticated: z
    .literal(true)
    .optional()
    .describe('The agent is one of the original OpenGSLB, which has no identity. Omitted otherwise.'),
  region: z.string(),
  effective_status: effectiveStatus,
  agent_healthy: z.boolean().nullable().describe('Health as reported by the agent; null: no report.'),
  agent_last_seen: isoTime.nullable(),
  validation_healthy: z.boolean().optional().describe('Result of the health checks. Omitted if never checked.'),
  validation_last_check: isoTime.optional(),
  validation_error: z.string().optional().describe('Error of the latest failed check.'),
  override_status: z.boolean().optional().describe('Whether the active override enables the server. Omitted without an override.'),
  override_reason: z.string().optional(),
  override_by: z.string().optional(),
  override_at: isoTime.optional(),
});

const count = z.int().nonnegative();
export const statsSchema = z.strictObject({
  total_backends: count,
  healthy_backends: count,
  unhealthy_backends: count.describe('By health checks or override; excludes draining and unknown servers.'),
  stale_backends: count,
  active_overrides: count,
  validation_enabled: z.boolean(),
  validated_backends: count.describe('Servers that were checked at least once.'),
  disagreement_count: count.describe('Servers whose health check result differs from the report of the agent.'),
  active_agents: count.describe('Agents that send heartbeats.'),
  unique_services: count,
  backends_by_service: z.record(z.string(), count),
  backends_by_region: z.record(z.string(), count),
  mode: z.literal('overwatch'),
  started_at: isoTime,
  agent_count: count,
  backend_count: count,
  healthy_count: count,
  unhealthy_count: count,
  stale_count: count,
  domain_count: count.describe('This field and those above, from `mode` on, are for the command-line tool of the original.'),
  dnssec_enabled: z.boolean(),
  generated_at: isoTime,
});

const portText = numberIn(0, 99_999, 'expected a port').pipe(port);

const unbracketed = z
  .string()
  .transform((text) => text.replace(/^\[(.*)\]$/, '$1'))
  .pipe(address);
export const backendPath = z.strictObject({ service: serviceName, address: unbracketed, port: portText });

const overrideHeaders = commandHeaders.extend({
  'x-user': textLine(200).optional().describe('Client name for the log. Ignored if the request has a token.'),
});
const force = flag.describe('Skips the protection of the last healthy server.');

const done = z.strictObject({ success: z.literal(true), message: z.string() });

export const listBackends = readOperation({
  path: '/overwatch/backends',
  summary: 'List servers (route of the original)',
  query: z.strictObject({
    service: serviceName.optional(),
    region: textLine(100).optional(),
    status: effectiveStatus.optional(),
  }),
  responses: { 200: z.strictObject({ backends: z.array(backendSchema), generated_at: isoTime }) },
});

export const getBackendStats = readOperation({
  path: '/overwatch/stats',
  summary: 'Get statistics of servers, health checks and overrides',
  takesTurns: true,
  responses: { 200: statsSchema },
});

export const validateBackends = operation({
  method: 'POST',
  path: '/overwatch/validate',
  summary: 'Run health checks now and wait for the results',
  access: 'operator',
  query: z.strictObject({ service: serviceName.optional(), address: address.optional(), port: portText.optional() }),
  responses: { 200: done },
});

export const setBackendOverride = operation({
  method: 'POST',
  path: '/overwatch/backends/:service/:address/:port/override',
  summary: 'Set an override (route of the original)',
  access: 'operator',
  params: backendPath,
  query: z.strictObject({ force }),
  headers: overrideHeaders,
  body: z.strictObject({ healthy: z.boolean().describe('true: `up`, false: `down`.'), reason: reasonText }),
  responses: { 200: done.extend(overrideEffectFields) },
});

export const clearBackendOverride = operation({
  method: 'DELETE',
  path: '/overwatch/backends/:service/:address/:port/override',
  summary: 'Clear an override if there is one (route of the original)',
  access: 'operator',
  params: backendPath,
  query: requireReasonWithForce(z.strictObject({ force, reason: reasonText.optional().describe('Required with `force`.') })),
  headers: overrideHeaders,
  responses: { 200: done },
});
