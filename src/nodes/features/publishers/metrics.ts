/** Metrics of the publishers of records in DNS zones of other providers. */
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';
import type { RecordStatistics } from '../../../outputs/publishers/records/reconciler.ts';

/** `read`: one entry for each zone. */
export function publisherMetrics(exposition: Exposition, read: () => readonly RecordStatistics[]): void {
  const labels = ['publisher'];
  exposition.counter({ name: 'publisher_writes_total', help: 'Writes of records by result.', labels: [...labels, 'result'] }, () =>
    read().flatMap(({ publisher, writes, failures }): Sample[] => [
      [writes, publisher, 'success'],
      [failures, publisher, 'failure'],
    ]),
  );
  exposition.counter({ name: 'publisher_requests_total', help: 'Requests to the provider.', labels }, () =>
    read().map(({ publisher, requests }) => [requests, publisher]),
  );
  exposition.gauge(
    {
      name: 'publisher_record_sets',
      help: 'Record sets by state: published, waiting for a change, or blocked by a problem.',
      labels: [...labels, 'state'],
    },
    () =>
      read().flatMap(({ publisher, records }): Sample[] =>
        records === undefined
          ? []
          : [
              [records.equal, publisher, 'published'],
              [records.waiting, publisher, 'waiting'],
              [records.blocked, publisher, 'blocked'],
            ],
      ),
  );
}
