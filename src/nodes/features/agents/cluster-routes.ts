/**
 * Status of this overwatch and its known agents, in the format of the original, for scripts that wait until all nodes
 * are up.
 */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { effectiveStatusText, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { formatTime } from '../../../base/format-time.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { backendCount } from '../../../projections/agents/claims.ts';
import { allServers } from '../../../projections/servers/registry.ts';
import type { AgentContext } from './routes.ts';

const count = z.int().nonnegative();
const clusterSchema = z.strictObject({
  cluster_healthy: z.boolean().describe('The node is ready, no agent is stale, and at least `expected_agents` are healthy.'),
  overwatch: z.strictObject({ node_id: z.string(), status: z.enum(['healthy', 'unhealthy']), uptime_seconds: count }),
  agents: z.array(
    z.strictObject({
      agent_id: z.string(),
      region: z.string(),
      status: z.enum(['healthy', 'stale', 'left', 'unknown']),
      last_seen: isoTime.nullable(),
      backend_count: count,
      heartbeat_age_seconds: z.number().nullable(),
      unauthenticated: z.boolean().describe('Whether it is an agent of the original OpenGSLB, which has no identity.'),
    }),
  ),
  expected_agents: count.optional(),
  healthy_agents: count,
  gossip_members: count.describe('Number of live members including this node; 0: gossip is disabled.'),
  backend_summary: z.strictObject({ total: count, healthy: count, unhealthy: count, stale: count, draining: count }),
  generated_at: isoTime,
});

const query = z.strictObject({
  expected_agents: z
    .string()
    .regex(/^\d{1,5}$/, 'expected a number of agents')
    .transform(Number)
    .optional(),
});

export function clusterRoutes(api: Api, context: AgentContext): void {
  const { engine, log, clock, readiness, generatedAt } = context;
  const { state } = engine;
  const startedAt = clock.now();

  const shownAgents = () =>
    [...state.trust.values()].flatMap((pin) => {
      const status = agentStatusOf(state, pin);
      if (status === 'revoked') return [];
      const { agent, region, legacy } = pin;
      const heardAt = state.liveness.get(agent)?.heardAt;
      return {
        agent_id: agent,
        region,
        status,
        unauthenticated: legacy,
        backend_count: backendCount(state, agent),
        last_seen: heardAt === undefined ? null : formatTime(heardAt),
        heartbeat_age_seconds: heardAt === undefined ? null : Math.max(0, clock.now() - heardAt) / 1_000,
      };
    });

  const summary = () => {
    const statuses = allServers(state.registry).map((server) => effectiveStatusText(state, server));
    const having = (wanted: string) => statuses.filter((status) => status === wanted).length;
    const [healthy, unhealthy, stale, draining] = [having('healthy'), having('unhealthy'), having('stale'), having('draining')];
    return { total: statuses.length, healthy, unhealthy, stale, draining };
  };

  const schema = routeSchema('Get the status of this overwatch and its agents', query, clusterSchema);
  api.get('/cluster/status', { config: viewerAccess, schema }, ({ query: { expected_agents: expected } }) => {
    const agents = shownAgents();
    const healthy = agents.filter(({ status }) => status === 'healthy').length;
    const { dns, health } = readiness();
    const isReady = dns && health;
    const members = context.agents?.gossip.members().filter(({ state: status }) => status === 'alive' || status === 'suspect') ?? [];
    return {
      cluster_healthy: isReady && agents.every(({ status }) => status !== 'stale') && healthy >= (expected ?? 0),
      overwatch: {
        node_id: log.node,
        status: isReady ? ('healthy' as const) : ('unhealthy' as const),
        uptime_seconds: Math.max(0, Math.floor((clock.now() - startedAt) / 1_000)),
      },
      agents,
      ...(expected !== undefined && { expected_agents: expected }),
      healthy_agents: healthy,
      gossip_members: members.length,
      backend_summary: summary(),
      generated_at: generatedAt(),
    };
  });
}
