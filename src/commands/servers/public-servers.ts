/**
 * Decides who may add a server whose address only `overwatch.public_servers` permits. The rule reads the effects of a command, so it holds
 * for every kind of command. It applies once, on the node that accepts the change: a peer needs only the setting.
 *
 *     the sender        a peer, by its last response since this node started   result
 *     is no admin       any                                                    rejected
 *     is an admin       has the setting                                        accepted, also if the peer is away now
 *     is an admin       lacks it                                               rejected, also with force
 *     is an admin       has not responded                                      accepted only if such a server exists
 *
 * A server that exists has passed this rule, so another one can replace it during the outage of a peer. The addresses of a DNS name
 * have their own rule: `public-names.ts`.
 */
import type { NewEvent } from '../../events/event.ts';
import { serverName } from '../../projections/intent/intent-subjects.ts';
import { type Server, serversOf } from '../../projections/servers/registry.ts';
import type { CommandEnvelope, PeerSettings, Rejection } from '../command.ts';
import { type Configured, isWanted } from '../intent/intent-values.ts';
import { needsPublicServers } from './server-networks.ts';

export function publicServerRejection(
  events: readonly NewEvent[],
  { isOperator, peers = [] }: CommandEnvelope,
  state: Configured,
): Rejection | undefined {
  if (!isOperator && peers.every(({ hasPublicServers }) => hasPublicServers)) return undefined;
  const added = events
    .flatMap(({ type, data }) => (type === 'server.registered' && data.dns_name === undefined ? [data] : []))
    // An entry that was suspended until now has passed the rule before.
    .find((server) => isPublicServer(server, state) && !isWanted(state, { section: 'server', name: serverName(server) }));
  if (added === undefined) return undefined;
  if (!isOperator) return rejectionByPeers(added.address, peers, state);
  return {
    rejected: 'server-network',
    error: `${added.address} is outside overwatch.server_networks, so only an admin may add it`,
    remedy: 'use a token with role admin, or add its network to overwatch.server_networks on each overwatch',
  };
}

/** A server that an overwatch without the setting would not answer with. */
function firstPublicServer(state: Configured): Server | undefined {
  const { registry } = state;
  return [...registry.keys()].flatMap((service) => [...serversOf(registry, service)]).find((server) => isPublicServer(server, state));
}

function isPublicServer({ source, address }: Pick<Server, 'source' | 'address'>, { configuration: active }: Configured): boolean {
  return source === 'api' && active.configuration.overwatch.public_servers === true && needsPublicServers(active, address);
}

function rejectionByPeers(address: string, peers: readonly PeerSettings[], state: Configured): Rejection | undefined {
  const rejection = (cause: string, remedy: string): Rejection => ({
    rejected: 'unsupported-by-peer',
    error: `the public address ${address} requires overwatch.public_servers on every overwatch: ${cause}`,
    remedy,
  });
  const setting = 'set overwatch.public_servers: true in its file, and run "opengslb config reload" there';
  const lacking = peers.find(({ hasPublicServers }) => hasPublicServers === false);
  if (lacking !== undefined) return rejection(`${lacking.name} lacks it`, setting);
  const silent = peers.find(({ hasPublicServers }) => hasPublicServers === undefined);
  if (silent === undefined || firstPublicServer(state) !== undefined) return undefined;
  return rejection(
    `this one has had no response from ${silent.name} since its start`,
    'repeat the command when "opengslb peers list" shows all peers as connected, or remove a peer that is gone for good',
  );
}
