/**
 * Decides which servers a changed configuration registers, updates and deregisters. This covers the servers that the configuration lists by
 * address, and the servers that result from a `dns_name`.
 */
import type { Steps } from '../../base/steps.ts';
import type { DataOf, NewEventOf } from '../../events/event.ts';
import type { Region } from '../../events/settings/regions.ts';
import { backendKey } from '../../projections/agents/claims.ts';
import { hasSamePackedServers } from '../../projections/configuration/compact-configuration.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { type NamesAndServers, resolvedServersOf } from '../../projections/servers/dns-names.ts';
import { serverOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { attributes } from './servers.ts';

type ServerData = DataOf<'server.updated'> & Pick<DataOf<'server.registered'>, 'dns_name'>;
/** By backend. */
export type StaticServers = Map<string, ServerData>;
export type ServerEvent = NewEventOf<'server.registered' | 'server.updated' | 'server.deregistered'>;

/** `regions`: those of `after`. Large regions with unchanged servers are skipped. */
export function* serverDifferences(
  state: State,
  after: ActiveConfiguration,
  regions: readonly Region[],
): Steps<ReadonlyMap<string, ServerEvent>> {
  const { configuration: before } = state;
  const isAsBefore = ({ name }: Region) => {
    const [old, now] = [before?.regions.get(name), after.regions.get(name)];
    return old !== undefined && now !== undefined && hasSamePackedServers(old, now);
  };
  const old = yield* staticServers(before?.configuration.regions.filter((region) => !isAsBefore(region)) ?? []);
  const now = yield* staticServers(regions.filter((region) => !isAsBefore(region)));
  if (before !== undefined) addResolved(old, before, state, before.named.keys());
  addResolved(now, after, state, after.named.keys());
  return yield* eventsBetween(old, now);
}

/** Adds the servers of these services that follow from DNS names. */
export function addResolved(
  servers: StaticServers,
  active: ActiveConfiguration,
  names: NamesAndServers,
  services: Iterable<string>,
): StaticServers {
  for (const service of services) {
    for (const server of resolvedServersOf(active, names, service)) {
      servers.set(backendKey(server), { ...serverData(server.region, server, server.address), dns_name: server.dns_name });
    }
  }
  return servers;
}

/**
 * By backend. Removed servers are last: a service whose servers are all replaced is never without one, and the failover state of a
 * removed server passes to its replacement.
 *
 *     in the old   in the new            event
 *     no           yes                   server.registered
 *     yes          of another DNS name   server.registered, again
 *     yes          changed               server.updated
 *     yes          unchanged             -
 *     yes          no                    server.deregistered
 */
export function* eventsBetween(old: StaticServers, now: StaticServers): Steps<ReadonlyMap<string, ServerEvent>> {
  const events = new Map<string, ServerEvent>();
  for (const [key, server] of now) {
    const known = old.get(key);
    const { dns_name: dnsName, ...data } = server;
    if (known === undefined || known.dns_name !== dnsName) {
      events.set(key, { type: 'server.registered', data: { ...server, source: 'static' } });
    } else if (JSON.stringify(known) !== JSON.stringify(server)) events.set(key, { type: 'server.updated', data });
    yield;
  }
  for (const [key, { service, address, port }] of old) {
    if (!now.has(key)) events.set(key, { type: 'server.deregistered', data: { service, address, port } });
    yield;
  }
  return events;
}

/** The file does not assign agents: an agent that may claim the server keeps it. */
export function withAgent(event: ServerEvent, { registry }: State): ServerEvent {
  if (event.type === 'server.deregistered') return event;
  const { service, address, port } = event.data;
  const agent = serverOf(registry, service, address, port)?.agent;
  return agent === undefined ? event : ({ ...event, data: { ...event.data, agent } } as ServerEvent);
}

/** The servers that are listed with their addresses. */
export function* staticServers(regions: readonly Region[]): Steps<StaticServers> {
  const servers: StaticServers = new Map();
  for (const region of regions) {
    for (const server of region.servers) {
      const { service, address, port } = server;
      if (address !== undefined) servers.set(backendKey({ service, address, port }), serverData(region.name, server, address));
      yield;
    }
  }
  return servers;
}

function serverData(region: string, server: Region['servers'][number], address: string): ServerData {
  const { service, port, weight, host, health_check } = server;
  return { service, address, port, ...attributes(region, weight, host, health_check) };
}
