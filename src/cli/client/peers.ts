/** The peers of overwatches. A client that knows one overwatch reads the others through it. */

import { listPeers } from '../../api/operations/peers/peers.ts';
import type { Answer, NodeClient } from './client.ts';
import { requestEach } from './many-nodes.ts';
import { NodeError } from './node-error.ts';

export type PeerList = Pick<Answer<typeof listPeers>, 'node' | 'fingerprint' | 'peers'>;

/** A monitor node lacks the operation, and has no peers. */
export function peersOf(client: NodeClient): Promise<PeerList> {
  return client.call(listPeers).catch((error: unknown) => {
    if (!(error instanceof NodeError) || error.reason !== 'unknown-route') throw error;
    return { node: client.endpoint, fingerprint: null, peers: [] };
  });
}

/** The clients, and one that can only read for each peer that none of them reaches directly. */
export async function withPeers(clients: readonly NodeClient[]): Promise<readonly NodeClient[]> {
  return [...clients, ...(await readPeers(clients)).relayed];
}

export async function readPeers(clients: readonly NodeClient[]) {
  const outcomes = await requestEach(clients, async (client) => ({ client, ...(await peersOf(client)) }));
  const lists = outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : []));
  const direct = new Set(lists.map(({ fingerprint }) => fingerprint));
  const relayed = new Map<string, NodeClient>();
  for (const { client, peers } of lists) {
    for (const { name, fingerprint, connection } of peers) {
      if (direct.has(fingerprint) || (relayed.has(fingerprint) && connection !== 'connected')) continue;
      relayed.set(fingerprint, client.through({ name, fingerprint }));
    }
  }
  const reached = new Set(
    lists.flatMap(({ peers }) => peers.flatMap((peer) => (peer.connection === 'unreachable' ? [] : peer.fingerprint))),
  );
  const reachable = [...relayed].flatMap(([fingerprint, client]) => (reached.has(fingerprint) ? client : []));
  return { lists, relayed: [...relayed.values()], reachable, errors: outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])) };
}

/** The same as `withPeers`, with the reasons why there may be further overwatches: a list is unreadable, or a peer has other peers. */
export async function allOverwatches(
  clients: readonly NodeClient[],
): Promise<{ readonly overwatches: readonly NodeClient[]; readonly doubts: readonly NodeError[] }> {
  const { lists, relayed, errors } = await readPeers(clients);
  // A peer may not have seen the renewed certificate of another one yet.
  const known = new Set(lists.flatMap(({ fingerprint, peers }) => [fingerprint, ...peers.flatMap((peer) => [peer.fingerprint, peer.url])]));
  const doubts = (await requestEach(relayed, peersOf)).flatMap((outcome) => {
    if (!outcome.ok) return [outcome.error];
    const others = outcome.value.peers.filter(({ fingerprint, url }) => !known.has(fingerprint) && !known.has(url));
    const remedy = 'add its API to the context, or give all overwatches the same peers';
    return others.map(({ name }) => new NodeError('unreachable', name, `cannot read ${name}, a peer of ${outcome.endpoint} only`, remedy));
  });
  return { overwatches: [...clients, ...relayed], doubts: [...errors, ...doubts] };
}
