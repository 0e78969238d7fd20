/** Measures the latency and the packet loss of clients. Sends changed latencies, and segment counts, to every overwatch at intervals. */

import { isDeepStrictEqual } from 'node:util';
import { durationMs } from '../../../base/values/duration.ts';
import { startLatencyCollector } from '../../../inputs/latency/latency-collector.ts';
import type { LatencyCounters } from '../../../inputs/latency/subnet-latencies.ts';
import type { Probes } from '../../../inputs/probes.ts';
import { type Clock, every, type RandomSource } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { AgentSettings } from '../agent-settings.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import type { OverwatchLinks } from '../links/overwatch-links.ts';

export interface LatencyReports {
  status(): AgentStatus['latency'];
  /** Starts again if the settings or the ports of the backends changed. */
  apply(settings: AgentSettings): Promise<void>;
  stop(): Promise<void>;
}

export interface LatencyReportOptions {
  readonly settings: AgentSettings;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly links: Pick<OverwatchLinks, 'reportLatencies' | 'reportLoss'>;
  readonly open: Probes['tcpInfo'];
  readonly counters: LatencyCounters;
}

/** Not `report_interval`, which may be long: an overwatch judges the last minute, and needs several reports in it. */
const lossIntervalMs = 20_000;

export function startLatencyReports({
  settings: initial,
  clock,
  random,
  logger,
  links,
  open,
  counters,
}: LatencyReportOptions): LatencyReports {
  let running = start(initial);

  /** The settings of the measurement. */
  function inputsOf({ latency_learning: learning, backends }: AgentSettings) {
    return { learning, ports: [...new Set(backends.map(({ port }) => port))] };
  }

  function start(settings: AgentSettings) {
    const inputs = inputsOf(settings);
    const { learning, ports } = inputs;
    const collector = startLatencyCollector({
      settings: ports.length === 0 ? { ...learning, enabled: false } : learning,
      ports,
      clock,
      random,
      open,
      counters,
      onStatus({ state, ...problem }) {
        if ('reason' in problem) logger.warn({ state, ...problem }, 'cannot measure client latency');
        else if (state === 'ok') logger.info('measuring client latency');
      },
    });
    const reportLatencies = () => {
      const changed = collector.takeChanged();
      links.reportLatencies(
        changed.map(({ subnet: network, rttUs, samples, isEarly }) => ({ network, rttUs, samples, ...(isEarly && { isEarly }) })),
      );
    };
    const reportLoss = () => {
      const networks = collector.takeSegments();
      if (networks.length > 0) links.reportLoss(networks);
    };
    const timers = learning.enabled
      ? [every(clock, durationMs(learning.report_interval), reportLatencies), every(clock, lossIntervalMs, reportLoss)]
      : [];
    return {
      inputs,
      collector,
      async stop() {
        for (const cancel of timers) cancel();
        await collector.stop();
      },
    };
  }

  return {
    status() {
      const { tcpInfo, connections, samples, subnets: networks } = running.collector.status();
      return { ...tcpInfo, connections, samples, networks };
    },
    async apply(settings) {
      if (isDeepStrictEqual(running.inputs, inputsOf(settings))) return;
      await running.stop();
      running = start(settings);
    },
    stop: () => running.stop(),
  };
}
