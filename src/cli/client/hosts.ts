/** The hosts that a node knows. */
import { listHosts } from '../../api/operations/configuration/host-list.ts';
import { type Answer, type NodeClient, yes } from './client.ts';

export type ShownHost = Answer<typeof listHosts>['hosts'][number];

/** Without their contents. */
export async function fetchHosts(client: NodeClient): Promise<readonly ShownHost[]> {
  return (await client.call(listHosts, { query: { brief: yes(true) } })).hosts;
}
