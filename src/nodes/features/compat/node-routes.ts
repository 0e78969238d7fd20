/** This overwatch, its agents and the gossip members, in the format of the original. */
import type { Api } from '../../../api/http/server.ts';
import { listAgentNodes, listGossipNodes, listOverwatchNodes } from '../../../api/operations/compat/nodes.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { readMetadata } from '../../../cluster/identity/member-metadata.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { backendCount } from '../../../projections/agents/claims.ts';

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

  serve(api, listOverwatchNodes, () => {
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

  serve(api, listAgentNodes, () => {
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

  serve(api, listGossipNodes, () => {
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
