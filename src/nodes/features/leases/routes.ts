/** The leases of an overwatch: the leader, and the writer of DNS records. */
import { z } from 'zod';
import type { Api } from '../../../api/http/server.ts';
import { noQuery, routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { isoTime } from '../../../base/values/scalars.ts';
import type { LeaseView } from '../../../cluster/leases/lease-view.ts';

const leaseSchema = z.strictObject({
  name: z.string(),
  state: z
    .enum(['holder', 'unconfirmed', 'standby', 'unknown'])
    .describe(
      '`unconfirmed`: this node is the last holder, but the store does not confirm it. `unknown`: no node is known to hold the lease.',
    ),
  holder: z.string().nullable().describe('Name of the active node, with a suffix that makes it unique; null: unknown.'),
  own: z.boolean().describe('Whether it is this node.'),
  problem: z.string().nullable().describe('Why this node cannot do the work of the holder, such as a failed command.'),
});
const answer = z.strictObject({ leases: z.array(leaseSchema), generated_at: isoTime });

export function leaseRoutes(api: Api, { generatedAt }: RouteContext, leases: () => readonly LeaseView[]): void {
  const leasesRoute = routeSchema('List leases with their holders, such as the leader', noQuery, answer);
  api.get('/leases', { config: viewerAccess, schema: leasesRoute }, () => ({
    leases: leases().map(({ lease, state, holder = null, isOwn, problem = null }) => ({ name: lease, state, holder, own: isOwn, problem })),
    generated_at: generatedAt(),
  }));
}
