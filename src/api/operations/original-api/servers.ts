/** Servers with the paths and field names of the original. Fields without effect there have none here; unknown values are null. */

import { z } from 'zod';
import { address } from '../../../base/values/addresses.ts';
import { healthCheckTypes } from '../../../base/values/check-types.ts';
import { parsedText } from '../../../base/values/parsed-text.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import type { Endpoint } from '../../../projections/servers/endpoint.ts';
import { changeFields, commandHeaders, commandOperation } from '../command-fields.ts';
import { effectiveStatus, regionName, textLine, weight } from '../fields.ts';
import { operation, readOperation } from '../operation.ts';
import { parseTarget } from '../targets.ts';

const nanoseconds = z.int().describe('Nanoseconds.');
export const healthCheckSchema = z.strictObject({
  enabled: z.boolean(),
  type: z.enum(healthCheckTypes),
  path: z.string(),
  interval: nanoseconds,
  timeout: nanoseconds,
  healthy_threshold: z.int(),
  unhealthy_threshold: z.int(),
});

const statusSchema = z.strictObject({
  healthy: z.boolean(),
  last_check: isoTime.optional(),
  last_healthy: isoTime.optional(),
  consecutive_failures: z.int(),
  consecutive_successes: z.int(),
  last_error: z.string().optional(),
  response_time_ms: z.number().optional(),
});

const alwaysNull = z.null().describe('Always null.');
export const serverSchema = z.strictObject({
  id: z.string().describe('name:address:port, an IPv6 address in brackets.'),
  name: z.string().describe('The load-balanced name.'),
  address: z.string(),
  port: z.int(),
  protocol: z.enum(healthCheckTypes).nullable().describe('Type of health check.'),
  weight: z.int(),
  priority: alwaysNull,
  region: z.string(),
  enabled: z.boolean().describe('Whether its weight is more than 0.'),
  healthy: z.boolean(),
  metadata: z.strictObject({
    service: z.string(),
    source: z.enum(['static', 'agent', 'api']),
    effective_status: effectiveStatus,
    agent_healthy: z.boolean().nullable().describe('Health as reported by the agent; null: no report.'),
    agent_last_seen: isoTime.nullable(),
    validation_check: isoTime.nullable().describe('Time of the last health check; null: never.'),
    smoothed_latency: alwaysNull,
  }),
  created_at: isoTime,
  updated_at: isoTime,
  health_check: healthCheckSchema.optional(),
  status: statusSchema,
});

/** `service:address:port`. */
function parseId(text: string): (Endpoint & { readonly service: string }) | undefined {
  const colon = text.indexOf(':');
  const service = colon > 0 ? serviceName.safeParse(text.slice(0, colon)).data : undefined;
  const target = parseTarget(text.slice(colon + 1));
  return service === undefined || target?.port == null ? undefined : { service, address: target.address, port: target.port };
}

const id = parsedText(parseId, () => 'expected NAME:ADDRESS:PORT, with an IPv6 address in brackets');

const yesOrNo = z.enum(['true', 'false'], 'expected true or false').optional();

/** Fields that the original accepts without any effect; they have none here either. */
const ignoredFields = Object.fromEntries(
  [
    'id',
    'name',
    'protocol',
    'priority',
    'enabled',
    'healthy',
    'description',
    'tags',
    'metadata',
    'created_at',
    'updated_at',
    'health_check',
    'status',
  ].map((field) => [field, z.unknown().optional()]),
);

const updateBody = z.strictObject({
  ...ignoredFields,
  address: z.unknown().optional(),
  port: z.unknown().optional(),
  weight: weight.optional(),
  region: regionName.optional(),
});

const one = z.strictObject({ server: serverSchema });
const params = z.strictObject({ id });

export const updateOriginalServer = operation({
  method: 'PATCH',
  path: '/servers/:id',
  summary: 'Update the weight or region of a server',
  access: 'operator',
  params,
  headers: commandHeaders,
  body: updateBody,
  responses: { 200: one },
});

export const putOriginalServer = operation({ ...updateOriginalServer, method: 'PUT' });

export const listOriginalServers = readOperation({
  path: '/servers',
  summary: 'List servers (route of the original)',
  takesTurns: true,
  query: z.strictObject({ region: textLine(100).optional(), enabled: yesOrNo, healthy: yesOrNo }),
  responses: { 200: z.strictObject({ servers: z.array(serverSchema), total: z.int(), generated_at: isoTime }) },
});

export const addOriginalServer = operation({
  method: 'POST',
  path: '/servers',
  summary: 'Register a server (route of the original)',
  access: 'operator',
  headers: commandHeaders,
  body: z.strictObject({
    ...ignoredFields,
    address,
    port,
    region: regionName.optional().describe('Optional if the name has only one.'),
    weight: weight.default(100).describe('0 counts as 1, as in the original.'),
    service: textLine(253).optional().describe('The load-balanced name, if `metadata` has none.'),
    name: textLine(253).optional().describe('The load-balanced name, if neither `metadata` nor `service` has one.'),
    metadata: z.looseObject({ service: z.string().optional() }).optional(),
  }),
  responses: { 201: one },
});

export const getOriginalServer = readOperation({
  path: '/servers/:id',
  summary: 'Get a server (route of the original)',
  params,
  responses: { 200: one },
});

export const removeOriginalServer = operation({
  method: 'DELETE',
  path: '/servers/:id',
  summary: 'Deregister a server that is not in the configuration',
  access: 'operator',
  params,
  headers: commandHeaders,
  responses: { 204: z.undefined().describe('The server is deregistered.') },
});

export const getOriginalHealthCheck = readOperation({
  path: '/servers/:id/health-check',
  summary: 'Get the health check settings of a server',
  params,
  responses: { 200: z.strictObject({ server_id: z.string(), health_check: healthCheckSchema.nullable() }) },
});

const duration = z
  .int()
  .min(1_000_000, 'expected nanoseconds, at least 1000000')
  .multipleOf(1_000_000, 'expected whole milliseconds, in nanoseconds');

export const putOriginalHealthCheck = commandOperation({
  method: 'PUT',
  path: '/servers/:id/health-check',
  summary: 'Change health check settings of a server; the others stay (route of the original)',
  access: 'operator',
  params,
  body: healthCheckSchema.extend({ interval: duration, timeout: duration }).partial(),
  responses: { 200: getOriginalHealthCheck.responses[200].extend(changeFields) },
});
