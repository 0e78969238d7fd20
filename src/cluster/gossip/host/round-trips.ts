/** Round-trip times of direct probes over UDP: from a ping to its acknowledgement from the same address. Pure: `now` is an argument. */
import { type Address, sameAddress } from '../swim/address.ts';
import type { RoundTripCounts } from './gossip.ts';

const boundsMs = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000] as const;

/** Stored pings without an acknowledgement. Only one probe and a few relayed pings are sent at a time. */
const pingsMax = 64;

export interface RoundTrips {
  pinged(seqNo: number, to: Address, now: number): void;
  acknowledged(seqNo: number, from: Address, now: number): void;
  counts(): RoundTripCounts;
}

export function createRoundTrips(): RoundTrips {
  const pings = new Map<number, { readonly to: Address; readonly at: number }>();
  const counts = boundsMs.map(() => 0);
  let [count, sumMs] = [0, 0];
  return {
    pinged(seqNo, to, now) {
      pings.set(seqNo, { to, at: now });
      if (pings.size > pingsMax) pings.delete(pings.keys().next().value as number);
    },
    acknowledged(seqNo, from, now) {
      const ping = pings.get(seqNo);
      if (ping === undefined || !sameAddress(ping.to, from)) return;
      pings.delete(seqNo);
      const durationMs = now - ping.at;
      count += 1;
      sumMs += durationMs;
      for (const [index, upperBoundMs] of boundsMs.entries()) if (durationMs <= upperBoundMs) counts[index] = (counts[index] ?? 0) + 1;
    },
    counts: () => ({ count, sumMs, buckets: boundsMs.map((upperBoundMs, index) => ({ upperBoundMs, count: counts[index] ?? 0 })) }),
  };
}
