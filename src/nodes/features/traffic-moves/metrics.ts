/** Metrics of drains of regions and shifts of names. */
import type { Exposition } from '../../../outputs/metrics/exposition.ts';
import type { State } from '../../../projections/state.ts';
import { allDrains, allServices, keptShare, percentAt } from '../../../projections/traffic-moves/traffic-moves.ts';

export function trafficMoveMetrics(exposition: Exposition, state: State): void {
  exposition.gauge(
    {
      name: 'region_drain_kept_ratio',
      help: 'Share of its clients that a region keeps during a drain or return; 0: drained. The name * stands for all others.',
      labels: ['region', 'service'],
    },
    () => allDrains(state).map((drain) => [keptShare(drain, state.at), drain.region, drain.service ?? allServices]),
  );
  exposition.gauge(
    { name: 'shift_ratio', help: 'Share of the clients that a shift gives its target; 0: aborted.', labels: ['service', 'target'] },
    () =>
      Array.from(state.shifts.values(), (shift) => [shift.aborted ? 0 : percentAt(shift, state.at) / 100, shift.service, shift.to.name]),
  );
}
