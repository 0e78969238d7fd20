/** The REST API about agents, as the command line uses it. */

import { getAgent, listAgents } from '../../api/operations/agents/agents.ts';
import type { Answer, NodeClient } from './client.ts';

export type ShownAgent = Answer<typeof listAgents>['agents'][number];
export type ShownRejectedAgent = Answer<typeof listAgents>['rejected'][number];
export type OneAgent = Answer<typeof getAgent>;

export const fetchAgents = (client: NodeClient): Promise<Answer<typeof listAgents>> => client.call(listAgents);

export const fetchAgent = (client: NodeClient, id: string): Promise<Answer<typeof getAgent>> => client.call(getAgent, { params: { id } });
