/** Metrics of overrides: how many are active, and how many were set, cleared or expired. */

import { labelling, summarized } from '../../../outputs/metrics/detail.ts';
import { createLabelledCounter, type Exposition } from '../../../outputs/metrics/exposition.ts';
import type { MetricHooks } from '../../../outputs/metrics/metrics.ts';
import type { State } from '../../../projections/state.ts';

export function overrideMetrics(exposition: Exposition, state: State): MetricHooks {
  const changes = createLabelledCounter();
  const labelOf = labelling(exposition.detail);
  const shown: typeof summarized = exposition.detail === 'full' ? (samples) => samples : summarized;
  const active = () => [...state.overrides.values()].flatMap((ofService) => [...ofService.values()]);
  const by = (authority: string) => active().filter((override) => override.authority === authority).length;

  exposition.gauge({ name: 'overwatch_overrides_active', help: 'Active overrides.' }, () => [[active().length]]);
  exposition.gauge(
    { name: 'overwatch_overrides_by_authority', help: 'Active overrides by origin: human, tool.', labels: ['authority'] },
    () => [
      [by('human'), 'human'],
      [by('tool'), 'tool'],
    ],
  );
  exposition.gauge({ name: 'overrides_active', help: 'Active overrides.', labels: ['service'] }, () =>
    shown(
      [...state.overrides].map(([service, ofService]) => [ofService.size, service]),
      () => 0,
    ),
  );
  exposition.gauge(
    { name: 'overrides_oldest_timestamp_seconds', help: 'When the oldest active override was set.', labels: ['service'] },
    () =>
      shown(
        [...state.overrides].map(([service, ofService]) => [Math.min(...[...ofService.values()].map(({ at }) => at)) / 1_000, service]),
        (seconds) => seconds,
        Math.min,
      ),
  );
  exposition.counter(
    {
      name: 'overrides_changes_total',
      help: 'Overrides that were set (up, down, drain), cleared (clear) or expired (expire).',
      labels: ['service', 'action'],
    },
    changes.samples,
  );

  return {
    onEvent({ type, data }) {
      if (type === 'override.set') changes.add(labelOf(data.service), data.action);
      else if (type === 'override.cleared') changes.add(labelOf(data.service), 'clear');
    },
    onChange({ cause, services }) {
      if ('deadline' in cause && cause.deadline.kind === 'override-expires')
        for (const service of services) changes.add(labelOf(service), 'expire');
    },
    forget({ configuration, overrides }) {
      changes.retain(([service = '']) => configuration?.domains.has(service) === true || overrides.has(service));
    },
  };
}
