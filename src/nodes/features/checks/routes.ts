/**
 * Health by server and by region, with the field names of the original OpenGSLB. Both use the effective status that
 * DNS uses.
 */

import type { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import {
  listRegionHealth,
  listServerHealth,
  listVantagePoints,
  type regionSchema,
  type serverSchema,
} from '../../../api/operations/health.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { collectServerRows, serverRows } from '../../../api/server-rows.ts';
import { formatTime } from '../../../base/format-time.ts';
import { encodeStatus } from '../../../history/encode-answers.ts';
import type { VantagePoints } from '../../../inputs/health/servers/vantage-points.ts';
import { type BackendHealth, healthOf } from '../../../projections/health/health.ts';
import { effectiveStatusOf } from '../../../projections/servers/effective-status.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { EffectiveStatus } from '../../../projections/servers/status.ts';
import type { State } from '../../../projections/state.ts';

/** The original has three statuses. A draining server takes no new clients, so it is reported as unhealthy. */
const originalStatuses = {
  healthy: 'healthy',
  unhealthy: 'unhealthy',
  draining: 'unhealthy',
  stale: 'unknown',
  unknown: 'unknown',
} as const satisfies Record<EffectiveStatus['status'], string>;

export function healthRoutes(api: Api, context: RouteContext, vantagePoints: VantagePoints['status']): void {
  const { engine, generatedAt } = context;
  serve(api, listServerHealth, () => {
    return { servers: serverRows(engine.state, (server) => encodeServer(engine.state, server)), generated_at: generatedAt() };
  });

  serve(api, listRegionHealth, async () => {
    const servers = await collectServerRows(context, (server) => [server.region, effectiveStatusOf(engine.state, server).status] as const);
    return { regions: encodeRegions(engine.state, servers), generated_at: generatedAt() };
  });

  serve(api, listVantagePoints, () => {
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
    status: originalStatuses[effectiveStatus.status],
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
function encodeRegions(
  state: State,
  servers: readonly (readonly [region: string, EffectiveStatus['status']])[],
): z.output<typeof regionSchema>[] {
  const statuses = new Map<string, EffectiveStatus['status'][]>();
  for (const name of state.configuration?.regions.keys() ?? []) statuses.set(name, []);
  for (const [region, status] of servers) {
    statuses.getOrInsertComputed(region, () => []).push(status);
  }
  return [...statuses].map(([name, ofRegion]) => {
    const inTotal = (wanted: string) => ofRegion.filter((status) => originalStatuses[status] === wanted).length;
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
