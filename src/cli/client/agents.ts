/** The REST API about agents, as the command line uses it. */

import { cordonAgent, forgetAgent, getAgent, listAgents, revokeAgent, uncordonAgent } from '../../api/operations/agents/agents.ts';
import type { Answer, NodeClient } from './client.ts';
import { type CommandOptions, type DryRun, yes } from './node-api.ts';

export type ShownAgent = Answer<typeof listAgents>['agents'][number];
export type ShownRejectedAgent = Answer<typeof listAgents>['rejected'][number];
export type OneAgent = Answer<typeof getAgent>;

export const agentsOf = (client: NodeClient): Promise<Answer<typeof listAgents>> => client.call(listAgents);

export const agentOf = (client: NodeClient, id: string): Promise<Answer<typeof getAgent>> => client.call(getAgent, { params: { id } });

export interface AgentChange {
  readonly verb: 'revoke' | 'forget' | 'cordon' | 'uncordon';
  readonly agent: string;
  readonly reason: string;
}

const operations = { revoke: revokeAgent, forget: forgetAgent, cordon: cordonAgent, uncordon: uncordonAgent };

export const changeAgent = (client: NodeClient, { verb, agent, reason }: AgentChange, { key, force }: CommandOptions): Promise<unknown> =>
  client.call(operations[verb], { params: { id: agent }, query: { force: yes(force) }, body: { reason }, key });

export const tryChangeAgent = (client: NodeClient, { verb, agent, reason }: AgentChange, force: boolean): Promise<DryRun> =>
  client.preview(operations[verb], { params: { id: agent }, query: { force: yes(force) }, body: { reason } });
