/**
 * Server routes with the paths and field names of the original OpenGSLB, for existing tools. They use the same
 * servers and commands as `servers/routes.ts`. Fields without effect in the original have none here; unknown values are
 * null.
 */

import type { z } from 'zod';
import { executeChange, executeDryRun, requestEnvelope } from '../../../api/execute-command.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  addOriginalServer,
  getOriginalHealthCheck,
  getOriginalServer,
  type healthCheckSchema,
  listOriginalServers,
  putOriginalHealthCheck,
  putOriginalServer,
  removeOriginalServer,
  type serverSchema,
  updateOriginalServer,
} from '../../../api/operations/original-api/servers.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve, withStatus } from '../../../api/serve.ts';
import { collectServerRows } from '../../../api/server-rows.ts';
import { effectiveStatusText } from '../../../api/shown-values.ts';
import { formatTime } from '../../../base/format-time.ts';
import type { HealthCheckType } from '../../../base/values/check-types.ts';
import { serviceName } from '../../../base/values/scalars.ts';
import { inRequest } from '../../../base/values/schema-message.ts';
import { withoutFileOnlySettings } from '../../../events/settings/connection.ts';
import type { HealthCheck } from '../../../events/settings/health-check.ts';
import { claimOn } from '../../../projections/agents/claims.ts';
import { checkSettingsOf, isValidationEnabled, thresholdsOf } from '../../../projections/health/check-settings.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { type Endpoint, endpointText } from '../../../projections/servers/endpoint.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import { checkWithoutSecrets } from '../servers/check-schemas.ts';
import { findServer } from '../servers/routes.ts';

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

export function originalServerRoutes(api: Api, context: RouteContext): void {
  const { engine, generatedAt } = context;

  const shown = ({ service, address, port }: Endpoint & { readonly service: string }) => {
    return { server: encodeServer(engine.state, findServer(engine.state, service, address, port)) };
  };

  serve(api, listOriginalServers, async ({ query }) => {
    const servers = await collectServerRows(context, (server) => {
      const row = encodeServer(engine.state, server);
      const asShown: Readonly<Record<string, string>> = { region: row.region, enabled: String(row.enabled), healthy: String(row.healthy) };
      return Object.entries(query).every(([field, wanted]) => wanted === undefined || asShown[field] === wanted) ? row : undefined;
    });
    return { servers, total: servers.length, generated_at: generatedAt() };
  });

  serve(api, addOriginalServer, async (request, reply) => {
    const { address, port, region = null, weight, metadata, service: named, name } = request.body;
    const service = serviceOf(metadata?.service ?? named ?? name);
    const envelope = requestEnvelope(request, {
      kind: 'registerServer',
      service,
      address,
      port,
      region,
      weight: Math.max(1, weight),
      force: false,
    });
    await executeChange(context, request, envelope);
    return withStatus(reply, 201, shown({ service, address, port }));
  });

  serve(api, getOriginalServer, (request) => {
    return shown(request.params.id);
  });

  for (const operation of [putOriginalServer, updateOriginalServer]) {
    serve(api, operation, async (request) => {
      const { weight, region } = request.body;
      const envelope = requestEnvelope(request, {
        kind: 'updateServer',
        ...request.params.id,
        force: false,
        ...(weight !== undefined && { weight }),
        ...(region !== undefined && { region }),
      });
      await executeChange(context, request, envelope);
      return shown(request.params.id);
    });
  }

  serve(api, removeOriginalServer, async (request, reply) => {
    const envelope = requestEnvelope(request, {
      kind: 'deregisterServer',
      ...request.params.id,
      force: false,
    });
    await executeChange(context, request, envelope);
    return withStatus(reply, 204, undefined);
  });

  healthCheckRoutes(api, context);
}

function healthCheckRoutes(api: Api, context: RouteContext): void {
  const { state } = context.engine;
  const find = ({ service, address, port }: Endpoint & { readonly service: string }) => findServer(state, service, address, port);
  const shown = (server: Server) => ({ server_id: idOf(server), health_check: encodeCheck(state, server) ?? null });

  serve(api, getOriginalHealthCheck, ({ params }) => shown(find(params.id)));

  serve(api, putOriginalHealthCheck, async (request) => {
    const { params, query, body } = request;
    const server = find(params.id);
    const changes = changedSettings(body, encodeCheck(state, server));
    const healthCheck = Object.keys(changes).length === 0 ? {} : { healthCheck: { ...server.healthCheck, ...changes } };
    const command = { kind: 'updateServer', ...params.id, ...healthCheck, force: query.force } as const;
    const envelope = requestEnvelope(request, command);
    if (query.dry_run) return executeDryRun(context, envelope);
    const { change } = await executeChange(context, request, envelope);
    return { ...shown(find(params.id)), change };
  });
}

/** A client may send back what it has read. Equal values stay inherited from the region, and the path keeps its secret. */
function changedSettings(
  wanted: z.output<typeof putOriginalHealthCheck.body>,
  now: z.output<typeof healthCheckSchema> | undefined,
): HealthCheck {
  const changed: typeof wanted = Object.fromEntries(
    Object.entries(wanted).filter(([field, value]) => value !== Reflect.get(now ?? {}, field)),
  );
  const { enabled, type, path, interval, timeout, healthy_threshold: success, unhealthy_threshold: failure } = changed;
  if (enabled !== undefined) {
    const remedy = 'set an override, or overwatch.validation.enabled for all servers';
    throw new ApiError('request-invalid', 'body.enabled: health checks cannot be switched for one server', remedy);
  }
  const settings = {
    type,
    path,
    interval: interval && `${interval / 1_000_000}ms`,
    timeout: timeout && `${timeout / 1_000_000}ms`,
    success_threshold: success,
    failure_threshold: failure,
  };
  const parsed = checkWithoutSecrets.safeParse(
    Object.fromEntries(Object.entries(settings).filter(([, value]) => value !== undefined)),
    inRequest,
  );
  if (parsed.success) return withoutFileOnlySettings(parsed.data);
  const errors = parsed.error.issues.map((issue) => `health check setting ${issue.path.join('.')}: ${issue.message}`);
  throw new ApiError('request-invalid', errors.join('; '), 'correct the listed fields');
}

function serviceOf(named: string | undefined): string {
  const service = serviceName.safeParse(named);
  if (service.success) return service.data;
  const error = 'body.metadata.service: expected a load-balanced name, such as app.example.com';
  throw new ApiError('request-invalid', error, 'correct the listed fields');
}
