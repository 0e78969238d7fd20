/**
 * Gossip timing: three presets, and the formulas that depend on cluster size. All members of a cluster should use the same
 * preset: a slow member in a fast cluster is suspected without a fault. Projections must not use this file, because the last
 * bit of a logarithm differs between platforms.
 */

export interface Timing {
  /** Milliseconds between two probes by one member. Higher: later failure detection. Lower: more packets and false suspicions. */
  readonly probeIntervalMs: number;
  /** Milliseconds before indirect pings are sent. Should be above the 99th percentile of the round-trip time. */
  readonly probeTimeoutMs: number;
  /** Number of members that receive indirect pings. Higher: fewer false suspicions because of one bad network path. */
  readonly indirectChecks: number;
  /** Factor of the shortest suspicion. Higher: more time to refute, later failure detection. */
  readonly suspicionMult: number;
  /** Longest suspicion, without confirmations, as a multiple of the shortest. */
  readonly suspicionMaxTimeoutMult: number;
  /** Gossip interval in milliseconds; 0 disables it. Lower: updates spread faster, with more packets. */
  readonly gossipIntervalMs: number;
  /** Number of members that receive broadcasts in each gossip round. */
  readonly gossipNodes: number;
  /** Milliseconds for which dead members still receive broadcasts, so that they can refute; then they are removed. */
  readonly gossipToDeadMs: number;
  /** Retransmit factor of broadcasts. Higher: tolerates more packet loss. */
  readonly retransmitMult: number;
  /** Push/pull interval in milliseconds; grows with the cluster; 0 disables it. */
  readonly pushPullIntervalMs: number;
  /** Timeout of a TCP stream in milliseconds, including the connection setup. */
  readonly tcpTimeoutMs: number;
  /** Upper limit of the health score, exclusive. 1 disables it. */
  readonly awarenessMax: number;
  /** Whether a probe that is not acknowledged over UDP is repeated over TCP. */
  readonly tcpPings: boolean;
}

export type TimingPreset = 'lan' | 'wan' | 'local';

const lan: Timing = {
  probeIntervalMs: 1_000,
  probeTimeoutMs: 500,
  indirectChecks: 3,
  suspicionMult: 4,
  suspicionMaxTimeoutMult: 6,
  gossipIntervalMs: 200,
  gossipNodes: 3,
  gossipToDeadMs: 30_000,
  retransmitMult: 4,
  pushPullIntervalMs: 30_000,
  tcpTimeoutMs: 10_000,
  awarenessMax: 8,
  tcpPings: true,
};

/** `lan`: one data centre. `wan`: between data centres. `local`: one machine, for tests and demonstrations. */
export const timingPresets: Readonly<Record<TimingPreset, Timing>> = {
  lan,
  wan: {
    ...lan,
    probeIntervalMs: 5_000,
    probeTimeoutMs: 3_000,
    suspicionMult: 6,
    gossipIntervalMs: 500,
    gossipNodes: 4,
    gossipToDeadMs: 60_000,
    pushPullIntervalMs: 60_000,
    tcpTimeoutMs: 30_000,
  },
  local: {
    ...lan,
    probeTimeoutMs: 200,
    indirectChecks: 1,
    suspicionMult: 3,
    gossipIntervalMs: 100,
    gossipToDeadMs: 15_000,
    retransmitMult: 2,
    pushPullIntervalMs: 15_000,
    tcpTimeoutMs: 1_000,
  },
};

/** Retransmit limit in a list of `count` members: 4, 8, 12 for up to 9, 99, 999 members with a factor of 4. */
export function retransmitLimit(retransmitMult: number, count: number): number {
  return retransmitMult * Math.ceil(Math.log10(count + 1));
}

/** Push/pull interval: `intervalMs` up to 32 members; each doubling of the cluster adds the same again. */
export function scaledPushPullMs(intervalMs: number, count: number): number {
  const smallCluster = 32;
  if (count <= smallCluster) return intervalMs;
  return intervalMs * (Math.ceil(Math.log2(count) - Math.log2(smallCluster)) + 1);
}

export interface SuspicionLimits {
  readonly minMs: number;
  readonly maxMs: number;
  /** Number of confirmations after which the suspicion lasts `minMs`; 0: always. */
  readonly confirmationsRequired: number;
}

/**
 * Duration of a suspicion in a list of `count` members:
 *
 *     members                    shortest                                  longest               confirmations
 *     too few for confirmations  mult * interval                           not used              0
 *     others                     mult * max(1, log10(count)) * interval    shortest * max mult   mult - 2
 */
export function suspicionLimits(timing: Timing, count: number): SuspicionLimits {
  const scale = Math.floor(Math.max(1, Math.log10(Math.max(1, count))) * 1_000) / 1_000;
  const minMs = timing.suspicionMult * scale * timing.probeIntervalMs;
  const required = Math.max(0, timing.suspicionMult - 2);
  return { minMs, maxMs: timing.suspicionMaxTimeoutMult * minMs, confirmationsRequired: count - 2 < required ? 0 : required };
}

/** Duration of a suspicion after `confirmations`: decreases with their logarithm from the longest to the shortest. */
export function suspicionMs({ minMs, maxMs, confirmationsRequired }: SuspicionLimits, confirmations: number): number {
  if (confirmationsRequired < 1) return minMs;
  const share = Math.log(confirmations + 1) / Math.log(confirmationsRequired + 1);
  return Math.max(minMs, Math.floor(maxMs - share * (maxMs - minMs)));
}
