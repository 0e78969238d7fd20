/** Selects the nodes to connect to from the flags of a command. */

import { type ClientOptions, createClient, type NodeClient } from '../client/client.ts';
import { requestFirst } from '../client/many-nodes.ts';
import { type ClientFlags, type ClientSettings, clientSettings } from '../contexts/settings.ts';
import { restores } from './compatibility.ts';
import { warn } from './node-flags.ts';

/** A command may select its nodes several times, but asks for the overwatches once. */
let followed: Promise<ClientSettings> | undefined;

export async function currentSettings(flags: ClientFlags): Promise<ClientSettings> {
  const settings = await clientSettings(flags, process.env);
  settings.warnings?.forEach(warn);
  const { following } = settings;
  if (following === undefined) return settings;
  followed ??= import('../contexts/follow-peers.ts').then(({ followPeers }) => followPeers(following, settings, process.env, warn));
  return followed;
}

export async function nodesOf(flags: ClientFlags): Promise<readonly NodeClient[]> {
  const { endpoints, token, ca, timeoutMs } = await currentSettings(flags);
  return endpoints.map((endpoint) => {
    const options: ClientOptions = { endpoint, timeoutMs, ca, skipsLaterGuards: restores('fewer-guards') };
    return createClient(token === undefined ? options : { ...options, token });
  });
}

/** Queries the first reachable node; unreachable ones are reported on stderr. */
export async function requestOne<T>(flags: ClientFlags, send: (client: NodeClient) => Promise<T>): Promise<T> {
  return requestFirst(await nodesOf(flags), send, ({ message }) => warn(`${message}; trying the next node`));
}
