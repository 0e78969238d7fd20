/** This overwatch, its agents and the gossip members, in the format of the original. */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { readMetadata } from '../../../cluster/identity/member-metadata.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { backendCount } from '../../../projections/agents/claims.ts';

const overwatchSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  region: z.string(),
  version: z.string(),
  status: z.enum(['online', 'degraded']).describe('`degraded`: not ready.'),
  uptime_seconds: z.int(),
  last_seen: isoTime,
  queries_per_sec: z.number().describe('Mean of the last minutes.'),
  dnssec_enabled: z.boolean(),
});

const agentSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  address: z.string(),
  region: z.string(),
  status: z.enum(['online', 'offline', 'pending']).describe('`pending`: no heartbeat yet.'),
  last_seen: isoTime.nullable(),
  target_count: z.int().describe('Number of backends that it reports.'),
  registered_at: isoTime,
});

const memberSchema = z.strictObject({
  id: z.string(),
  name: z.string(),
  address: z.string(),
  port: z.int(),
  status: z.enum(['online', 'offline']).describe('`online`: alive or suspect.'),
  state: z.enum(['alive', 'suspect', 'dead', 'left']),
  role: z.enum(['overwatch', 'agent']).nullable().describe('As the member claims, like region and version. null: it claims none.'),
  region: z.string().nullable(),
  version: z.string().nullable(),
});

const agentStatuses = { healthy: 'online', stale: 'offline', left: 'offline', revoked: 'offline', unknown: 'pending' } as const;

/** Uptime, and the mean rate of DNS queries in the last minutes. */
export function nodeFigures({ clock, recentQueries }: OverwatchContext) {
  const startedAt = clock.now();
  return () => {
    const { seconds, queries } = recentQueries();
    const uptime = Math.max(0, Math.floor((clock.now() - startedAt) / 1_000));
    return { uptime_seconds: uptime, queries_per_sec: seconds === 0 ? 0 : queries / seconds };
  };
}

export function nodesRoutes(api: Api, context: OverwatchContext): void {
  const { engine, log, version, readiness, generatedAt } = context;
  const { state } = engine;
  const figures = nodeFigures(context);

  const overwatches = z.strictObject({ nodes: z.array(overwatchSchema), total: z.int(), generated_at: isoTime });
  const overwatchRoute = routeSchema('Get this overwatch (route of the original)', noQuery, overwatches);
  api.get('/nodes/overwatch', { config: viewerAccess, schema: overwatchRoute }, () => {
    const { dns, health } = readiness();
    const { identity, dnssec } = state.configuration?.configuration.overwatch ?? {};
    const node = {
      id: log.node,
      name: log.node,
      region: identity?.region ?? '',
      version,
      status: dns && health ? ('online' as const) : ('degraded' as const),
      ...figures(),
      last_seen: generatedAt(),
      dnssec_enabled: dnssec?.enabled ?? false,
    };
    return { nodes: [node], total: 1, generated_at: generatedAt() };
  });

  const agents = z.strictObject({ nodes: z.array(agentSchema), total: z.int(), generated_at: isoTime });
  const agentRoute = routeSchema('List agents (route of the original)', noQuery, agents);
  api.get('/nodes/agent', { config: viewerAccess, schema: agentRoute }, () => {
    const nodes = Array.from(state.trust.values(), (pin) => {
      const heardAt = state.liveness.get(pin.agent)?.heardAt;
      return {
        id: pin.agent,
        name: pin.agent,
        address: pin.address,
        region: pin.region,
        status: agentStatuses[agentStatusOf(state, pin)],
        last_seen: heardAt === undefined ? null : formatTime(heardAt),
        target_count: backendCount(state, pin.agent),
        registered_at: formatTime(pin.pinnedAt),
      };
    });
    return { nodes, total: nodes.length, generated_at: generatedAt() };
  });

  const members = z.strictObject({
    nodes: z.array(memberSchema).describe('All members that this node knows, including itself; empty if gossip is disabled.'),
    total: z.int(),
    generated_at: isoTime,
  });
  const nodesRoute = routeSchema('List gossip members (route of the original)', noQuery, members);
  api.get('/gossip/nodes', { config: viewerAccess, schema: nodesRoute }, () => {
    const nodes = (context.gossip?.members() ?? []).map(({ name, address, port, state: memberState, meta }) => ({
      id: name,
      name,
      address,
      port,
      state: memberState,
      status: memberState === 'alive' || memberState === 'suspect' ? ('online' as const) : ('offline' as const),
      ...(readMetadata(meta) ?? { role: null, region: null, version: null }),
    }));
    return { nodes, total: nodes.length, generated_at: generatedAt() };
  });
}
