/** Metrics of the lookups of DNS names of servers. */
import type { NameResolver } from '../../../dns/resolution/name-resolver.ts';
import type { Exposition } from '../../../outputs/metrics/exposition.ts';

export function dnsNameMetrics(exposition: Exposition, { problems, counts }: Pick<NameResolver, 'problems' | 'counts'>): void {
  exposition.gauge({ name: 'dns_names_with_problems', help: 'DNS names of servers whose addresses may be outdated or incomplete.' }, () => [
    [problems.size],
  ]);
  exposition.counter(
    { name: 'dns_name_lookups_total', help: 'Lookups of DNS names of servers: success or failure.', labels: ['result'] },
    () => [
      [counts.succeeded, 'success'],
      [counts.failed, 'failure'],
    ],
  );
}
