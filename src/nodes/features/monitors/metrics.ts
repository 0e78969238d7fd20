/**
 * Metrics of a monitor node. Those of single monitors have the names and meanings of the Prometheus blackbox exporter, with the prefix of
 * this program and the label `monitor`.
 */
import type { Engine } from '../../../engine/engine.ts';
import type { DataOf } from '../../../events/event.ts';
import { countCheck, createLabelledCounter, type Exposition, type Sample } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import type { NotifiedWebhook } from '../../../outputs/notifications/notifier.ts';
import { type MonitorState, monitorStatusOf } from '../../../projections/monitors/monitors.ts';
import { webhookMetrics } from '../../webhooks.ts';

export interface MonitorMetricsOptions {
  readonly engine: Engine;
  readonly now: () => number;
  /** Whether this node runs the monitors. */
  readonly isActive: () => boolean;
  readonly isInMaintenance: (monitor: MonitorState) => boolean;
  readonly webhooks: () => readonly NotifiedWebhook[];
}

/** The phases as the blackbox exporter names them. */
const phases = {
  resolve: 'dnsUs',
  connect: 'connectUs',
  tls: 'tlsUs',
  processing: 'firstByteUs',
  transfer: 'transferUs',
} as const satisfies Record<string, keyof DataOf<'monitor.checked'>>;

const durationBuckets = [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const secondsPerUs = 1e-6;
const secondsPerMs = 1e-3;

export function monitorMetrics(exposition: Exposition, { engine, ...node }: MonitorMetricsOptions): MetricHooks {
  gaugesOfMonitors(exposition, engine, node);
  webhookMetrics(exposition, node.webhooks);
  const checks = createLabelledCounter();
  let missed = 0;

  exposition.gauge({ name: 'monitor_active', help: '1 while this node runs the monitors of its datacenter.' }, () => [
    [Number(node.isActive())],
  ]);
  exposition.counter(
    { name: 'monitor_checks_total', help: 'Checks of monitors by result.', labels: ['result'], known: ['success', 'failure'] },
    checks.samples,
  );
  exposition.counter({ name: 'monitor_checks_missed_total', help: 'Scheduled checks that did not run.' }, () => [[missed]]);
  const durations = exposition.histogram({
    name: 'monitor_phase_duration_seconds',
    help: 'Duration of the phases of all checks: resolve, connect, tls, processing, transfer.',
    labels: ['phase'],
    buckets: durationBuckets,
  });
  const observers = Object.entries(phases).map(([phase, field]) => ({ field, observe: durations.withLabels(phase) }));

  return {
    onEvent(event) {
      if (event.type === 'monitor.missed') missed += event.data.checks;
      if (event.type !== 'monitor.checked') return;
      countCheck(checks, event.data.ok);
      for (const { field, observe } of observers) {
        const us = event.data[field];
        if (us !== null) observe(us * secondsPerUs);
      }
    },
  };
}

/** Returns the function that records how much later than scheduled a check started. */
export function startDelayMetric(exposition: Exposition): (lateMs: number) => void {
  const buckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5, 10];
  const histogram = exposition.histogram({
    name: 'monitor_start_delay_seconds',
    help: 'Delay of checks after their scheduled time.',
    buckets,
  });
  const observe = histogram.withLabels();
  return (lateMs) => observe(lateMs * secondsPerMs);
}

/** Read at each scrape. A standby has no samples: its results are from its last term, and would lead to false alerts. */
function gaugesOfMonitors(
  exposition: Exposition,
  { state }: Engine,
  { now, isActive, isInMaintenance }: Pick<MonitorMetricsOptions, 'now' | 'isActive' | 'isInMaintenance'>,
): void {
  function* each(samplesOf: (monitor: MonitorState, id: string) => Iterable<Sample>): Iterable<Sample> {
    if (!isActive()) return;
    for (const [id, monitor] of state.monitors) yield* samplesOf(monitor, id);
  }
  /** Only monitors with a result. */
  const ofLast = (samplesOf: (last: NonNullable<MonitorState['last']>, id: string) => Iterable<Sample>) => () =>
    each(({ last }, id) => (last === null ? [] : samplesOf(last, id)));

  exposition.gauge(
    { name: 'monitor_status', help: 'Always 1; status is up, degraded, down or unknown.', labels: ['monitor', 'name', 'status'] },
    () => each((monitor, id) => [[1, id, monitor.settings.name ?? id, monitorStatusOf(monitor, now()).status]]),
  );
  exposition.gauge({ name: 'monitor_maintenance', help: '1 during a maintenance window or a pause.', labels: ['monitor'] }, () =>
    each((monitor, id) => [[Number(isInMaintenance(monitor)), id]]),
  );
  exposition.gauge(
    { name: 'probe_success', help: '1 if the latest check succeeded.', labels: ['monitor'] },
    ofLast(({ ok }, id) => [[Number(ok), id]]),
  );
  exposition.gauge(
    { name: 'probe_duration_seconds', help: 'Duration of the latest check.', labels: ['monitor'] },
    ofLast(({ totalUs }, id) => [[totalUs * secondsPerUs, id]]),
  );
  exposition.gauge(
    { name: 'probe_phase_duration_seconds', help: 'Duration of each phase of the latest check.', labels: ['monitor', 'phase'] },
    ofLast((last, id) =>
      Object.entries(phases).flatMap(([phase, field]): Sample[] => {
        const us = last[field];
        return us === null ? [] : [[us * secondsPerUs, id, phase]];
      }),
    ),
  );
  exposition.gauge(
    { name: 'probe_http_status_code', help: 'HTTP status of the latest check.', labels: ['monitor'] },
    ofLast(({ status }, id) => (status === null ? [] : [[status, id]])),
  );
  exposition.gauge(
    { name: 'probe_certificate_expiry_timestamp_seconds', help: 'When the certificate expires.', labels: ['monitor'] },
    ofLast(({ certificateExpiresAt: at }, id) => (at === null ? [] : [[at * secondsPerMs, id]])),
  );
}
