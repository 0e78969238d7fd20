/**
 * The machines that users own, each with a name and its addresses. Nothing stores a host: it follows from three sources, and the first
 * source that has one of its addresses gives it its name.
 *
 *     source         its addresses
 *     an overwatch   those of its nameserver, or of `join` until it is one; after `hosts set`, the new ones
 *     an agent       its public addresses, or else those of its servers if it has at most one of each family
 *     a region       those of its `statedServers`, if it has at most one of each family, and the configuration file lists none in it
 *
 * An agent needs only the token of one name, so it neither changes the addresses of an overwatch's host, nor takes the name of another host.
 * An address of several overwatches or of several agents, such as a floating one, belongs to no host: a drain of one machine must not
 * take it from the others.
 */

import { groupBy } from '../../base/maps.ts';
import { isLogReader } from '../agents/reader-tokens.ts';
import { trusted } from '../agents/trust.ts';
import { familyOf } from '../answers/address-family.ts';
import { announcedAddressesOf, type Member, membersOf, ownAddressesIn, plannedAddressesOf } from '../intent/peers.ts';
import { isOfCluster } from '../kubernetes/cluster-names.ts';
import { allServers, type Server } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { isAddedByCommand, type StatedServer, statedServers } from './stated-servers.ts';

export interface HostOverwatch {
  /** Undefined: it is this node, which has no peers. */
  readonly member: Member | undefined;
  /** The addresses in its file, and those that it is meant to have. They differ between `hosts set` and its next start. */
  readonly announced: readonly string[];
  readonly wanted: readonly string[];
}

export interface NamedHost {
  readonly name: string;
  /** IPv4 first. */
  readonly addresses: readonly string[];
  readonly overwatch: HostOverwatch | undefined;
  readonly agents: readonly string[];
}

type Sources = Pick<State, 'configuration' | 'intent' | 'registry' | 'trust' | 'claims'>;

/** Sorted by name. It visits all servers. */
export function hostsOf(state: Sources): readonly NamedHost[] {
  const [overwatches, described, regions] = [overwatchHosts(state), agentHosts(state), regionHosts(state)];
  const fixed = merged([...overwatches, ...regions], sharedAddresses(overwatches)).filter(({ overwatch }) => overwatch !== undefined);
  const taken = new Set(fixed.flatMap(({ addresses }) => addresses));
  const namesakes = new Map([...regions, ...fixed].map(({ name, addresses }) => [name.toLowerCase(), addresses]));
  const floating = sharedAddresses(described);
  const agents = described.flatMap((agent) => {
    const own = agent.addresses.filter((address) => !floating.has(address));
    if (namesakes.get(agent.name.toLowerCase())?.some((address) => own.includes(address)) === false) return [];
    return { ...agent, addresses: own.some((address) => taken.has(address)) ? own.filter((address) => taken.has(address)) : own };
  });
  const ownerless = [...sharedAddresses(overwatches), ...floating].filter((address) => !taken.has(address));
  return merged([...fixed, ...agents, ...regions], new Set(ownerless));
}

/** For drains, which must miss nothing: each host also has the addresses that a limited token or an agent has put beside its own. */
export function drainedHosts(state: Sources): readonly NamedHost[] {
  const [hosts, overwatches, agents] = [hostsOf(state), overwatchHosts(state), agentHosts(state)];
  const byRegion = Map.groupBy(allServers(state.registry), ({ region }) => region);
  const regions = [...byRegion].flatMap(([name, servers]) => (servers.every(isAddedByCommand) ? machineOf(name, servers) : []));
  const wider = merged([...overwatches, ...agents, ...regions], new Set([...sharedAddresses(overwatches), ...sharedAddresses(agents)]));
  const ofOverwatches = new Set(hosts.flatMap(({ overwatch, addresses }) => (overwatch === undefined ? [] : addresses)));
  const byName = new Map(hosts.map((host) => [host.name, host]));
  for (const host of wider) {
    const beside = host.addresses.filter((address) => !ofOverwatches.has(address));
    byName.set(host.name, { ...host, addresses: inOrder([...(byName.get(host.name)?.addresses ?? []), ...beside]) });
  }
  return [...byName.values()];
}

/** In the order of the configuration, which no change of a name alters. */
export function regionHosts(state: Sources): readonly NamedHost[] {
  const stated = Map.groupBy(statedServers(state), ({ region }) => region);
  const isSite = (name: string): boolean => Boolean(state.configuration?.file.regions.get(name)?.servers.length);
  return [...(state.configuration?.regions.keys() ?? [])].flatMap((name) => (isSite(name) ? [] : machineOf(name, stated.get(name) ?? [])));
}

function machineOf(region: string, servers: readonly StatedServer[]): readonly NamedHost[] {
  const addresses = new Set(servers.map(({ address }) => address));
  return isOneMachine(addresses) ? [hostWith(region, addresses)] : [];
}

function merged(sources: readonly NamedHost[], shared: ReadonlySet<string>): readonly NamedHost[] {
  const hosts = new Map<string, NamedHost>();
  const owners = new Map<string, string>();
  for (const source of sources) {
    const addresses = source.addresses.filter((address) => !shared.has(address));
    const [name = source.name, ...others] = new Set(addresses.flatMap((address) => owners.get(address) ?? []));
    // A source with the addresses of two hosts is a site.
    if (addresses.length === 0 || others.length > 0) continue;
    const known = hosts.get(name) ?? { ...source, addresses: [], agents: [] };
    const isNamesake = hosts.has(name) && !addresses.some((address) => owners.has(address));
    if (isNamesake && source.agents.length === 0) continue;
    hosts.set(name, { ...known, addresses: inOrder([...known.addresses, ...addresses]), agents: [...known.agents, ...source.agents] });
    for (const address of addresses) owners.set(address, name);
  }
  return [...hosts.values()].sort((one, other) => (one.name < other.name ? -1 : 1));
}

/** `word`: the name of a host or of one of its agents, or one of its addresses. */
export function findHost(hosts: readonly NamedHost[], word: string): NamedHost | undefined {
  const isCalled = ({ name, agents }: NamedHost) => [name, ...agents].some((each) => each.toLowerCase() === word.toLowerCase());
  return hosts.find(({ name, addresses }) => name === word || addresses.includes(word)) ?? hosts.find(isCalled);
}

export function hostWith(name: string, addresses: Iterable<string>): NamedHost {
  return { name, addresses: inOrder(addresses), overwatch: undefined, agents: [] };
}

function inOrder(addresses: Iterable<string>): readonly string[] {
  return [...new Set(addresses)].sort((one, other) => familyOf(one).length - familyOf(other).length);
}

export function isOneMachine(addresses: Iterable<string>): boolean {
  const families = Array.from(addresses, familyOf);
  return families.length > 0 && new Set(families).size === families.length;
}

function sharedAddresses(hosts: readonly NamedHost[]): ReadonlySet<string> {
  return new Set([...groupBy(hosts, ({ addresses }) => addresses)].flatMap(([address, owners]) => (owners.length > 1 ? address : [])));
}

function overwatchHosts(state: Sources): readonly NamedHost[] {
  const withOverwatch = (name: string, overwatch: HostOverwatch): NamedHost => ({ ...hostWith(name, overwatch.wanted), overwatch });
  const hosts = membersOf(state).flatMap((member) => {
    const announced = member.address === undefined ? (member.expected ?? []) : announcedAddressesOf(state.intent, member);
    const wanted = plannedAddressesOf(state.intent, member) ?? announced;
    return member.name === undefined || wanted.length === 0 ? [] : withOverwatch(member.name, { member, announced, wanted });
  });
  const own = state.configuration?.configuration.overwatch;
  const name = own?.identity.node_id;
  if (own === undefined || name === undefined || hosts.some((host) => host.name === name)) return hosts;
  return [...hosts, withOverwatch(name, { member: undefined, announced: ownAddressesIn(own), wanted: ownAddressesIn(own) })];
}

function agentHosts({ trust, claims, registry, configuration }: Sources): readonly NamedHost[] {
  // The address of a container behind a reverse proxy is not that of its host.
  const isOnHost = (server: Server): boolean => configuration?.domains.get(server.service)?.behind === undefined && !isOfCluster(server);
  const byAgent = Map.groupBy(trust.size === 0 ? [] : allServers(registry).filter(isOnHost), ({ agent }) => agent);
  return [...trust.keys()].flatMap((name) => {
    const described = claims.get(name)?.host?.publicAddresses ?? [];
    const ofServers = new Set(byAgent.get(name)?.map(({ address }) => address));
    const addresses = described.length === 0 && isOneMachine(ofServers) ? ofServers : described;
    const pin = trusted(trust, name);
    return pin === undefined || isLogReader(pin) ? [] : { ...hostWith(name, addresses), agents: [name] };
  });
}
