/**
 * Sums the sent and retransmitted segments of a sample of client networks: those with the lowest hashes. All agents use the same hash, so
 * they select the same networks, and an overwatch can compare regions. The traffic of a network does not affect its selection.
 */
import { mixBits } from '../../base/mix-bits.ts';
import { lossNetworksMax } from '../../cluster/identity/agent-messages.ts';
import type { TcpSamples } from '../../native/tcp-info.ts';
import type { Segments } from '../../projections/clients/packet-loss.ts';
import { isLocal, type NetworkKeys } from './client-network.ts';

export interface NetworkSegments extends Segments {
  /** Of the client network, in 32 bits. */
  readonly hash: number;
}

export interface SegmentCounts {
  add(hash: number, sent: number, retransmitted: number): void;
  /** At most `lossNetworksMax` networks, each with all its segments. */
  list(): readonly NetworkSegments[];
}

export function createSegmentCounts(): SegmentCounts {
  const networks = new Map<number, { readonly hash: number; sent: number; retransmitted: number }>();
  /** A removed network must not return with only a part of its segments. */
  let lowestRemoved = Number.POSITIVE_INFINITY;

  function trim(): void {
    const removed = [...networks.keys()].sort((a, b) => a - b).slice(lossNetworksMax);
    for (const hash of removed) networks.delete(hash);
    lowestRemoved = removed[0] ?? lowestRemoved;
  }

  return {
    add(hash, sent, retransmitted) {
      if (hash >= lowestRemoved) return;
      const sums = networks.get(hash) ?? { hash, sent: 0, retransmitted: 0 };
      sums.sent += sent;
      sums.retransmitted += retransmitted;
      networks.set(hash, sums);
      if (networks.size > 2 * lossNetworksMax) trim();
    },
    list() {
      trim();
      return [...networks.values()];
    },
  };
}

/** Connections without data, such as those of port scanners, take no place in the sample. */
export function countSegments(counts: SegmentCounts, samples: TcpSamples, keys: NetworkKeys): void {
  const { remoteAddress, sentSegments, retransmittedSegments } = samples;
  for (let sample = 0; sample < samples.count; sample++) {
    const at = 4 * sample;
    if (sentSegments[sample] === 0 || isLocal(remoteAddress, at)) continue;
    const hash = mixBits(mixBits(keys.highOf(remoteAddress, at)) ^ keys.lowOf(remoteAddress, at)) >>> 0;
    counts.add(hash, sentSegments[sample]!, retransmittedSegments[sample]!);
  }
}
