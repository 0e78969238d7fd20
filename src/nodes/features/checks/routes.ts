/**
 * Health by server and by region, with the field names of the original OpenGSLB. Both use the effective status that
 * DNS uses.
 */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { encodeStatus, statusSchema } from '../../../history/answer-shapes.ts';
import type { VantagePoints } from '../../../inputs/health/servers/vantage-points.ts';
import { type BackendHealth, healthOf } from '../../../projections/health/health.ts';
import { type EffectiveStatus, effectiveStatusOf } from '../../../projections/servers/effective-status.ts';
import { allServers, type Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';

/** The original has three statuses. A draining server takes no new clients, so it is reported as unhealthy. */
const compatStatuses = {
  healthy: 'healthy',
  unhealthy: 'unhealthy',
  draining: 'unhealthy',
  stale: 'unknown',
  unknown: 'unknown',
} as const satisfies Record<EffectiveStatus['status'], string>;

const phaseMs = z.number().nonnegative().nullable();

const serverSchema = z.strictObject({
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

const regionSchema = z.strictObject({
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

export function healthRoutes(api: Api, { engine, generatedAt }: RouteContext, vantagePoints: VantagePoints['status']): void {
  const serversAnswer = z.strictObject({ servers: z.array(serverSchema), generated_at: isoTime });
  const serversRoute = routeSchema('List health check results by server', noQuery, serversAnswer);
  api.get('/health/servers', { config: viewerAccess, schema: serversRoute }, () => {
    return { servers: allServers(engine.state.registry).map((server) => encodeServer(engine.state, server)), generated_at: generatedAt() };
  });

  const regionsAnswer = z.strictObject({ regions: z.array(regionSchema), generated_at: isoTime });
  const regionsRoute = routeSchema('List server health by region', noQuery, regionsAnswer);
  api.get('/health/regions', { config: viewerAccess, schema: regionsRoute }, () => {
    return { regions: encodeRegions(engine.state), generated_at: generatedAt() };
  });

  const pointsAnswer = z.strictObject({ vantage_points: z.array(vantagePointSchema), generated_at: isoTime });
  const vantagePointsRoute = routeSchema('List vantage points and whether they are reachable', noQuery, pointsAnswer);
  api.get('/health/vantage-points', { config: viewerAccess, schema: vantagePointsRoute }, () => {
    return { vantage_points: [...vantagePoints()], generated_at: generatedAt() };
  });
}

function encodeServer(state: State, server: Server): z.output<typeof serverSchema> {
  const { service, address, port, region } = server;
  const effectiveStatus = effectiveStatusOf(state, server);
  const health = healthOf(state.health, service, address, port);
  return {
    service,
    address,
    port,
    region,
    healthy: effectiveStatus.status === 'healthy',
    status: compatStatuses[effectiveStatus.status],
    decided_by: effectiveStatus.decidedBy,
    health: encodeStatus(effectiveStatus),
    ...(health === undefined ? neverChecked : encodeChecks(health)),
  };
}

const neverChecked = { consecutive_failures: 0, consecutive_successes: 0, timings: null };

function encodeChecks({ last, lastAt, lastOkAt, lastError, run }: BackendHealth) {
  return {
    last_check: formatTime(lastAt),
    ...(lastOkAt !== null && { last_healthy: formatTime(lastOkAt) }),
    consecutive_failures: last.ok ? 0 : run,
    consecutive_successes: last.ok ? run : 0,
    ...(lastError !== null && { last_error: lastError }),
    latency_ms: last.totalUs / 1000,
    timings: {
      dns: phase(last.dnsUs),
      connect: phase(last.connectUs),
      tls: phase(last.tlsUs),
      first_byte: phase(last.firstByteUs),
      total: last.totalUs / 1000,
    },
  };
}

function phase(us: number | null): number | null {
  return us === null ? null : us / 1000;
}

/** All configured regions, and all other regions that servers report. */
function encodeRegions(state: State): z.output<typeof regionSchema>[] {
  const statuses = new Map<string, EffectiveStatus['status'][]>();
  for (const name of state.configuration?.regions.keys() ?? []) statuses.set(name, []);
  for (const server of allServers(state.registry)) {
    const ofRegion = statuses.get(server.region) ?? [];
    ofRegion.push(effectiveStatusOf(state, server).status);
    statuses.set(server.region, ofRegion);
  }
  return [...statuses].map(([name, ofRegion]) => {
    const inTotal = (wanted: string) => ofRegion.filter((status) => compatStatuses[status] === wanted).length;
    const healthy = inTotal('healthy');
    return {
      name,
      total_servers: ofRegion.length,
      healthy_count: healthy,
      unhealthy_count: inTotal('unhealthy'),
      health_percent: ofRegion.length === 0 ? 0 : (100 * healthy) / ofRegion.length,
    };
  });
}
