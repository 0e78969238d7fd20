/** The latencies that agents have measured and operators have entered, as one overwatch may have them, and the regions that they prefer. */
import type { NameContext } from './observe-addresses.ts';
import { firstAddressOf, mappedRegionsOf, networkContains, providerOf } from './places.ts';
import type { Truth } from './truth.ts';

export interface SeenLatency {
  readonly network: string;
  readonly region: string;
  /** Undefined: an operator has entered it. */
  readonly agent: string | undefined;
  /** Undefined: the overwatch may have several values, or none. */
  readonly ms: number | undefined;
  /** The number of agents that its region needs, at most. */
  readonly agentsNeeded: number;
}

export interface SeenNetwork {
  readonly network: string;
  readonly provider: Truth['providers'][number] | undefined;
  readonly mayBeMapped: boolean;
  /** Those that may count. */
  readonly latencies: readonly SeenLatency[];
  readonly hasRevokedAgent: boolean;
}

/** Fewer networks form no group. */
const networksMin = 3;

/** Reading makes the name depend on the latencies, so the rules that remember an answer begin again after a latency has changed. */
export function readLatencies(context: NameContext): readonly SeenNetwork[] {
  const { truth, ledger, reader, domains } = context;
  if (!domains.some((domain) => domain?.routing_algorithm === 'learned_latency')) return [];
  const revocationsOf = (agent: string | undefined) => (agent === undefined ? [undefined] : reader.possible('revocation', '', agent));
  const isRevoked = (agent: string | undefined): boolean => revocationsOf(agent).every(Boolean);
  const trusted = truth.agents.filter(({ name }) => !isRevoked(name));
  const all = [...ledger.subjects('latency'), ...ledger.subjects('measurement')].flatMap(({ kind, name }): readonly SeenLatency[] => {
    const [network = '', source = ''] = name.split(' ');
    const agent = kind === 'measurement' ? truth.agents.find((each) => each.name === source) : undefined;
    const region = agent?.region ?? source;
    const values = new Set(reader.possible(kind, '', name));
    if (![...values].some(Boolean)) return [];
    const mayBeRejected = agent !== undefined && reader.possible('agent-leave', 'rejected', source).some(Boolean);
    const byDefault = Math.min(2, trusted.filter((each) => each.region === region).length);
    const agentsNeeded = truth.configuration.overwatch.latency_learning?.min_agents ?? byDefault;
    return [{ network, region, agent: agent?.name, ms: values.size === 1 && !mayBeRejected ? [...values][0] : undefined, agentsNeeded }];
  });
  return Array.from(
    Map.groupBy(all, ({ network }) => network),
    ([network, latencies]) => ({
      network,
      provider: providerOf(truth, firstAddressOf(network)),
      mayBeMapped: mappedRegionsOf(context, firstAddressOf(network)).some(Boolean),
      latencies: latencies.filter(({ agent }) => !isRevoked(agent)),
      hasRevokedAgent: latencies.some(({ agent }) => isRevoked(agent)),
    }),
  );
}

const regionsOf = (latencies: readonly SeenLatency[]): ReadonlySet<string> => new Set(latencies.map(({ region }) => region));

export const mayFormGroup = (networks: readonly SeenNetwork[]): boolean => networks.some(({ latencies }) => regionsOf(latencies).size > 1);

export const hasOwnLatencies = (networks: readonly SeenNetwork[], client: string): boolean =>
  networks.some(({ network }) => networkContains(network, client));

/** Undefined: a value is uncertain, the sources of a region differ, two regions are equally near, or there is nothing to compare. */
function nearestRegionOf(latencies: readonly SeenLatency[]): string | undefined {
  const isCertain = ({ region, ms }: SeenLatency): boolean =>
    ms !== undefined && latencies.every((other) => other.region !== region || other.ms === ms);
  if (regionsOf(latencies).size < 2 || !latencies.every(isCertain)) return undefined;
  const leastMs = Math.min(...latencies.map(({ ms }) => Number(ms)));
  const [nearest, ...equals] = regionsOf(latencies.filter(({ ms }) => ms === leastMs));
  return equals.length === 0 ? nearest : undefined;
}

/** Two agents may have measured different networks of a group. */
function hasEnoughSources(networks: readonly (readonly SeenLatency[])[], region: string): boolean {
  const sources = networks.map((latencies) => latencies.filter((each) => each.region === region));
  const agents = new Set(sources.flat().flatMap(({ agent }) => agent ?? []));
  const isEnough = (own: readonly SeenLatency[]): boolean =>
    own.some(({ agent, agentsNeeded }) => agent === undefined || (agentsNeeded === 2 ? agents.size : own.length) >= agentsNeeded);
  return sources.every(isEnough);
}

/** The region that is certainly the nearest one of all networks, which were all compared with the same regions, and with `configured`. */
export function agreedRegion(
  networks: readonly SeenNetwork[],
  configured: string,
  isUsable: (region: string) => boolean,
): string | undefined {
  const usable = networks.map(({ latencies }) => latencies.filter(({ region }) => isUsable(region))).filter(({ length }) => length > 0);
  const regions = regionsOf(usable.flat());
  if (usable.length < networksMin || !regions.has(configured) || networks.some(({ mayBeMapped }) => mayBeMapped)) return undefined;
  const [nearest, ...others] = new Set(usable.map(nearestRegionOf));
  return others.length === 0 && [...regions].every((region) => hasEnoughSources(usable, region)) ? nearest : undefined;
}

/** The region that enough networks in the /16 of an IPv4 client prefer. Undefined: there is none, or the client has latencies of its own. */
export function regionOfNeighbours(networks: readonly SeenNetwork[], client: string): string | undefined {
  if (hasOwnLatencies(networks, client)) return undefined;
  const [first, second] = client.split('.');
  const neighbours = networks.filter(({ network }) => network.startsWith(`${first}.${second}.`));
  const votes = neighbours.flatMap(({ latencies }) => nearestRegionOf(latencies) ?? []);
  return votes.find((region) => votes.filter((other) => other === region).length >= networksMin);
}
