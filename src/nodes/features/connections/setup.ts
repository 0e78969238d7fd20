/** Keeps the connection counts of agents in memory, and serves them. No DNS answer depends on them. */

import type { ConnectionsFilter } from '../../../api/operations/connections.ts';
import { memoize } from '../../../base/memoize.ts';
import type { Steps } from '../../../base/steps.ts';
import type { Event } from '../../../events/event.ts';
import type { Agents } from '../../../inputs/agents/agents.ts';
import { createCheckAnnouncer } from '../../../inputs/connections/check-announcer.ts';
import { createReports, type Reports } from '../../../inputs/connections/reports.ts';
import type { Connections, ConnectionsListener, ServerConnections } from '../../../inputs/connections/server-connections.ts';
import { runInSlices, startInSlices } from '../../../platform/run-in-slices.ts';
import type { AgentClaimState } from '../../../projections/agents/claims.ts';
import { isLogReader } from '../../../projections/agents/reader-tokens.ts';
import { type Endpoint, endpointText } from '../../../projections/servers/endpoint.ts';
import { type Server, serverOf, serversOf } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { Node } from '../../node.ts';
import { connectionRoutes, type ReadConnections } from './routes.ts';

/** After these, agents learn of drains at once. Other drains reach them after their next report. */
const drainEvents: ReadonlySet<Event['type']> = new Set(['override.set', 'region.drained', 'address.drained', 'agent.cordoned'] as const);
const cleanupMs = 60_000;
/** Changes that are this close share one search for draining servers. */
const searchDelayMs = 100;

/** `agents` undefined: gossip is disabled. */
export function setupConnections(
  node: Pick<Node, 'host' | 'engine' | 'world' | 'onChange' | 'onStop' | 'routes'>,
  agents: Pick<Agents, 'connections'> | undefined,
): Connections & { readonly read: ReadConnections } {
  const { state } = node.engine;
  const { clock } = node.world;
  const reports = createReports(state);
  const listeners: ConnectionsListener[] = [];
  const connections: ReturnType<typeof setupConnections> = {
    read: (filter) =>
      runInSlices(
        node.host.time,
        listServers(state, reports, filter, () => clock.now()),
      ),
    onReport: (listener) => void listeners.push(listener),
  };
  node.routes((api, context) => connectionRoutes(api, context, connections.read));
  if (agents === undefined) return connections;

  const announcer = createCheckAnnouncer(state, clock, agents.connections, node.host.probes.onCheckConnection);
  let cleanedAt = clock.now();
  agents.connections.onReport((message) => {
    const { agent } = message;
    const now = clock.now();
    const pin = state.trust.get(agent);
    const isReader = pin !== undefined && isLogReader(pin);
    if (isReader) announcer.announceDrains(agent);
    for (const { added, ...endpoint } of reports.add(message, now)) {
      const servers = serversAt(state, agent, endpoint);
      // The first report may precede the claims of its agent, and their first check follows them at once.
      if (servers.length > 0 || isReader || !state.claims.has(agent)) announcer.add(agent, endpoint);
      announcer.announceDrains(agent, servers);
      for (const server of servers) for (const listener of listeners) listener(reports.connectionsOf(server, now), added, servers.length);
    }
    if (now < cleanedAt + cleanupMs) return;
    cleanedAt = now;
    reports.removeOld(now);
    announcer.removeOld();
  });

  function* announceAllDrains(): Steps<void> {
    for (const agent of reports.agents()) yield void announcer.announceDrains(agent);
  }
  let cancelWait: (() => void) | undefined;
  let cancelSearch = () => {};
  node.onChange(({ cause }) => {
    if (!('event' in cause && drainEvents.has(cause.event.type))) return;
    cancelWait ??= clock.schedule(clock.now() + searchDelayMs, () => {
      cancelWait = undefined;
      cancelSearch();
      cancelSearch = startInSlices(
        node.host.time,
        announceAllDrains(),
        () => {},
        (error) => {
          throw error;
        },
      );
    });
  });
  node.onStop(() => {
    cancelWait?.();
    cancelSearch();
    announcer.stop();
  });
  return connections;
}

/** The claimed backends of an agent by endpoint, until its claims change. */
const backendsByEndpoint = memoize(({ backends }: AgentClaimState) =>
  Map.groupBy(backends.values(), (each) => endpointText(each.address, each.port)),
);

function serversAt(state: State, agent: string, { address, port }: Endpoint): readonly Server[] {
  const claims = state.claims.get(agent);
  if (claims === undefined) return [];
  return (backendsByEndpoint(claims).get(endpointText(address, port)) ?? []).flatMap(({ service }) => {
    const server = serverOf(state.registry, service, address, port);
    return server?.agent === agent ? [server] : [];
  });
}

function* listServers(state: State, reports: Reports, filter: ConnectionsFilter, now: () => number): Steps<ServerConnections[]> {
  const found: ServerConnections[] = [];
  const fields = ['address', 'port', 'region'] as const;
  const agents = filter.agent === undefined ? undefined : new Set<string | undefined>([filter.agent].flat());
  for (const service of filter.service === undefined ? state.registry.keys() : [filter.service]) {
    for (const server of serversOf(state.registry, service)) {
      if (agents?.has(server.agent) !== false && fields.every((field) => filter[field] === undefined || filter[field] === server[field]))
        found.push(reports.connectionsOf(server, now()));
      yield;
    }
  }
  return found;
}
