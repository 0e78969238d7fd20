/** The REST API about agents, as the command line uses it. */

import { getAgent, listAgents } from '../../api/operations/agents/agents.ts';
import type { Answer, NodeClient } from './client.ts';
import { NodeError } from './node-error.ts';

export type ShownAgent = Answer<typeof listAgents>['agents'][number];
export type ShownRejectedAgent = Answer<typeof listAgents>['rejected'][number];
export type ShownInvitation = NonNullable<Answer<typeof listAgents>['invited']>[number];
export type OneAgent = Answer<typeof getAgent>;

/** The invitation stands in for the agent of a cluster that has not enrolled. */
export async function fetchAgentOrInvitation(client: NodeClient, id: string): Promise<OneAgent | { readonly invited: ShownInvitation }> {
  try {
    return await client.call(getAgent, { params: { id } });
  } catch (error) {
    const isUnknown = error instanceof NodeError && error.reason === 'unknown-agent';
    const invited = isUnknown ? (await client.call(listAgents)).invited?.find(({ cluster }) => cluster === id) : undefined;
    if (invited === undefined) throw error;
    return { invited };
  }
}
