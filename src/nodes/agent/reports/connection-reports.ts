/**
 * Counts the connections of the backends, and sends each measurement to every overwatch. Reports have totals, so none is repeated.
 * A log reader has no backends, and counts those of its host only while the overwatches announce that they drain.
 */

import { formatTime } from '../../../base/format-time.ts';
import type { MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { identityLimits } from '../../../cluster/identity/limits.ts';
import type { Measurement } from '../../../events/agents/connections.ts';
import { ownChecker } from '../../../inputs/connections/check-announcements.ts';
import { type ConnectionCounterOptions, pollIntervals, startConnectionCounter } from '../../../inputs/connections/connection-counter.ts';
import type { Probes } from '../../../inputs/probes.ts';
import { type Clock, every } from '../../../platform/clock.ts';
import { hasReaderToken } from '../../../projections/agents/reader-tokens.ts';
import { type Endpoint, endpointText } from '../../../projections/servers/endpoint.ts';
import type { Drains } from '../backends/drains.ts';
import type { BackendConnections } from '../control/control-messages.ts';
import type { OverwatchLinks } from '../links/overwatch-links.ts';
import type { AgentReport } from './agent-report.ts';

export interface ConnectionReports {
  /** Undefined: the backend is too new. */
  statusOf(backend: Endpoint): BackendConnections | undefined;
  receiveChecks(message: MessageOf<'checks'>): void;
  /** Sends the latest measurements, from which an overwatch also learns which checks to announce. */
  sendAll(): void;
  stop(): void;
}

export interface ConnectionReportOptions extends Pick<ConnectionCounterOptions, 'openWatch'>, Pick<Probes, 'onCheckConnection'> {
  readonly clock: Clock;
  readonly report: () => Pick<AgentReport, 'settings' | 'backends'>;
  readonly drains: Pick<Drains, 'reasonOf'>;
  readonly links: Pick<OverwatchLinks, 'reportConnections'>;
}

/** An overwatch repeats after each report that a backend drains. */
const drainingForMs = 6_000;
const none: readonly string[] = [];
const disabled = {
  state: 'unsupported',
  reason: 'counting is disabled',
  remedy: 'remove agent.connections.enabled, and restart the agent',
} as const;

export function startConnectionReports(options: ConnectionReportOptions): ConnectionReports {
  const { clock, openWatch, onCheckConnection, report, drains, links } = options;
  const isLogReader = hasReaderToken(report().settings);
  const keyOf = ({ address, port }: Endpoint) => endpointText(address, port);
  /** Drains that overwatches know. */
  const announced = new Map<string, Endpoint & { readonly until: number }>();
  let draining = new Set<string>();

  function endpoints() {
    for (const [key, { until }] of announced) if (until < clock.now()) announced.delete(key);
    const backends = report().backends();
    const own = backends.filter((backend) => (drains.reasonOf(backend.service) ?? backend.draining ?? null) !== null);
    draining = new Set([...announced.keys(), ...own.map(keyOf)]);
    const counted: readonly Endpoint[] = isLogReader ? [...announced.values()] : backends;
    return counted.map(({ address, port }) => ({ address, port, isDraining: draining.has(keyOf({ address, port })) }));
  }

  function send(measurements: readonly Measurement[]): void {
    if (measurements.length === 0 && !isLogReader) return;
    const intervalMsOf = (endpoint: Endpoint) => (draining.has(keyOf(endpoint)) ? pollIntervals.drainingMs : pollIntervals.otherMs);
    const ageMsOf = ({ at }: Measurement) => Math.min(identityLimits.intervalMsMax, clock.now() - at);
    links.reportConnections(measurements.map((each) => ({ ...each, ageMs: ageMsOf(each), intervalMs: intervalMsOf(each) })));
  }

  const counter = startConnectionCounter({
    clock,
    openWatch: report().settings.connections?.enabled === false ? () => disabled : openWatch,
    endpoints,
    ignoredNetworks: () => report().settings.connections?.ignored_networks ?? none,
    measured: send,
  });
  const unsubscribe = onCheckConnection((check) => counter.announce(ownChecker, check, check.sourcePort));
  const stopAsking = isLogReader ? every(clock, pollIntervals.otherMs, () => send([])) : undefined;

  return {
    statusOf(backend) {
      const latest = counter.latest(backend);
      if (latest === undefined) return undefined;
      const { state, reason, at, counts } = latest.measurement;
      return {
        state,
        reason,
        measured_at: counts && formatTime(at),
        new_total: counts?.newTotal ?? null,
        counting_since: counts && formatTime(counts.countingSince),
        new_per_second: counts?.newPerSecond ?? null,
        quiet_seconds: counts && counts.quietMs / 1_000,
        open: counts?.open ?? null,
        networks: [...(counts?.networks ?? [])],
        checks_total: latest.checks,
        ignored_total: latest.ignored,
      };
    },
    receiveChecks({ overwatch, endpoints: checked }) {
      for (const endpoint of checked.filter((each) => isLogReader || counter.latest(each) !== undefined)) {
        if (endpoint.isDraining) announced.set(keyOf(endpoint), { ...endpoint, until: clock.now() + drainingForMs });
        for (const sourcePort of endpoint.sourcePorts) counter.announce(`overwatch ${overwatch}`, endpoint, sourcePort);
      }
    },
    sendAll: () =>
      send([
        ...new Set(
          report()
            .backends()
            .flatMap((backend) => counter.latest(backend)?.measurement ?? []),
        ),
      ]),
    stop() {
      unsubscribe();
      stopAsking?.();
      counter.stop();
    },
  };
}
