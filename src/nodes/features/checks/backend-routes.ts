/**
 * Backend routes with the paths and field names of the original OpenGSLB: backends, their status, overrides, a
 * summary and an immediate check. All values come from the effective status that DNS uses. Values that only an agent
 * can report are null without an agent.
 */
import { z } from 'zod';
import { commandEnvelope, commandHeaders, executeChange, reasonText, requireReasonWithForce } from '../../../api/execute-command.ts';
import { identityOf, namedBy } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import { apiLimits } from '../../../api/http/limits.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  effectiveStatus,
  effectiveStatusText,
  flag,
  noQuery,
  operatorAccess,
  responses,
  routeSchema,
  textLine,
  viewerAccess,
} from '../../../api/http/shapes.ts';
import { rejectLimited } from '../../../api/http/token-limits.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { address } from '../../../base/values/addresses.ts';
import { isoTime, port, serviceName } from '../../../base/values/scalars.ts';
import type { HealthChecker } from '../../../inputs/health/health-checker.ts';
import type { ScheduledCheck, ServerCheckResult } from '../../../inputs/health/shared-checks.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { claimOn } from '../../../projections/agents/claims.ts';
import { isValidationEnabled } from '../../../projections/health/checks.ts';
import { healthOf } from '../../../projections/health/health.ts';
import { decidingOverride } from '../../../projections/overrides/overrides.ts';
import { isUnauthenticated } from '../../../projections/servers/effective-status.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import { allServers, type Server, serverOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

const backendSchema = z.strictObject({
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

function encodeBackend(state: State, server: Server): z.output<typeof backendSchema> {
  const { service, address, port, weight, region, agent } = server;
  const heardAt = agent === undefined ? undefined : state.liveness.get(agent)?.heardAt;
  const health = healthOf(state.health, service, address, port);
  const override = decidingOverride(state.overrides, service, address, port);
  return {
    service,
    address,
    port,
    weight,
    agent_id: agent ?? null,
    region,
    ...(isUnauthenticated(state, server) && { agent_unauthenticated: true as const }),
    effective_status: effectiveStatusText(state, server),
    agent_healthy: claimOn(state.claims, server)?.healthy ?? null,
    agent_last_seen: heardAt === undefined ? null : formatTime(heardAt),
    ...(health !== undefined && { validation_healthy: health.status === 'healthy', validation_last_check: formatTime(health.lastAt) }),
    ...(health?.lastError && { validation_error: health.lastError }),
    ...(override !== undefined && {
      override_status: override.action === 'up',
      override_reason: override.reason,
      override_by: override.actor?.name ?? override.authority,
      override_at: formatTime(override.at),
    }),
  };
}

const count = z.int().nonnegative();
const statsSchema = z.strictObject({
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

function encodeStats(state: State): Omit<z.output<typeof statsSchema>, 'generated_at' | 'started_at'> {
  const servers = allServers(state.registry);
  const backends = servers.map((server) => encodeBackend(state, server));
  const withStatus = (status: string) => backends.filter((backend) => backend.effective_status === status).length;
  const [total, healthy, unhealthy, stale] = [backends.length, withStatus('healthy'), withStatus('unhealthy'), withStatus('stale')];
  const agents = [...state.trust.values()].filter((pin) => agentStatusOf(state, pin) === 'healthy').length;
  return {
    total_backends: total,
    healthy_backends: healthy,
    unhealthy_backends: unhealthy,
    stale_backends: stale,
    active_overrides: [...state.overrides.values()].reduce((sum, ofService) => sum + ofService.size, 0),
    validation_enabled: isValidationEnabled(state.configuration),
    validated_backends: backends.filter((backend) => backend.validation_healthy !== undefined).length,
    disagreement_count: backends.filter(disagrees).length,
    active_agents: agents,
    unique_services: new Set(servers.map(({ service }) => service)).size,
    backends_by_service: countByName(servers.map(({ service }) => service)),
    backends_by_region: countByName(servers.map(({ region }) => region)),
    mode: 'overwatch',
    agent_count: agents,
    backend_count: total,
    healthy_count: healthy,
    unhealthy_count: unhealthy,
    stale_count: stale,
    domain_count: state.configuration?.domains.size ?? 0,
    dnssec_enabled: state.configuration?.configuration.overwatch.dnssec.enabled ?? false,
  };
}

function disagrees({ agent_healthy: claimed, validation_healthy: validated }: z.output<typeof backendSchema>): boolean {
  return claimed !== null && validated !== undefined && claimed !== validated;
}

/** How often each name occurs. From entries, so that a region may be called `__proto__`. */
function countByName(names: readonly string[]): Record<string, number> {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return Object.fromEntries(counts);
}

const listQuery = z.strictObject({
  service: serviceName.optional(),
  region: textLine(100).optional(),
  status: effectiveStatus.optional(),
});

const portText = z
  .string()
  .regex(/^\d{1,5}$/, 'expected a port')
  .transform(Number)
  .pipe(port);

const validateQuery = z.strictObject({ service: serviceName.optional(), address: address.optional(), port: portText.optional() });

const unbracketed = z
  .string()
  .transform((text) => text.replace(/^\[(.*)\]$/, '$1'))
  .pipe(address);
const backendPath = z.strictObject({ service: serviceName, address: unbracketed, port: portText });

const overrideHeaders = commandHeaders.extend({
  'x-user': textLine(200).optional().describe('Client name for the log. Ignored if the request has a token.'),
});
const force = flag.describe('Skips the protection of the last healthy server.');
const setQuery = z.strictObject({ force });
const clearQuery = requireReasonWithForce(z.strictObject({ force, reason: reasonText.optional().describe('Required with `force`.') }));
const overrideBody = z.strictObject({ healthy: z.boolean().describe('true: `up`, false: `down`.'), reason: reasonText });

const done = z.strictObject({ success: z.literal(true), message: z.string() });

interface BackendContext extends RouteContext {
  readonly checkNow: HealthChecker['checkNow'];
}

export function backendRoutes(api: Api, context: BackendContext): void {
  const { engine, clock, generatedAt } = context;
  const startedAt = formatTime(clock.now());
  const listAnswer = z.strictObject({ backends: z.array(backendSchema), generated_at: isoTime });
  const listSchema = routeSchema('List servers (route of the original)', listQuery, listAnswer);
  api.get('/overwatch/backends', { config: viewerAccess, schema: listSchema }, ({ query: { service, region, status } }) => {
    const backends = allServers(engine.state.registry)
      .filter((server) => (service ?? server.service) === server.service && (region ?? server.region) === server.region)
      .map((server) => encodeBackend(engine.state, server))
      .filter((backend) => (status ?? backend.effective_status) === backend.effective_status);
    return { backends, generated_at: generatedAt() };
  });

  const statsRoute = routeSchema('Get statistics of servers, health checks and overrides', noQuery, statsSchema);
  api.get('/overwatch/stats', { config: viewerAccess, schema: statsRoute }, () => {
    return { ...encodeStats(engine.state), started_at: startedAt, generated_at: generatedAt() };
  });

  const validateSchema = routeSchema('Run health checks now and wait for the results', validateQuery, done);
  api.post('/overwatch/validate', { config: operatorAccess, schema: validateSchema }, async (request) => {
    rejectLimited(identityOf(request));
    const checked = await runHealthChecks(context, request.query);
    const failed = checked.filter(({ ok }) => !ok).length;
    return { success: true as const, message: `${checked.length} checked, ${failed} failed` };
  });

  const path = '/overwatch/backends/:service/:address/:port/override';
  const setSchema = {
    summary: 'Set an override (route of the original)',
    params: backendPath,
    querystring: setQuery,
    headers: overrideHeaders,
    body: overrideBody,
    response: responses(done),
  };
  api.post(path, { config: operatorAccess, schema: setSchema }, async (request) => {
    const { params, query, headers, body } = request;
    const identity = identityOf(request);
    const action = body.healthy ? 'up' : 'down';
    const envelope = commandEnvelope(namedBy(identity, headers['x-user']), headers['idempotency-key'], {
      kind: 'setOverride',
      ...params,
      action,
      reason: body.reason,
      authority: identity.authority,
      expiresInMs: null,
      force: query.force,
    });
    await executeChange(context, request, envelope);
    return { success: true as const, message: `override ${action} set on ${nameOf(params)}` };
  });

  const clearSchema = {
    summary: 'Clear an override if there is one (route of the original)',
    params: backendPath,
    querystring: clearQuery,
    headers: overrideHeaders,
    response: responses(done),
  };
  api.delete(path, { config: operatorAccess, schema: clearSchema }, async (request) => {
    const { params, query, headers } = request;
    const identity = identityOf(request);
    const envelope = commandEnvelope(namedBy(identity, headers['x-user']), headers['idempotency-key'], {
      kind: 'clearOverride',
      ...params,
      reason: query.reason ?? null,
      authority: identity.authority,
      force: query.force,
    });
    try {
      await executeChange(context, request, envelope);
      return { success: true as const, message: `override on ${nameOf(params)} cleared` };
    } catch (error) {
      if (!(error instanceof ApiError) || error.body.reason !== 'unknown-override') throw error;
    }
    if (serverOf(engine.state.registry, params.service, params.address, params.port) === undefined) throw unknownBackend(params);
    return { success: true as const, message: `there was no override on ${nameOf(params)}` };
  });
}

function nameOf({ service, address, port }: z.output<typeof backendPath>): string {
  return `${endpointText(address, port)} of ${service}`;
}

function unknownBackend(backend: z.output<typeof backendPath>): ApiError {
  return new ApiError('unknown-server', `there is no ${nameOf(backend)}`, 'GET /api/v1/overwatch/backends lists the servers');
}

/** Selects servers; omitted fields match all values. */
export interface CheckFilter {
  readonly service?: string | undefined;
  readonly address?: string | undefined;
  readonly port?: number | undefined;
}

async function runHealthChecks(context: BackendContext, { service, address, port }: CheckFilter): Promise<readonly ServerCheckResult[]> {
  const { checkNow, engine } = context;
  if (!isValidationEnabled(engine.state.configuration)) {
    throw new ApiError('not-available', 'health checks are disabled on this node', 'set overwatch.validation.enabled');
  }
  const isSelected = (target: ScheduledCheck) =>
    (service ?? target.service) === target.service &&
    (address ?? target.address) === target.address &&
    (port ?? target.port) === target.port;
  const checked = await checkNow(isSelected);
  if (checked.length === 0) {
    throw new ApiError('unknown-server', 'no monitored server matches the filter', 'GET /api/v1/overwatch/backends lists the servers');
  }
  await waitUntilApplied(context);
  return checked;
}

/** The log may be slow or reject the write; then the response is sent before the results are applied. */
async function waitUntilApplied({ engine, clock }: RouteContext): Promise<void> {
  engine.flush();
  const until = clock.now() + apiLimits.foldMsMax;
  while (engine.waiting.observations > 0 && clock.now() < until) await new Promise((resolve) => setImmediate(resolve));
}
