/** Metrics of the peers of an overwatch. `peer` is the URL, which is known before the peer has responded. */

import type { Drift, PeerDrift } from '../../../cluster/peers/drift.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';

export function driftMetrics(exposition: Exposition, drift: Pick<Drift, 'peers' | 'suspended'>): void {
  /** null: unknown, so there is no series. */
  const byPeer = (name: string, help: string, read: (peer: PeerDrift) => number | boolean | null) =>
    exposition.gauge({ name, help, labels: ['peer'] }, () =>
      drift.peers().flatMap((view): Sample[] => (read(view) === null ? [] : [[Number(read(view)), view.peer.url]])),
    );
  byPeer('peer_connected', '1 if the peer responds and exchanges changes.', ({ connection }) => connection === 'connected');
  byPeer('peer_compared', '1 if the last comparison with the peer succeeded.', ({ differs }) => differs !== undefined);
  byPeer('peer_last_sync_timestamp_seconds', 'When both last had the same changes.', ({ syncedAt }) => syncedAt && syncedAt / 1_000);
  byPeer('peer_clock_offset_seconds', 'The clock of the peer minus that of this node.', ({ clockOffsetMs: ms }) => ms && ms / 1_000);
  exposition.gauge({ name: 'peer_drift', help: '1 if the section differs from that of the peer.', labels: ['peer', 'section'] }, () =>
    drift
      .peers()
      .flatMap(({ peer, differs = [] }) => [...differs].map(([section, isOther]): Sample => [Number(isOther), peer.url, section])),
  );
  exposition.gauge({ name: 'suspended_changes', help: 'Subjects whose shared changes cannot apply on this node.' }, async () => [
    [(await drift.suspended()).length],
  ]);
}
