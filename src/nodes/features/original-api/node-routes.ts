/** This overwatch, its agents and the gossip members, in the format of the original. */
import type { z } from 'zod';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import {
  type agentNodeSchema,
  getAgentNode,
  getGossipNode,
  getOverwatchNode,
  type gossipNodeSchema,
  listAgentNodes,
  listGossipNodes,
  listOverwatchNodes,
} from '../../../api/operations/original-api/nodes.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { formatTime } from '../../../base/format-time.ts';
import { readMetadata } from '../../../cluster/identity/member-metadata.ts';
import { agentStatusOf } from '../../../projections/agents/agent-status.ts';
import { backendCount } from '../../../projections/agents/claims.ts';
import type { Pin } from '../../../projections/agents/trust.ts';
import type { State } from '../../../projections/state.ts';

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
  const { engine, log, generatedAt } = context;
  const figures = nodeFigures(context);
  const overwatches = () => [{ ...encodeOverwatch(context), ...figures() }];
  const agents = () => Array.from(engine.state.trust.values(), (pin) => encodeAgent(engine.state, pin));
  const members = () => (context.gossip?.members() ?? []).map(encodeMember);
  const listed = <Node>(nodes: Node[]) => ({ nodes, total: nodes.length, generated_at: generatedAt() });
  /** The original has this name for every node that answers. */
  const ownName = (id: string) => (id === 'local' ? log.node : id);

  serve(api, listOverwatchNodes, () => listed(overwatches()));
  serve(api, listAgentNodes, () => listed(agents()));
  serve(api, listGossipNodes, () => listed(members()));
  serve(api, getOverwatchNode, ({ params }) => findNode(overwatches(), ownName(params.id), listOverwatchNodes.path));
  serve(api, getAgentNode, ({ params }) => findNode(agents(), params.id, listAgentNodes.path));
  serve(api, getGossipNode, ({ params }) => findNode(members(), ownName(params.id), listGossipNodes.path));
}

function findNode<Node extends { readonly id: string }>(nodes: readonly Node[], id: string, listPath: string): { readonly node: Node } {
  const node = nodes.find((each) => each.id === id);
  if (node === undefined) throw new ApiError('unknown-node', `there is no node ${id}`, `GET /api/v1${listPath} lists the nodes`);
  return { node };
}

function encodeOverwatch({ engine, log, version, readiness, generatedAt }: OverwatchContext) {
  const { dns, health } = readiness();
  const { identity, dnssec } = engine.state.configuration?.configuration.overwatch ?? {};
  return {
    id: log.node,
    name: log.node,
    region: identity?.region ?? '',
    version,
    status: dns && health ? ('online' as const) : ('degraded' as const),
    last_seen: generatedAt(),
    dnssec_enabled: dnssec?.enabled ?? false,
  };
}

function encodeAgent(state: State, pin: Pin): z.output<typeof agentNodeSchema> {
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
}

type Member = ReturnType<NonNullable<OverwatchContext['gossip']>['members']>[number];

function encodeMember({ name, address, port, state, meta }: Member): z.output<typeof gossipNodeSchema> {
  return {
    id: name,
    name,
    address,
    port,
    state,
    status: state === 'alive' || state === 'suspect' ? 'online' : 'offline',
    ...(readMetadata(meta) ?? { role: null, region: null, version: null }),
  };
}
