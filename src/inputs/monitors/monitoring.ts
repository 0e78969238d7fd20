/** Runs the checks of the monitors in the state, and updates their list when monitors change. */

import { stampOf } from '../../base/memoize.ts';
import { followInput, onceLater } from '../../engine/follow-input.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { MonitorState } from '../../projections/monitors/monitors.ts';
import type { FullResult } from '../health/check.ts';
import { readDefaultAuthorities } from '../health/connection/default-authorities.ts';
import { createTlsContexts } from '../health/connection/tls-contexts.ts';
import { createCapacityWarning, loadOfMonitors } from '../health/scheduling/capacity.ts';
import type { Probes } from '../probes.ts';
import { createRunner, type Runner } from './runner.ts';
import { checkTargetOfMonitor, type Secrets, scheduledMonitors } from './scheduled-monitors.ts';

export interface Monitoring {
  readonly runner: Runner;
  /** Runs the check of a monitor once, without recording the result. Undefined: a secret of the monitor is unknown. */
  readonly runNow: (monitor: MonitorState) => Promise<FullResult | undefined>;
  /** Uses the current monitors. Called by itself when events change them. */
  readonly assign: () => void;
}

export interface MonitoringOptions {
  readonly probes: Probes;
  readonly maxConcurrent: number;
  readonly secrets: Secrets;
  readonly checkStarted: (lateMs: number) => void;
}

/** Runs nothing before the runner has a term. */
export function prepareMonitoring(
  { engine, world, onChange, onReload, configuration, logger, host }: Runtime,
  options: MonitoringOptions,
): Monitoring {
  const { maxConcurrent, secrets, checkStarted: started } = options;
  const tlsContexts = createTlsContexts(() => readDefaultAuthorities(host.env, (details, message) => logger.warn(details, message)));
  onReload(tlsContexts.reload);
  const checks = options.probes.checks(tlsContexts);
  const runner = createRunner({ clock: world.clock, checks, maxConcurrent, started, record: (event) => engine.observe(event) });
  const monitors = scheduledMonitors(engine.state.monitors, secrets);
  const warnOfCapacity = createCapacityWarning(configuration, host.system.openFilesLimit(), logger);
  const assign = () => {
    const scheduled = monitors();
    warnOfCapacity(loadOfMonitors(scheduled.map(({ settings }) => settings)));
    runner.setMonitors(scheduled);
  };
  onChange(followInput(() => stampOf(engine.state.monitors), onceLater(assign)));
  return {
    runner,
    assign,
    async runNow({ settings }) {
      const target = checkTargetOfMonitor(settings, secrets);
      return target && checks(target, new AbortController().signal);
    },
  };
}
