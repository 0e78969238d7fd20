/** The connections of servers, as their agents count them. */
import type { Api } from '../../../api/http/server.ts';
import { routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { type ConnectionsFilter, connectionsAnswer, connectionsQuery } from '../../../api/operations/connections.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import type { ServerConnections } from '../../../inputs/connections/server-connections.ts';

/** The matching servers. Reads a large registry in steps. */
export type ReadConnections = (filter: ConnectionsFilter) => Promise<ServerConnections[]>;

export function connectionRoutes(api: Api, { generatedAt }: RouteContext, read: ReadConnections): void {
  const schema = routeSchema('List new and open connections of servers', connectionsQuery, connectionsAnswer);
  api.get('/connections', { config: { ...viewerAccess, takesTurns: true }, schema }, async ({ query }) => {
    const servers = await read(query);
    return { at: generatedAt(), servers };
  });
}
