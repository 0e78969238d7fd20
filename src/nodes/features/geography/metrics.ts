/** The table of learned latencies, with the names of the original OpenGSLB. */
import type { Exposition } from '../../../outputs/metrics/exposition.ts';
import type { State } from '../../../projections/state.ts';

export function latencyTableMetrics(exposition: Exposition, { latencies, removedNetworks: removed }: State): void {
  // The start has replayed earlier removals.
  const atStart = { ...removed };
  exposition.gauge({ name: 'overwatch_latency_table_entries_total', help: 'Client networks with a latency.' }, () => [[latencies.size]]);
  exposition.counter(
    { name: 'overwatch_latency_entries_pruned_total', help: 'Client networks removed after 7 days without a report.' },
    () => [[removed.expired - atStart.expired]],
  );
  exposition.counter(
    { name: 'overwatch_latency_entries_evicted_total', help: 'Client networks removed because the table was full.' },
    () => [[removed.evicted - atStart.evicted]],
  );
}
