/**
 * Server routes with the paths and field names of the original OpenGSLB, for existing tools. They use the same
 * servers and commands as `servers.ts`. Fields without effect in the original have none here; unknown values are
 * null.
 */
import { z } from 'zod';
import { commandEnvelope, commandHeaders, executeChange } from '../../../api/execute-command.ts';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  effectiveStatus,
  effectiveStatusText,
  errorResponses,
  noQuery,
  operatorAccess,
  parseTarget,
  responses,
  routeSchema,
  textLine,
  viewerAccess,
} from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { address } from '../../../base/values/addresses.ts';
import { type HealthCheckType, healthCheckTypes } from '../../../base/values/check-types.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import { claimOn } from '../../../projections/agents/claims.ts';
import { checkSettingsOf, isValidationEnabled, thresholdsOf } from '../../../projections/health/checks.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { type Endpoint, endpointText } from '../../../projections/servers/endpoint.ts';
import { allServers, type Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import { findServer, regionName, weight } from '../servers/routes.ts';

const nanoseconds = z.int().describe('Nanoseconds.');
const healthCheckSchema = z.strictObject({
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
const serverSchema = z.strictObject({
  id: z.string().describe('service:address:port, an IPv6 address in brackets.'),
  name: z.string().describe('The service.'),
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

function encodeClaim({ claims, liveness }: State, server: Server) {
  const heardAt = server.agent === undefined ? undefined : liveness.get(server.agent)?.heardAt;
  return { agent_healthy: claimOn(claims, server)?.healthy ?? null, agent_last_seen: heardAt === undefined ? null : formatTime(heardAt) };
}

/** The server is registered, so a configuration is active. */
function encodeServer(state: State, server: Server): z.output<typeof serverSchema> {
  const { service, address, port, weight, region, source } = server;
  const check = encodeCheck(state, server);
  const status = effectiveStatusText(state, server);
  const health = healthOf(state.health, service, address, port);
  return {
    id: idOf(server),
    name: service,
    address,
    port,
    protocol: check?.type ?? null,
    weight,
    priority: null,
    region,
    enabled: weight > 0,
    healthy: status === 'healthy',
    metadata: {
      service,
      source,
      effective_status: status,
      ...encodeClaim(state, server),
      validation_check: health === undefined ? null : formatTime(health.lastAt),
      smoothed_latency: null,
    },
    created_at: formatTime(server.registeredAt),
    updated_at: formatTime(server.updatedAt),
    ...(check !== undefined && { health_check: check }),
    status: {
      healthy: status === 'healthy',
      ...(health !== undefined && { last_check: formatTime(health.lastAt), response_time_ms: health.last.totalUs / 1000 }),
      ...(health?.lastOkAt != null && { last_healthy: formatTime(health.lastOkAt) }),
      consecutive_failures: health === undefined || health.last.ok ? 0 : health.run,
      consecutive_successes: health?.last.ok ? health.run : 0,
      ...(health?.lastError && { last_error: health.lastError }),
    },
  };
}

function encodeCheck(state: State, server: Server): z.output<typeof healthCheckSchema> | undefined {
  const active = state.configuration;
  if (active === undefined) return undefined;
  const { type, path, intervalMs, timeoutMs } = checkSettingsOf(active, server);
  const { failure, success } = thresholdsOf(active, server);
  return {
    enabled: isValidationEnabled(active),
    // Only backends of agents have other types.
    type: type as HealthCheckType,
    path,
    interval: intervalMs * 1_000_000,
    timeout: timeoutMs * 1_000_000,
    healthy_threshold: success,
    unhealthy_threshold: failure,
  };
}

function idOf({ service, address, port }: Server): string {
  return `${service}:${endpointText(address, port)}`;
}

/** `service:address:port`. */
const id = z.string().transform((text, context): Endpoint & { readonly service: string } => {
  const colon = text.indexOf(':');
  const service = serviceName.safeParse(text.slice(0, colon));
  const target = parseTarget(text.slice(colon + 1));
  if (colon > 0 && service.success && target !== undefined && target.port !== null) {
    return { service: service.data, address: target.address, port: target.port };
  }
  context.issues.push({ code: 'custom', input: text, message: 'expected SERVICE:ADDRESS:PORT, with an IPv6 address in brackets' });
  return z.NEVER;
});

const yesOrNo = z.enum(['true', 'false'], 'expected true or false').optional();
const listQuery = z.strictObject({ region: textLine(100).optional(), enabled: yesOrNo, healthy: yesOrNo });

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

const createBody = z.strictObject({
  ...ignoredFields,
  address,
  port,
  region: regionName.optional().describe('Optional if the service has only one.'),
  weight: weight.default(100).describe('0 counts as 1, as in the original.'),
  service: textLine(253).optional().describe('The service, if `metadata` has none.'),
  name: textLine(253).optional().describe('The service, if neither `metadata` nor `service` names one.'),
  metadata: z.looseObject({ service: z.string().optional() }).optional(),
});
const updateBody = z.strictObject({
  ...ignoredFields,
  address: z.unknown().optional(),
  port: z.unknown().optional(),
  weight: weight.optional(),
  region: regionName.optional(),
});

export function compatServerRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;
  const one = z.strictObject({ server: serverSchema });
  const shown = ({ service, address, port }: Endpoint & { readonly service: string }) => {
    return { server: encodeServer(engine.state, findServer(engine.state, service, address, port)) };
  };

  const listAnswer = z.strictObject({ servers: z.array(serverSchema), total: z.int(), generated_at: isoTime });
  const serversRoute = routeSchema('List servers (route of the original)', listQuery, listAnswer);
  api.get('/servers', { config: viewerAccess, schema: serversRoute }, ({ query }) => {
    const servers = allServers(engine.state.registry)
      .map((server) => encodeServer(engine.state, server))
      .filter(({ region, enabled, healthy }) => {
        const asShown = { region, enabled: String(enabled), healthy: String(healthy) };
        return Object.entries(query).every(([field, wanted]) => wanted === undefined || asShown[field as keyof typeof asShown] === wanted);
      });
    return { servers, total: servers.length, generated_at: generatedAt() };
  });

  const createSchema = {
    summary: 'Register a server (route of the original)',
    querystring: noQuery,
    headers: commandHeaders,
    body: createBody,
    response: { ...errorResponses, 201: one },
  };
  api.post('/servers', { config: operatorAccess, schema: createSchema }, async (request, reply) => {
    const { address, port, region = null, weight, metadata, service: named, name } = request.body;
    const service = serviceOf(metadata?.service ?? named ?? name);
    const envelope = commandEnvelope(identityOf(request), request.headers['idempotency-key'], {
      kind: 'registerServer',
      service,
      address,
      port,
      region,
      weight: Math.max(1, weight),
      force: false,
    });
    await executeChange(context, request, envelope);
    return reply.code(201).send(shown({ service, address, port }));
  });

  const params = z.strictObject({ id });
  const getServersRoute = { summary: 'Get a server (route of the original)', params, querystring: noQuery, response: responses(one) };
  api.get('/servers/:id', { config: viewerAccess, schema: getServersRoute }, (request) => {
    return shown(request.params.id);
  });

  const updateSchema = { params, querystring: noQuery, headers: commandHeaders, body: updateBody, response: responses(one) };
  for (const method of ['PUT', 'PATCH'] as const) {
    api.route({
      method,
      url: '/servers/:id',
      config: operatorAccess,
      schema: { ...updateSchema, summary: 'Update the weight or region of a server' },
      handler: async (request) => {
        const { weight, region } = request.body;
        const envelope = commandEnvelope(identityOf(request), request.headers['idempotency-key'], {
          kind: 'updateServer',
          ...request.params.id,
          force: false,
          ...(weight !== undefined && { weight }),
          ...(region !== undefined && { region }),
        });
        await executeChange(context, request, envelope);
        return shown(request.params.id);
      },
    });
  }

  const deleteSchema = {
    summary: 'Deregister a server that is not in the configuration',
    params,
    querystring: noQuery,
    headers: commandHeaders,
    response: { ...errorResponses, 204: z.undefined().describe('The server is deregistered.') },
  };
  api.delete('/servers/:id', { config: operatorAccess, schema: deleteSchema }, async (request, reply) => {
    const envelope = commandEnvelope(identityOf(request), request.headers['idempotency-key'], {
      kind: 'deregisterServer',
      ...request.params.id,
      force: false,
    });
    await executeChange(context, request, envelope);
    return reply.code(204).send();
  });

  const checkAnswer = z.strictObject({ server_id: z.string(), health_check: healthCheckSchema.nullable() });
  const checkSchema = {
    summary: 'Get the health check settings of a server',
    params,
    querystring: noQuery,
    response: responses(checkAnswer),
  };
  api.get('/servers/:id/health-check', { config: viewerAccess, schema: checkSchema }, ({ params: { id: target } }) => {
    const server = findServer(engine.state, target.service, target.address, target.port);
    return { server_id: idOf(server), health_check: encodeCheck(engine.state, server) ?? null };
  });
}

function serviceOf(named: string | undefined): string {
  const service = serviceName.safeParse(named);
  if (service.success) return service.data;
  const error = 'body.metadata.service: expected the name of the service, such as app.example.com';
  throw new ApiError('request-invalid', error, 'correct the listed fields');
}
