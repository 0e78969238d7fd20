/**
 * Asks the peers for the names that they read without an ownership record. If a nameserver selects its view by the address of the client,
 * all that the writer asks looks well, and only a peer sees what other clients get.
 */
import { z } from 'zod';
import { isSame } from '../../../base/plain-data.ts';
import { address } from '../../../base/values/addresses.ts';
import { type Peer, type Peers, unanswered } from '../../../cluster/peers/operation.ts';
import { isUnproven, type NameserverLag, type ServedZone, zonesOf } from '../../../projections/provider/served-zone.ts';

const limits = { everyMs: 15_000, requestMs: 3_000, namesMax: 1_000, addressesMax: 8 } as const;

const response = z.object({ names: z.array(z.object({ name: z.string(), addresses: z.array(address) })) });
const unproven = { path: '/v1/unproven-names', request: z.object({}), response, requestBytesMax: 256, responseBytesMax: 1 << 20 };

type PeerLag = Omit<NameserverLag, 'dead'>;

export interface PeerViews {
  /** Asks the peers if that is due. */
  tick(): void;
  lagsOf(name: string): readonly PeerLag[];
  revision(): number;
}

export function followPeerViews(channel: Peers, served: () => ServedZone | undefined, now: () => number): PeerViews {
  /** By peer and name. A silent peer keeps its last report. */
  const reports = new Map<Peer, ReadonlyMap<string, PeerLag>>();
  let [dueAt, revision] = [0, 0];
  channel.serve(unproven, () => {
    const names = zonesOf(served()).flatMap((zone) => [...zone.names].filter(([, records]) => isUnproven(zone, records)));
    return {
      names: names.slice(0, limits.namesMax).map(([name, each]) => ({ name, addresses: each.addresses.slice(0, limits.addressesMax) })),
    };
  });

  function keep(peer: Peer, { names }: z.output<typeof response>): void {
    const [before, nameserver] = [reports.get(peer), `of the view of ${peer.name ?? 'a peer'}`];
    const since = (name: string): number => before?.get(name)?.staleSince ?? now();
    const after = new Map(names.map(({ name, addresses }) => [name, { nameserver, addresses, isOwned: false, staleSince: since(name) }]));
    if (!isSame([...(before ?? [])], [...after])) revision += 1;
    reports.set(peer, after);
  }

  return {
    tick() {
      if (now() < dueAt) return;
      dueAt = now() + limits.everyMs;
      const peers = channel.peers();
      for (const peer of reports.keys()) if (!peers.includes(peer) && reports.delete(peer)) revision += 1;
      for (const peer of peers) {
        void peer.request(unproven, {}, limits.requestMs).then((report) => keep(peer, report), unanswered);
      }
    },
    lagsOf: (name) => [...reports.values()].flatMap((names) => names.get(name) ?? []),
    revision: () => revision,
  };
}
