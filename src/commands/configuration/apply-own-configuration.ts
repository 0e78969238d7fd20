/**
 * Applies a configuration: the events are the difference to the active one. Static servers that were added, changed or
 * removed in the file become server events, as do the known addresses of their DNS names; its monitors become monitor events. Servers that
 * were registered by API stay as they are, and servers of agents stay if the new configuration allows them.
 */

import type { Steps } from '../../base/steps.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';
import type { DataOf, NewEvent, NewEventOf } from '../../events/event.ts';
import type { Region } from '../../events/settings/regions.ts';
import { backendKey, claimedServers } from '../../projections/agents/claims.ts';
import { hasSamePackedServers } from '../../projections/configuration/compact-configuration.ts';
import {
  type ActiveConfiguration,
  activeConfigurationInSteps,
  configurationDigest,
  isSame,
  servicesChangedInSteps,
} from '../../projections/configuration/configuration.ts';
import { withDiscovered } from '../../projections/configuration/discovered-domains.ts';
import { hasChanges, suspendedChanges } from '../../projections/configuration/runtime-changes.ts';
import { type NamesAndServers, resolvedServersOf } from '../../projections/servers/dns-names.ts';
import { type Server, serverOf, serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { agentRejectionOf, oncePerReason, rejected, removedByRule } from '../agents/claims.ts';
import { type ApplyConfiguration, type Decision, isRejection } from '../command.ts';
import { monitorDifferences, monitorsOf } from '../monitors/monitors.ts';
import { configurationProblems } from '../settings/validate.ts';
import { type DiscoveredUnder, discoveredUnder, domainsRemoved } from './discovered-domains.ts';
import { replacedChanges } from './replaced-changes.ts';

/** In small steps: there may be hundreds of thousands of servers. */
export function* applyConfiguration({ configuration, checkedDigest, force }: ApplyConfiguration, state: State): Steps<Decision> {
  const problems = checkedDigest === undefined ? configurationProblems(configuration) : [];
  const problem = problems.find(({ severity }) => severity === 'error');
  if (problem !== undefined) {
    return {
      rejected: 'configuration-inconsistent',
      error: `${problem.path.join('.')}: ${problem.message}`,
      remedy: problem.remedy ?? 'correct the configuration and apply it again',
    };
  }
  const digest = checkedDigest ?? configurationDigest(configuration);
  const isKnown = state.configuration?.digest === digest;
  if (isKnown && !hasChanges(suspendedChanges(state.runtimeChanges))) return [];
  const file = yield* activeConfigurationInSteps({ configuration, digest, position: state.position, at: state.at });
  const replacement = yield* replacedChanges(file, force, state);
  if (isRejection(replacement)) return replacement;
  const { ended, resumed, configured } = replacement;
  if (isKnown && ended.length + resumed.length === 0) return [];
  yield* servicesChangedInSteps(state.configuration, configured);
  const discovered = discoveredUnder(configured, state);
  const next = withDiscovered(configured, discovered.kept);
  // The servers of the file itself are not compressed.
  const isFile = configured.configuration === file.configuration;
  const differences = yield* serverDifferences(state, next, isFile ? configuration.regions : next.configuration.regions);
  const applied: NewEvent = { type: 'configuration.applied', data: { digest, configuration } };
  const events = eventsWith([...ended, applied, ...resumed], discovered, differences, agentLosses(next, differences, state), state);
  return [...events, ...monitorDifferences(state, 'configuration', monitorsOf(configuration))];
}

/** The types of the events that follow from changed domains. */
export type ConsequenceType = ServerEvent['type'] | 'domain.discovered' | 'domain.removed' | 'agent.rejected';

/** The event of domains that change at run time, with those of their servers. `configured`: with the change. */
export function* domainConsequences<E extends NewEvent>(
  services: ReadonlySet<string>,
  event: E,
  configured: ActiveConfiguration,
  state: State,
): Steps<readonly (E | NewEventOf<ConsequenceType>)[]> {
  const discovered = discoveredUnder(configured, state);
  const next = withDiscovered(configured, discovered.kept);
  const differences = new Map(yield* listedDifferences(services, next, state));
  for (const service of [...services].filter((each) => !next.domains.has(each))) {
    for (const server of serversOf(state.registry, service)) {
      const { address, port, agent } = server;
      if (agent === undefined) differences.set(backendKey(server), { type: 'server.deregistered', data: { service, address, port } });
    }
  }
  return eventsWith([event], discovered, differences, agentLosses(next, differences, state, services), state);
}

/** Static servers change with the regions of their domain. */
function* listedDifferences(
  services: ReadonlySet<string>,
  next: ActiveConfiguration,
  state: State,
): Steps<ReadonlyMap<string, ServerEvent>> {
  const { configuration: before } = state;
  const isMoved = (service: string) =>
    next.file.domains.has(service) && !isSame(before?.domains.get(service)?.regions, next.domains.get(service)?.regions);
  const moved = new Set([...services].filter(isMoved));
  if (before === undefined || moved.size === 0) return new Map();
  const serversIn = function* (active: ActiveConfiguration): Steps<StaticServers> {
    const servers = new Map([...(yield* staticServers(active.configuration.regions))].filter(([, { service }]) => moved.has(service)));
    return addResolved(servers, active, state, moved);
  };
  return yield* eventsBetween(yield* serversIn(before), yield* serversIn(next));
}

/** In an order in which no service loses its servers in between. */
function eventsWith<E extends NewEvent>(
  changes: readonly E[],
  discovered: DiscoveredUnder,
  differences: ReadonlyMap<string, ServerEvent>,
  losses: ReadonlyMap<string, AgentLoss>,
  state: State,
): readonly (E | NewEventOf<ConsequenceType>)[] {
  return [
    ...domainsRemoved(discovered.removed),
    ...changes,
    ...discovered.added,
    ...oncePerReason([...losses.values()].map(({ server, reason }) => rejected(server.agent as string, reason, server))),
    ...[...differences].map(([key, event]) => (losses.has(key) ? event : withAgent(event, state))),
    ...[...losses].filter(([key]) => !differences.has(key)).map(([, { server, reason }]) => removedByRule(reason, server)),
  ];
}

interface AgentLoss {
  readonly server: Server;
  readonly reason: AgentRejectionReason;
}

/**
 * By backend: the servers, of these services or all, whose agents may not claim them under the new configuration. Otherwise a stale agent would
 * keep them forever.
 */
function agentLosses(
  configuration: ActiveConfiguration,
  differences: ReadonlyMap<string, ServerEvent>,
  state: State,
  services?: ReadonlySet<string>,
): ReadonlyMap<string, AgentLoss> {
  const claimed = [...state.claims.keys()]
    .flatMap((agent) => claimedServers(state.claims, state.registry, agent))
    .filter((server) => services === undefined || services.has(server.service));
  if (claimed.length === 0) return new Map();
  const next = { ...state, configuration };
  const isListed = (key: string) => differences.get(key)?.type === 'server.registered';
  const asListed = (server: Server): Server => (isListed(backendKey(server)) ? { ...server, source: 'static' } : server);
  return new Map(
    claimed.flatMap((server): readonly [string, AgentLoss][] => {
      const reason = agentRejectionOf(next, asListed(server));
      return reason === undefined ? [] : [[backendKey(server), { server, reason }]];
    }),
  );
}

type ServerData = DataOf<'server.updated'> & Pick<DataOf<'server.registered'>, 'dns_name'>;
/** By backend. */
type StaticServers = Map<string, ServerData>;
type ServerEvent = NewEventOf<'server.registered' | 'server.updated' | 'server.deregistered'>;

/** `regions`: those of `after`. Large regions with unchanged servers are skipped. */
function* serverDifferences(state: State, after: ActiveConfiguration, regions: readonly Region[]): Steps<ReadonlyMap<string, ServerEvent>> {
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
function* staticServers(regions: readonly Region[]): Steps<StaticServers> {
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
  return {
    service,
    address,
    port,
    region,
    weight,
    ...(host !== undefined && { host }),
    ...(health_check !== undefined && { health_check }),
  };
}
