/** The REST API about agents, as the command line uses it. */
import { z } from 'zod';
import type { NodeClient } from './client.ts';
import { type CommandOptions, dryRunShape, yes } from './node-api.ts';

const count = z.number();

const hostShape = z.looseObject({
  public_addresses: z.array(z.string()),
  private_address: z.string().nullable(),
  priority: count,
  capabilities: z.array(z.string()),
  restarts: z.array(z.looseObject({ container: z.string(), reason: z.string(), at: z.string() })),
});

const agentShape = z.looseObject({
  agent_id: z.string(),
  fingerprint: z.string().nullable(),
  region: z.string(),
  status: z.string(),
  unauthenticated: z.boolean(),
  /** Missing: the node has an older release. */
  udp_blocked: z.boolean().nullish(),
  not_after: z.string().nullable(),
  heartbeat_age_seconds: z.number().nullable(),
  stale_after_seconds: z.number().nullable(),
  services: z.array(z.string()),
  backend_count: count,
  /** Missing: the node has an older release. */
  rejected_backends: z.array(z.looseObject({ reason: z.string(), count, remedy: z.string() })).default([]),
  address: z.string(),
  boot: count,
  sequence: count,
  position: count,
  revoked_reason: z.string().optional(),
  /** Missing: the node has an older release. */
  cordon: z.looseObject({ reason: z.string(), by: z.string().nullable(), since: z.string() }).nullish(),
  host: hostShape.nullish(),
});
export type ShownAgent = z.output<typeof agentShape>;

const oneAgentShape = agentShape.extend({
  signals: z.string().nullable(),
  backends: z.array(
    z.looseObject({
      service: z.string(),
      address: z.string(),
      port: z.number(),
      weight: z.number(),
      healthy: z.boolean(),
      draining: z.string().nullable(),
      accepted: z.boolean(),
      effective_status: z.string().nullable(),
      /** Missing: the node has an older release. */
      rejected: z.string().nullish(),
      remedy: z.string().nullish(),
    }),
  ),
});
export type OneAgent = z.output<typeof oneAgentShape>;

const rejectedAgentShape = z.looseObject({
  agent_id: z.string(),
  pinned: z.boolean(),
  reason: z.string(),
  remedy: z.string(),
  address: z.string().nullable(),
});
export type ShownRejectedAgent = z.output<typeof rejectedAgentShape>;

const agentsShape = z.looseObject({
  agents: z.array(agentShape),
  /** Missing: the node has an older release. */
  rejected: z.array(rejectedAgentShape).default([]),
});

export const agentsOf = (client: NodeClient) => client.request({ path: '/overwatch/agents', shape: agentsShape });

const pathOfAgent = (agent: string) => `/overwatch/agents/${encodeURIComponent(agent)}`;

export const agentOf = (client: NodeClient, agent: string) => client.request({ path: pathOfAgent(agent), shape: oneAgentShape });

export interface AgentChange {
  readonly verb: 'revoke' | 'forget' | 'cordon' | 'uncordon';
  readonly agent: string;
  readonly reason: string;
}

export const changeAgent = (client: NodeClient, { verb, agent, reason }: AgentChange, { key, force }: CommandOptions) =>
  client.request({
    method: 'POST',
    path: `${pathOfAgent(agent)}/${verb}`,
    body: { reason },
    key,
    query: { force: yes(force) },
    shape: z.looseObject({ success: z.boolean() }),
  });

export const tryChangeAgent = (client: NodeClient, { verb, agent, reason }: AgentChange, force: boolean) =>
  client.request({
    method: 'POST',
    path: `${pathOfAgent(agent)}/${verb}`,
    body: { reason },
    shape: dryRunShape,
    query: { force: yes(force), dry_run: true },
  });

const replacement = (service: string, reason: string) =>
  ({ method: 'POST', path: `/overwatch/agent-tokens/${encodeURIComponent(service)}/replace`, body: { reason } }) as const;

export const replaceAgentToken = (client: NodeClient, service: string, reason: string, key: string) =>
  client.request({ ...replacement(service, reason), key, shape: z.looseObject({ agents: z.array(z.string()) }) });

export const tryReplaceAgentToken = (client: NodeClient, service: string, reason: string) =>
  client.request({ ...replacement(service, reason), query: { dry_run: true }, shape: dryRunShape });
