/** Metrics of the leases of an overwatch. */
import type { LeaseView } from '../../../cluster/leases/lease-view.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';

export function leaseMetrics(exposition: Exposition, read: () => readonly LeaseView[]): void {
  exposition.gauge({ name: 'lease_held', help: '1 if this node is the active one of the lease.', labels: ['lease'] }, () =>
    read().map(({ lease, isOwn }): Sample => [Number(isOwn), lease]),
  );
  exposition.gauge({ name: 'lease_confirmed', help: '1 if the store of the lease answers, and names its holder.', labels: ['lease'] }, () =>
    read().map(({ lease, state }): Sample => [Number(state === 'holder' || state === 'standby'), lease]),
  );
  exposition.gauge({ name: 'lease_holder', help: '1 for the active node of the lease.', labels: ['lease', 'holder'] }, () =>
    read().flatMap(({ lease, holder }): Sample[] => (holder === undefined ? [] : [[1, lease, holder]])),
  );
  exposition.gauge(
    { name: 'lease_failed', help: '1 if this node cannot do the work of the holder, such as after a failed command.', labels: ['lease'] },
    () => read().map(({ lease, problem }): Sample => [Number(problem !== undefined), lease]),
  );
}
