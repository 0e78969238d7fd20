/** The leases of an overwatch: the leader, and the writer of DNS records. */
import type { Api } from '../../../api/http/server.ts';
import { listLeases } from '../../../api/operations/leases.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { LeaseView } from '../../../cluster/leases/lease-view.ts';

export function leaseRoutes(api: Api, { generatedAt }: RouteContext, leases: () => readonly LeaseView[]): void {
  serve(api, listLeases, () => ({
    leases: leases().map(({ lease, state, holder = null, isOwn, problem = null }) => ({ name: lease, state, holder, own: isOwn, problem })),
    generated_at: generatedAt(),
  }));
}
