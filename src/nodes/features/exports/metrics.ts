/** Metrics of the exports to PostgreSQL and other receivers. */
import type { ExportStatistics } from '../../../exporters/log-follower.ts';
import type { Exposition, Sample } from '../../../metrics/exposition.ts';

const secondsPerMs = 1e-3;

/** `read`: one entry for each export. */
export function exportMetrics(exposition: Exposition, read: () => readonly ExportStatistics[]): void {
  const labels = ['exporter'];
  const each = (select: (statistics: ExportStatistics) => number | undefined) => () =>
    read().flatMap((statistics): Sample[] => {
      const value = select(statistics);
      return value === undefined ? [] : [[value, statistics.exporter]];
    });

  exposition.gauge(
    { name: 'export_up', help: '1 if the last delivery succeeded.', labels },
    each(({ error }) => Number(error === undefined)),
  );
  exposition.counter(
    { name: 'export_delivered_total', help: 'Delivered events.', labels },
    each(({ delivered }) => delivered),
  );
  exposition.counter(
    {
      name: 'export_rejected_total',
      help: 'Events that the receiver did not accept, such as results of a node without the lease.',
      labels,
    },
    each(({ rejected }) => rejected),
  );
  exposition.counter(
    {
      name: 'export_duplicates_total',
      help: 'Events that the receiver already had, such as a result of another node for the same scheduled time.',
      labels,
    },
    each(({ duplicates }) => duplicates),
  );
  exposition.counter(
    { name: 'export_missing_total', help: 'Events that were deleted from the log before their delivery.', labels },
    each(({ missing }) => missing),
  );
  exposition.gauge(
    { name: 'export_waiting_events', help: 'Events that wait for their delivery.', labels },
    each(({ waiting }) => waiting?.events),
  );
  exposition.gauge(
    { name: 'export_waiting_seconds', help: 'Age of the oldest event that waits.', labels },
    each(({ waiting }) => waiting && waiting.ageMs * secondsPerMs),
  );
}
