/**
 * Latencies for one overwatch. They are sent with each report until the overwatch acknowledges them, because datagrams are lost and overtake
 * each other, and a changed latency is not measured again soon. Pure: no socket, no timer.
 *
 *     latency                                next report contains
 *     changed                                the new one
 *     sent, and not acknowledged             the same one
 *     sent, and changed since                the new one, also if the earlier one is acknowledged
 *     acknowledged                           nothing
 */

import type { MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { portionsOf } from '../../../cluster/identity/connection-fields.ts';

type NetworkLatency = MessageOf<'latency'>['networks'][number];

/** One message. Its sequence identifies the acknowledgement. */
export interface LatencyMessage {
  readonly sequence: number;
  readonly networks: readonly NetworkLatency[];
}

export interface LatencyOutbox {
  /** Adds changed latencies. */
  add(latencies: Iterable<NetworkLatency>): void;
  /** The messages of one report, the oldest latencies first. An acknowledgement of an earlier report no longer counts. */
  take(nextSequence: () => number): Generator<LatencyMessage>;
  acknowledge(sequence: number): void;
}

export const latencyOutboxLimits = {
  /** Messages of one report: about as many as the overwatch accepts from one agent in the default interval. Others wait for the next one. */
  messagesMax: 200,
  /** Networks for an overwatch that acknowledges nothing; the oldest are removed first. */
  networksMax: 100_000,
} as const;
/** For one network except its text. */
const valuesBytes = 24;

export function createLatencyOutbox(): LatencyOutbox {
  const { messagesMax, networksMax } = latencyOutboxLimits;
  const waiting = new Map<string, NetworkLatency>();
  const sent = new Map<number, readonly NetworkLatency[]>();
  return {
    add(latencies) {
      for (const latency of latencies) {
        waiting.delete(latency.network);
        waiting.set(latency.network, latency);
        if (waiting.size > networksMax) waiting.delete(waiting.keys().next().value!);
      }
    },
    *take(nextSequence) {
      sent.clear();
      for (const networks of portionsOf(waiting.values(), ({ network }) => network.length + valuesBytes)) {
        if (sent.size === messagesMax) return;
        const sequence = nextSequence();
        sent.set(sequence, networks);
        yield { sequence, networks };
      }
    },
    acknowledge(sequence) {
      for (const latency of sent.get(sequence) ?? []) if (waiting.get(latency.network) === latency) waiting.delete(latency.network);
      sent.delete(sequence);
    },
  };
}
