/** The parties of a scenario in the simulated world: the addresses of their machines, and the groups that a partition can name. */
import { hostOfNode, overwatchNames, type Scenario } from './scenario.ts';
import type { Endpoint } from './world/servers.ts';

export const clientsParty = 'clients';
export const zoneParty = 'zone';
export const leaseStoreParty = 'lease-store';
export const issuerParty = 'identity-provider';
/** The nameservers around a zone that moves. Those of the provider also serve a zone that stays there. */
export const parentServers = ['parent-1', 'parent-2'] as const;
export const providerServers = ['provider-1', 'provider-2'] as const;
export const hostOfServer = (server: string): string => `${server}.example.net`;
/** Receives the webhooks. */
export const receiverParty = 'receiver';

/** The cluster that gets a copy of its Secret. */
export const copyOfCluster = (cluster: string): string => `copy.${cluster}`;

/** The interface of each machine behind NAT has this address. */
export const addressBehindNat = '192.168.0.2';

export interface Parties {
  /** Of a machine. */
  addressOf(name: string): string;
  /** The machines and servers that a name stands for. */
  membersOf(party: string): readonly string[];
}

export function partyGroups(scenario: Scenario, servers: readonly Endpoint[]): ReadonlyMap<string, readonly string[]> {
  return new Map([
    ['overwatches', overwatchNames(scenario)],
    ['agents', [...scenario.agents, ...scenario.clusters].map(({ name }) => name)],
    ['servers', [...new Set(servers.map(({ address }) => address))]],
  ]);
}

/**
 * No machine has the address of a server, so that a partition from an agent leaves the servers on its host reachable. Only an agent that
 * `join` sets up, and an overwatch in `hosts`, has that of its servers.
 */
export function createParties(scenario: Scenario, servers: readonly Endpoint[]): Parties {
  const groups = partyGroups(scenario, servers);
  const machines = [
    ...overwatchNames(scenario),
    ...scenario.agents.map(({ name }) => name),
    clientsParty,
    zoneParty,
    leaseStoreParty,
    receiverParty,
    ...scenario.clusters.flatMap(({ name }) => [name, copyOfCluster(name)]),
    ...parentServers,
    ...providerServers,
    issuerParty,
  ];
  const free = freeAddresses(new Set([...(groups.get('servers') ?? []), ...scenario.hosts.map(({ address }) => address)]));
  const addresses = new Map(machines.map((name) => [name, hostOfNode(scenario, name)?.address ?? free.next().value]));
  if (scenario.installation === 'init')
    for (const { name, backends } of scenario.agents) addresses.set(name, backends[0]?.address as string);
  return { addressOf: (name) => addresses.get(name) as string, membersOf: (party) => groups.get(party) ?? [party] };
}

/** From the range for benchmarks (RFC 2544), which neither client networks nor locations contain. */
function* freeAddresses(used: ReadonlySet<string>): Generator<string, never> {
  for (let index = 0; ; index += 1) {
    const address = `198.18.${Math.floor(index / 254)}.${1 + (index % 254)}`;
    if (!used.has(address)) yield address;
  }
}
