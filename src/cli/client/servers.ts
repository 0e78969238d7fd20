/** The servers of a service, as the command line reads and changes them. */

import {
  addNamedServer,
  addServer,
  listAllServers,
  listServers,
  removeNamedServer,
  removeServer,
  updateNamedServer,
  updateServer,
} from '../../api/operations/servers.ts';
import { type Answer, type ChangeOptions, changeQuery, type NodeClient, type NodeCommand, nodeCommand } from './client.ts';
import type { OverrideTarget } from './node-api.ts';

export type ShownServer = Answer<typeof listServers>['servers'][number];

export const fetchServers = async (client: NodeClient, service: string): Promise<Answer<typeof listServers>['servers']> =>
  (await client.call(listServers, { params: { service } })).servers;

export const fetchAllServers = async (client: NodeClient): Promise<readonly ShownServer[]> => (await client.call(listAllServers)).servers;

/** A change of a server: omitted fields stay unchanged, or get the node's default. */
export interface ServerAttributes {
  readonly region?: string;
  readonly weight?: number;
  readonly host?: string;
}

/** The content of a server change, without command options. */
export type ServerChange =
  | {
      readonly kind: 'add';
      readonly service: string;
      readonly body: ServerAttributes & { readonly address: string; readonly port: number };
    }
  | { readonly kind: 'set'; readonly target: OverrideTarget; readonly body: ServerAttributes }
  | { readonly kind: 'remove'; readonly target: OverrideTarget };

/** The response to a removal has no body. */
export function serverCommand(
  change: ServerChange,
  options: ChangeOptions,
): NodeCommand<typeof updateServer, Answer<typeof updateServer> | undefined> {
  const query = changeQuery(options);
  if (change.kind === 'add') return nodeCommand(addServer, { query, params: { service: change.service }, body: change.body });
  const params = paramsOf(change.target);
  return change.kind === 'set'
    ? nodeCommand(updateServer, { query, params, body: change.body })
    : nodeCommand(removeServer, { query, params });
}

/** The same for a server with a DNS name. `target`: NAME:PORT. */
export interface NamedServerChange extends OverrideTarget {
  readonly kind: ServerChange['kind'];
  readonly body: ServerAttributes;
}

export function namedServerCommand(change: NamedServerChange, options: ChangeOptions): NodeCommand<typeof addNamedServer> {
  const request = { params: paramsOf(change), query: changeQuery(options) };
  if (change.kind === 'remove') return nodeCommand(removeNamedServer, request);
  return nodeCommand(change.kind === 'add' ? addNamedServer : updateNamedServer, { ...request, body: change.body });
}

const paramsOf = ({ service, target }: OverrideTarget): Record<'service' | 'server', string> => ({ service, server: target });
