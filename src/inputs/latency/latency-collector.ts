/**
 * Learns the latency of an agent's clients: polls the kernel's TCP statistics at an interval and keeps an average for each client
 * network. Complete client addresses do not leave this folder. A failure never affects the agent: it appears in the status, and the
 * next polls are less frequent.
 */

import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { TcpInfo, TcpInfoOptions, TcpInfoPoll, TcpInfoStatus } from '../../native/tcp-info.ts';
import { backoffMs } from '../../platform/backoff.ts';
import { type Clock, pause, type RandomSource } from '../../platform/clock.ts';
import { networkKeys } from './client-network.ts';
import { countSegments, createSegmentCounts, type NetworkSegments } from './segment-counts.ts';
import { createSubnetLatencies, type LatencyCounters, type SubnetLatency } from './subnet-latencies.ts';

export interface LatencyCollectorOptions {
  readonly settings: NonNullable<Configuration['agent']>['latency_learning'];
  /** Ports of the agent's backends. */
  readonly ports: readonly number[];
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly counters: LatencyCounters;
  /** Called when the state changes. */
  readonly onStatus: (status: TcpInfoStatus) => void;
  /** Default: the statistics of this machine. */
  readonly open: (options: TcpInfoOptions) => Promise<TcpInfo>;
}

export interface LatencyCollector {
  status(): LatencyStatus;
  /** See `SubnetLatencies.takeChanged`. */
  takeChanged(): readonly SubnetLatency[];
  /** The segments of a sample of the networks, since the previous call. */
  takeSegments(): readonly NetworkSegments[];
  /** Resolves after the current poll. */
  stop(): Promise<void>;
}

export interface LatencyStatus {
  readonly tcpInfo: TcpInfoStatus;
  /** Open connections to the backends at the last poll, and samples of all polls. */
  readonly connections: number;
  readonly samples: number;
  readonly subnets: number;
}

/** Maximum interval after failed polls, which doubles each time. */
const intervalMsMax = 300_000;

/** Starts at once, or never if latency learning is disabled. */
export function startLatencyCollector(options: LatencyCollectorOptions): LatencyCollector {
  const { settings, ports, clock, random, counters, onStatus, open } = options;
  const intervalMs = durationMs(settings.poll_interval);
  const minConnectionAgeMs = durationMs(settings.min_connection_age);
  const prefixes = { ipv4: settings.ipv4_prefix, ipv6: settings.ipv6_prefix };
  let segments = createSegmentCounts();
  const latencies = createSubnetLatencies({
    prefixes,
    alpha: settings.ewma_alpha,
    intervalMs,
    subnetsMax: settings.max_subnets,
    ttlMs: durationMs(settings.subnet_ttl),
    samplesMin: settings.min_samples,
    random,
    counters,
  });
  let tcpInfo: TcpInfoStatus = { state: 'off' };
  let [connections, samples] = [0, 0];
  const stopping = new AbortController();

  const setStatus = (status: TcpInfoStatus) => {
    const isNew = status.state !== tcpInfo.state;
    tcpInfo = status;
    if (isNew) onStatus(status);
  };

  const learn = async ({ status, ...poll }: TcpInfoPoll): Promise<void> => {
    connections = poll.connections;
    samples += poll.samples.count;
    await latencies.learn(poll.samples, clock.now());
    setStatus(status);
  };

  const run = async (): Promise<void> => {
    const reader = await open({ ports, minConnectionAgeMs });
    const backoff = { firstMs: intervalMs, maxMs: Math.max(intervalMs, intervalMsMax) };
    let failures = 0;
    // The first sample of a connection that is older than the collector has the segments of its whole life, which tell nothing about now.
    const oldSampledAt = clock.now() + minConnectionAgeMs;
    let areSamplesRecent = false;
    while (!stopping.signal.aborted) {
      const began = clock.now();
      const poll = await reader.poll();
      failures = poll.status.state !== 'ok' && poll.samples.count === 0 ? failures + 1 : 0;
      if (areSamplesRecent) countSegments(segments, poll.samples, networkKeys(prefixes));
      areSamplesRecent = began >= oldSampledAt;
      await learn(poll);
      await pause(clock, began + backoffMs(backoff, failures) - clock.now(), stopping.signal);
    }
    await reader.close();
  };

  const running = settings.enabled ? run() : Promise.resolve();

  return {
    status: () => ({ tcpInfo, connections, samples, subnets: latencies.size }),
    takeChanged: latencies.takeChanged,
    takeSegments() {
      const taken = segments.list();
      segments = createSegmentCounts();
      return taken;
    },
    async stop() {
      stopping.abort();
      await running;
      setStatus({ state: 'off' });
    },
  };
}
