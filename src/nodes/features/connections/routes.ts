/** The connections of servers, as their agents count them. */
import type { Api } from '../../../api/http/server.ts';
import { type ConnectionsFilter, listConnections } from '../../../api/operations/connections.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { ServerConnections } from '../../../inputs/connections/server-connections.ts';

/** The matching servers. Reads a large registry in steps. */
export type ReadConnections = (filter: ConnectionsFilter) => Promise<ServerConnections[]>;

export function connectionRoutes(api: Api, { generatedAt }: RouteContext, read: ReadConnections): void {
  serve(api, listConnections, async ({ query }) => {
    const servers = await read(query);
    return { at: generatedAt(), servers };
  });
}
