/** Metrics of the exports to PostgreSQL and other receivers. */
import type { ExportStatistics } from '../../../outputs/exporters/log-follower.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';

const secondsPerMs = 1e-3;

/** `read`: one entry for each export. */
export function exportMetrics(exposition: Exposition, read: () => readonly ExportStatistics[]): void {
  const each = (type: 'gauge' | 'counter', name: string, help: string, select: (statistics: ExportStatistics) => number | undefined) =>
    exposition[type]({ name, help, labels: ['exporter'] }, () =>
      read().flatMap((statistics): Sample[] => {
        const value = select(statistics);
        return value === undefined ? [] : [[value, statistics.exporter]];
      }),
    );

  each('gauge', 'export_up', '1 if the last delivery succeeded.', ({ error }) => Number(error === undefined));
  each('counter', 'export_delivered_total', 'Delivered events.', ({ delivered }) => delivered);
  each(
    'counter',
    'export_rejected_total',
    'Events that the receiver did not accept, such as results of a node without the lease.',
    ({ rejected }) => rejected,
  );
  each(
    'counter',
    'export_duplicates_total',
    'Events that the receiver already had, such as a result of another node for the same scheduled time.',
    ({ duplicates }) => duplicates,
  );
  each('counter', 'export_missing_total', 'Events that were deleted from the log before their delivery.', ({ missing }) => missing);
  each('gauge', 'export_waiting_events', 'Events that wait for their delivery.', ({ waiting }) => waiting?.events);
  each('gauge', 'export_waiting_seconds', 'Age of the oldest event that waits.', ({ waiting }) => waiting && waiting.ageMs * secondsPerMs);
}
