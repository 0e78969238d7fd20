/** The agents of a node or of a moment as rows, those with problems first. */

import type { ServerConnections } from '../../api/operations/connections.ts';
import type { Overview } from '../../history/overview.ts';
import type { LiveNode } from '../sources/history-source.ts';
import type { ResponseTo } from '../sources/routes.ts';
import { countText } from './time-text.ts';

/** The worst first. */
export const agentTones = {
  stale: 'critical',
  rejected: 'critical',
  degraded: 'warning',
  unknown: 'warning',
  cordoned: 'warning',
  healthy: 'fine',
  left: 'notice',
  revoked: 'notice',
} as const;

export interface AgentRow {
  readonly name: string;
  /** null: it has not enrolled. */
  readonly region: string | null;
  readonly status: keyof typeof agentTones;
  readonly isCordoned: boolean;
  readonly readsOnlyLogs?: true;
  /** Problems with their remedies, and the reason of a cordon. */
  readonly notes: readonly string[];
  readonly heardAt: string | null;
  /** Undefined: not known. */
  readonly backends?: number;
  readonly version?: string | undefined;
}

/** Agents renew their certificates long before. */
const expiryHoursMin = 7 * 24;

export async function loadAgents(node: LiveNode): Promise<readonly AgentRow[]> {
  const [agents, members] = await Promise.all([node.call('GET /overwatch/agents'), node.call('GET /gossip/nodes')]);
  return currentAgents(agents, members);
}

export function currentAgents(
  { agents, rejected, invited = [] }: ResponseTo<'GET /overwatch/agents'>,
  { nodes }: ResponseTo<'GET /gossip/nodes'>,
): readonly AgentRow[] {
  // The member names of agents have a prefix.
  const versions = new Map(
    nodes.flatMap(({ name, role, version }) => (role === 'agent' && version ? [[name.replace(/^agent:/, ''), version] as const] : [])),
  );
  const clusters = new Set(agents.flatMap(({ agent_id: name, of_cluster: isCluster }) => (isCluster ? name : [])));
  // Nothing is wrong with the holder of an identity that another cluster asks for.
  const isRival = ({ agent_id: name, reason }: (typeof rejected)[number]) =>
    clusters.has(name) && (reason === 'in-use-elsewhere' || reason === 'fingerprint-mismatch');
  const remedies = new Map(rejected.filter((each) => !isRival(each)).map(({ agent_id: name, remedy }) => [name, remedy]));
  const enrolled = agents.map((agent): AgentRow => {
    const { agent_id: name, region, cordon, expires_in_hours: hours, logs_of: logs } = agent;
    const ofLogs = logs === undefined ? [] : [`It only reads the access logs of ${logs.join(' and ') || 'its host'}.`];
    const problems = [
      remedies.get(name) ?? [],
      (agent.cluster_problems ?? []).map(({ reason, remedy }) => `${reason}; ${remedy}`),
      agent.rejected_backends.map(({ count, remedy }) => `${countText(count, 'backend')} rejected. ${remedy}`),
      agent.udp_blocked ? 'UDP is blocked, so its heartbeats use TCP. Open the gossip port for UDP.' : [],
      hours !== null && hours < expiryHoursMin && agent.status === 'healthy' ? `Its certificate expires in ${hours} h.` : [],
    ].flat();
    remedies.delete(name);
    return {
      name,
      region,
      status: statusOf(logs && agent.status === 'stale' ? 'unknown' : agent.status, cordon !== null, problems),
      isCordoned: cordon !== null,
      notes: [
        ...(cordon === null ? [] : [`Cordoned${cordon.by === null ? '' : ` by ${cordon.by}`}: ${cordon.reason}`]),
        ...ofLogs,
        ...problems,
      ],
      ...(logs && { readsOnlyLogs: true }),
      heardAt: agent.last_seen,
      backends: agent.backend_count,
      version: versions.get(name),
    };
  });
  const unenrolled = (name: string, status: AgentRow['status'], note: string): AgentRow => {
    return { name, region: null, status, isCordoned: false, notes: [note], heardAt: null, version: versions.get(name) };
  };
  return sorted([
    ...enrolled,
    ...Array.from(remedies, ([name, remedy]) => unenrolled(name, 'rejected', remedy)),
    ...rejected
      .filter(isRival)
      .map(({ agent_id: name, address, remedy }) => unenrolled(`${name} at ${address ?? 'an unknown address'}`, 'rejected', remedy)),
    ...invited.flatMap(({ cluster, remedy }) =>
      remedies.has(cluster) ? [] : unenrolled(cluster, 'unknown', `It is invited, but has not enrolled here. ${remedy}`),
    ),
  ]);
}

export function pastAgents({ agents }: Pick<Overview, 'agents'>): readonly AgentRow[] {
  return sorted(
    agents.map(({ agent: name, region, status, cordon, last_heartbeat: heardAt }) => ({
      name,
      region,
      status: status === 'healthy' && cordon !== null ? 'cordoned' : status,
      isCordoned: cordon !== null,
      notes: cordon === null ? [] : [`Cordoned: ${cordon}`],
      heardAt,
    })),
  );
}

function sorted(rows: readonly AgentRow[]): readonly AgentRow[] {
  const order = Object.keys(agentTones);
  const { compare } = new Intl.Collator('en', { numeric: true });
  return rows.toSorted((a, b) => order.indexOf(a.status) - order.indexOf(b.status) || compare(a.name, b.name));
}

export interface ConnectionSums {
  /** Undefined: no backend is measured. */
  readonly counts: { readonly open: number; readonly perSecond: number } | undefined;
  /** Why backends are not measured. */
  readonly reasons: readonly string[];
}

/** Services on the same address and port have the same connections, which count once. */
export function sumConnections(
  servers: readonly Pick<ServerConnections, 'address' | 'port' | 'reason' | 'open' | 'new_per_second'>[],
): ConnectionSums {
  const measured = [...new Map(servers.filter(({ open }) => open !== null).map((each) => [`${each.address} ${each.port}`, each])).values()];
  const sum = (field: 'open' | 'new_per_second') => measured.reduce((total, each) => total + (each[field] ?? 0), 0);
  return {
    counts: measured.length === 0 ? undefined : { open: sum('open'), perSecond: sum('new_per_second') },
    reasons: [...new Set(servers.flatMap(({ reason }) => reason ?? []))],
  };
}

function statusOf(reported: AgentRow['status'], isCordoned: boolean, problems: readonly string[]): AgentRow['status'] {
  if (reported !== 'healthy') return reported;
  if (isCordoned) return 'cordoned';
  return problems.length > 0 ? 'degraded' : 'healthy';
}
