/** The connections of servers, as their agents count them. */
import type { Api } from '../../../api/http/server.ts';
import { routeSchema, viewerAccess } from '../../../api/http/shapes.ts';
import { type Connections, connectionsAnswer, connectionsQuery } from '../../../api/operations/connections.ts';
import type { RouteContext } from '../../../api/route-context.ts';

export function connectionRoutes(api: Api, { generatedAt }: RouteContext, connections: Pick<Connections, 'read'>): void {
  const schema = routeSchema('List new and open connections of servers', connectionsQuery, connectionsAnswer);
  api.get('/connections', { config: { ...viewerAccess, takesTurns: true }, schema }, async ({ query }) => {
    const servers = await connections.read(query);
    return { at: generatedAt(), servers };
  });
}
