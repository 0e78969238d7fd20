/** The servers of a service, as the command line reads and changes them. */

import {
  addNamedServer,
  addServer,
  listServers,
  removeNamedServer,
  removeServer,
  updateNamedServer,
  updateServer,
} from '../../api/operations/servers.ts';
import { parseTarget } from '../../api/operations/targets.ts';
import { type Endpoint, endpointText } from '../../projections/servers/endpoint.ts';
import { type Answer, type ChangeOptions, changeQuery, type NodeClient, nodeCommand } from './client.ts';

export type ShownServer = Answer<typeof listServers>['servers'][number];

export const fetchServers = async (client: NodeClient, service: string): Promise<Answer<typeof listServers>['servers']> =>
  (await client.call(listServers, { params: { service } })).servers;

/** Omitted fields stay unchanged, or get the node's default. */
export interface ServerAttributes {
  readonly region?: string;
  readonly weight?: number;
  readonly host?: string;
}

export type ServerChangeKind = 'add' | 'set' | 'remove';

/** `address` may be a DNS name. */
export function serverCommand(
  kind: ServerChangeKind,
  { service, address, port }: Endpoint & { readonly service: string },
  { region, weight, host, ...options }: ServerAttributes & ChangeOptions,
) {
  const request = { params: { service, server: endpointText(address, port) }, query: changeQuery(options) };
  const body = { region, weight, host };
  const isNamed = parseTarget(address) === undefined;
  if (kind === 'remove') return isNamed ? nodeCommand(removeNamedServer, request) : nodeCommand(removeServer, request);
  if (isNamed) return nodeCommand(kind === 'add' ? addNamedServer : updateNamedServer, { ...request, body });
  if (kind === 'set') return nodeCommand(updateServer, { ...request, body });
  return nodeCommand(addServer, { ...request, params: { service }, body: { address, port, ...body } });
}
