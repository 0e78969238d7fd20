/** Metrics of the node: version, configuration, log and event loop queues. */

import type { Engine } from '../../engine/engine.ts';
import type { EventLog } from '../../engine/log/log.ts';
import type { LogLimits } from '../../engine/log-limits.ts';
import type { Event } from '../../events/event.ts';
import { threadHangs } from '../../platform/threads/watched-thread.ts';
import { createLabelledCounter, type Exposition } from './exposition.ts';

export interface NodeMetrics {
  /** An event was appended and applied. */
  count(event: Event): void;
  /** Result of a configuration reload: active or rejected. */
  countReload(applied: boolean): void;
}

export interface NodeMetricsOptions {
  readonly logLimits: () => LogLimits;
  readonly engine: Engine;
  readonly log: EventLog;
  readonly version: string;
}

const secondsPerMs = 1e-3;

export function nodeMetrics(exposition: Exposition, { engine, log, logLimits, version }: NodeMetricsOptions): NodeMetrics {
  const { state } = engine;
  const events = createLabelledCounter();
  let reloadedAt = 0;
  let bytes = 0;

  exposition.gauge({ name: 'app_info', help: 'Always 1.', labels: ['version', 'node'] }, () => [[1, version, log.node]]);
  exposition.gauge(
    { name: 'runtime_mode_info', help: 'Always 1; mode is overwatch or monitor.', labels: ['mode', 'node_id', 'region'] },
    () => {
      const { mode = 'overwatch', overwatch, monitor } = state.configuration?.configuration ?? {};
      return [[1, mode, log.node, (mode === 'monitor' ? monitor?.datacenter : overwatch?.identity.region) ?? '']];
    },
  );
  exposition.gauge({ name: 'config_load_timestamp_seconds', help: 'When the active configuration was applied.' }, () => [
    [(state.configuration?.at ?? 0) * secondsPerMs],
  ]);
  exposition.gauge({ name: 'configured_domains', help: 'Names in the configuration.' }, () => [
    [state.configuration?.configuration.domains.length ?? 0],
  ]);
  exposition.gauge({ name: 'configured_servers', help: 'Servers in the configuration.' }, () => [
    [state.configuration?.staticServers ?? 0],
  ]);

  const countReload = reloadCounter(exposition);
  exposition.gauge({ name: 'config_reload_timestamp_seconds', help: 'Last successful reload; 0 if there was none.' }, () => [
    [reloadedAt * secondsPerMs],
  ]);

  exposition.counter({ name: 'log_events_total', help: 'Recorded events.', labels: ['type'] }, events.samples);
  exposition.gauge({ name: 'log_position', help: 'Position of the last written event.' }, () => [[log.end.position]]);
  exposition.gauge({ name: 'log_synced_position', help: 'Position of the last event on stable storage.' }, () => [[log.synced.position]]);
  exposition.gauge({ name: 'log_unsynced_events', help: 'Events that are written but not synced.' }, () => [
    [log.end.position - log.synced.position],
  ]);

  exposition.gauge({ name: 'log_oldest_position', help: 'First position in the log.' }, () => [[log.oldest.position]]);
  exposition.gauge({ name: 'log_oldest_timestamp_seconds', help: 'Time of the oldest event in the log.' }, () => [
    [log.oldest.at * secondsPerMs],
  ]);
  exposition.gauge({ name: 'log_checkpoint_timestamp_seconds', help: 'Time of the last checkpoint; 0 if there was none.' }, () => [
    [(state.checkpoint?.at ?? 0) * secondsPerMs],
  ]);
  exposition.gauge({ name: 'log_bytes', help: 'Approximate size of the log on disk.' }, async () => {
    // If the disk cannot be read, the previous value remains.
    bytes = await log.size().catch(() => bytes);
    return [[bytes]];
  });
  exposition.gauge({ name: 'log_max_bytes', help: 'Size limit of the log: log.max_bytes, or its default on this disk.' }, () => [
    [logLimits().max_bytes],
  ]);

  exposition.counter(
    {
      name: 'observations_dropped_total',
      help: 'Observations, such as results of health checks, that were lost because too many were waiting.',
    },
    () => [[engine.dropped]],
  );
  exposition.gauge({ name: 'engine_waiting_observations', help: 'Observations that wait to be recorded.' }, () => [
    [engine.waiting.observations],
  ]);
  exposition.gauge({ name: 'engine_queued_commands', help: 'Commands that wait for a decision.' }, () => [[engine.waiting.commands]]);

  return {
    count: ({ type }) => events.add(type),
    countReload(applied) {
      countReload(applied);
      if (applied) reloadedAt = state.at;
    },
  };
}

/** The results of reloads, the same for overwatches and agents. */
export function reloadCounter(exposition: Exposition): (applied: boolean) => void {
  const reloads = createLabelledCounter();
  exposition.counter(
    {
      name: 'config_reloads_total',
      help: 'Configuration reloads: success, or failure if the file was rejected and nothing changed.',
      labels: ['result'],
      known: ['success', 'failure'],
    },
    reloads.samples,
  );
  return (applied) => reloads.add(applied ? 'success' : 'failure');
}

/** The same for overwatches and agents. */
export function processMetrics(exposition: Exposition, lostLines: () => number = () => 0): void {
  exposition.counter(
    { name: 'log_lines_dropped_total', help: "Lines of the node's log output that were dropped because standard output was blocked." },
    () => [[lostLines()]],
  );
  exposition.counter({ name: 'thread_hangs_total', help: 'Worker threads that hung and were terminated.', labels: ['thread'] }, () =>
    Array.from(threadHangs(), ([thread, count]) => [count, thread]),
  );
}
