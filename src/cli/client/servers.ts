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
import { type Answer, type CommandOptions, type NodeClient, unlessUnknown, yes } from './client.ts';
import { type DryRun, fetchServices, type OverrideTarget } from './node-api.ts';

export type ShownServer = Answer<typeof listServers>['servers'][number];

export const fetchServers = async (client: NodeClient, service: string): Promise<Answer<typeof listServers>['servers']> =>
  (await client.call(listServers, { params: { service } })).servers;

/** An older node has only the route for one service. */
export async function fetchAllServers(client: NodeClient): Promise<readonly ShownServer[]> {
  const all = await unlessUnknown(client.call(listAllServers));
  if (all !== undefined) return all.servers;
  const lists: (readonly ShownServer[])[] = [];
  for (const { name } of await fetchServices(client)) lists.push(await fetchServers(client, name));
  return lists.flat();
}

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

export interface ServerCommandOptions extends CommandOptions {
  readonly reason?: string;
}

/** Undefined: the server was removed. */
export function changeServer(
  client: NodeClient,
  change: ServerChange,
  { key, force, reason }: ServerCommandOptions,
): Promise<Answer<typeof updateServer> | undefined> {
  const request = { query: { reason, force: yes(force) }, key };
  if (change.kind === 'add') return client.call(addServer, { ...request, params: { service: change.service }, body: change.body });
  const params = paramsOf(change.target);
  return change.kind === 'set'
    ? client.call(updateServer, { ...request, params, body: change.body })
    : client.call(removeServer, { ...request, params });
}

export function tryChangeServer(
  client: NodeClient,
  change: ServerChange,
  { force, reason }: Omit<ServerCommandOptions, 'key'>,
): Promise<DryRun> {
  const query = { reason, force: yes(force) };
  if (change.kind === 'add') return client.preview(addServer, { query, params: { service: change.service }, body: change.body });
  const params = paramsOf(change.target);
  return change.kind === 'set'
    ? client.preview(updateServer, { query, params, body: change.body })
    : client.preview(removeServer, { query, params });
}

/** The same for a server with a DNS name. `target`: NAME:PORT. */
export interface NamedServerChange extends OverrideTarget {
  readonly kind: ServerChange['kind'];
  readonly body: ServerAttributes;
}

export function changeNamedServer(
  client: NodeClient,
  change: NamedServerChange,
  { key, force, reason }: ServerCommandOptions,
): Promise<Answer<typeof addNamedServer>> {
  const request = { params: paramsOf(change), query: { reason, force: yes(force) }, key };
  if (change.kind === 'remove') return client.call(removeNamedServer, request);
  const withBody = { ...request, body: change.body };
  return change.kind === 'add' ? client.call(addNamedServer, withBody) : client.call(updateNamedServer, withBody);
}

export function tryChangeNamedServer(
  client: NodeClient,
  change: NamedServerChange,
  { force, reason }: Omit<ServerCommandOptions, 'key'>,
): Promise<DryRun> {
  const request = { params: paramsOf(change), query: { reason, force: yes(force) } };
  if (change.kind === 'remove') return client.preview(removeNamedServer, request);
  const withBody = { ...request, body: change.body };
  return change.kind === 'add' ? client.preview(addNamedServer, withBody) : client.preview(updateNamedServer, withBody);
}

const paramsOf = ({ service, target }: OverrideTarget): Record<'service' | 'server', string> => ({ service, server: target });
