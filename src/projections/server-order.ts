/** Overwatches receive servers that were added at run time in different orders, and `failover` must prefer the same one on all. */
import { entriesOf, type Intent, wholeEntry } from './intent.ts';
import { serverName } from './intent-subjects.ts';
import type { Server } from './registry.ts';

/** Lower comes first; undefined: the intent does not order the server. */
export function serverOrder(intent: Intent, server: Server): number | undefined {
  if (server.source !== 'api') return undefined;
  const { order } = Object(wholeEntry(entriesOf(intent, { section: 'server', name: serverName(server) }))?.value);
  return typeof order === 'number' ? order : undefined;
}

/** The order of registration, in which the servers of the intent exchange their places according to it. */
export function inSharedOrder(intent: Intent, servers: readonly Server[]): readonly Server[] {
  const registered = [...servers].sort((a, b) => a.position - b.position);
  if (!intent.has('server')) return registered;
  const orders = registered.map((server) => ({ server, order: serverOrder(intent, server) }));
  const shared = orders
    .flatMap(({ server, order }) => (order === undefined ? [] : [{ server, order }]))
    .sort((a, b) => b.order - a.order || (serverName(a.server) < serverName(b.server) ? 1 : -1));
  return orders.map(({ server, order }) => (order === undefined ? server : (shared.pop()?.server ?? server)));
}
