/** Metrics of the documents for Traefik. */
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';
import type { TraefikStatistics } from '../../../outputs/publishers/traefik/traefik-publisher.ts';

const secondsPerMs = 1e-3;

export function traefikMetrics(exposition: Exposition, read: () => TraefikStatistics): void {
  const optional = (value: number | undefined): Sample[] => (value === undefined ? [] : [[value]]);

  exposition.counter(
    {
      name: 'traefik_requests_total',
      help: 'Requests for the document for Traefik, by HTTP status.',
      labels: ['code'],
      known: ['200', '403', '503'],
    },
    () => [...read().requestsByCode].map(([code, count]): Sample => [count, String(code)]),
  );
  exposition.counter({ name: 'traefik_documents_total', help: 'Delivered documents that differ from the previous one.' }, () => [
    [read().documents],
  ]);
  exposition.gauge({ name: 'traefik_last_fetch_age_seconds', help: 'Time since Traefik received a document.' }, () => {
    const { ageMs } = read();
    return optional(ageMs && ageMs * secondsPerMs);
  });
  exposition.gauge({ name: 'traefik_document_bytes', help: 'Size of the last delivered document.' }, () => {
    const { last } = read();
    return optional(last && Buffer.byteLength(last.text));
  });
  exposition.gauge({ name: 'traefik_routers', help: 'Routers in the last delivered document.' }, () => optional(read().last?.routers));
}
