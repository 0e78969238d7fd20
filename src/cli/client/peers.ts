/** The peers of overwatches. A client that knows one overwatch reads the others through it. */
import { z } from 'zod';
import type { NodeClient } from './client.ts';
import { requestEach } from './many-nodes.ts';

const peerList = z.object({
  node: z.string(),
  fingerprint: z.string().nullable(),
  peers: z.array(z.looseObject({ name: z.string(), url: z.string(), fingerprint: z.string(), connection: z.string() })),
});
export type PeerList = z.output<typeof peerList>;

export function peersOf(client: NodeClient): Promise<PeerList> {
  return client.request({ path: '/peers', shape: peerList });
}

/** The clients, and one that can only read for each peer that none of them reaches directly. */
export async function withPeers(clients: readonly NodeClient[]): Promise<readonly NodeClient[]> {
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
  return [...clients, ...relayed.values()];
}
