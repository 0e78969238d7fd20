/** The metric of dynamic updates. */
import { countsByRcode } from '../../../dns/update/received-update.ts';
import type { Exposition } from '../../../outputs/metrics/exposition.ts';

export function updateMetrics(exposition: Exposition, counts: Uint32Array): void {
  exposition.counter({ name: 'dns_updates_total', help: 'Dynamic updates by response code.', labels: ['result'] }, () =>
    countsByRcode(counts),
  );
}
