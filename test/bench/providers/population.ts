/**
 * The clients of the model: providers, their networks and resolvers, and the true latency of each network to each region. All of it is
 * invented, and the addresses exist only in the simulated world. `test/bench/README.md` lists the parameters.
 */

import { type AddressLength, clientPrefixes, networkText } from '../../../src/base/network-bits.ts';
import { seededRandom } from '../../../src/simulation/world/seeded-random.ts';

export const seed = 1;
export const regions = [
  { name: 'europe', countries: ['DE', 'FR', 'GB', 'PL', 'TR', 'IT'] },
  { name: 'north-america', countries: ['US', 'CA', 'DO', 'MX', 'GT', 'CR'] },
  { name: 'asia', countries: ['JP', 'KR', 'PH', 'SG', 'IN', 'ID'] },
  { name: 'south-america', countries: ['BR', 'AR', 'UY', 'CL', 'PE', 'CO'] },
] as const;
const countries: readonly string[] = regions.flatMap((region) => region.countries);
/** So many consecutive countries share a site of the public resolvers, which is in the first of them. */
const countriesPerSite = 3;
const publicAsns = [15_169, 13_335] as const;
const [crawlersPerSite, crawlerShare] = [4, 0.02];

export interface Provider {
  readonly asn: number;
  readonly country: string;
  /** The index of the region that lists its country. */
  readonly configured: number;
  readonly nearest: number;
  /** By region, without the last mile. */
  readonly routeMs: readonly number[];
  readonly resolver: string;
}

export interface Network {
  readonly provider: Provider;
  readonly bits: AddressLength;
  /** The first 24 bits of its address, or 48 for IPv6. */
  readonly number: number;
  /** The true latency by region, without noise. */
  readonly latencyMs: readonly number[];
  readonly demand: number;
}

export interface Population {
  readonly networks: readonly Network[];
  /** The public resolvers are providers too, one for each site and autonomous system. Their networks are those of crawlers. */
  readonly sites: readonly Provider[];
  /** What location databases know: the provider of each block of addresses. */
  readonly blocks: ReadonlyMap<string, Provider>;
}

interface Block {
  readonly provider: Provider;
  readonly bits: AddressLength;
  readonly networks: number;
}

const random = seededRandom(seed, 'population');
const between = (low: number, high: number): number => low + (high - low) * random();
const otherRegion = (region: number): number => (region + Math.floor(between(1, regions.length))) % regions.length;
export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Log-normal with a median of 1, by the Box-Muller transform. */
export function logNormal(source: () => number, sigma: number): number {
  return Math.exp(sigma * Math.sqrt(-2 * Math.log(1 - source())) * Math.cos(2 * Math.PI * source()));
}

/** `number`: as in `Network`. */
export function cidrOf(bits: AddressLength, number: number, prefix: number): string {
  return networkText({ bits, value: BigInt(number) << BigInt(bits - clientPrefixes[bits]) }, prefix);
}

/** The public resolvers that serve the clients of a provider, one in each autonomous system. */
export function sitesFor({ sites }: Population, { country }: Provider): readonly Provider[] {
  const first = Math.floor(countries.indexOf(country) / countriesPerSite) * publicAsns.length;
  return sites.slice(first, first + publicAsns.length);
}

/** `expected`: the region that would be the nearest one if the route were the usual one. */
function drawRoute(expected: number, nearest: number): number[] {
  const nearestMs = between(10, 40);
  const furtherMs = (region: number): number => (region === expected ? between(20, 120) : between(40, 200));
  return regions.map((_, region) => nearestMs + (region === nearest ? 0 : furtherMs(region)));
}

/** The resolvers are in 60.0.0.0/7, where no client is. Each has a /16 of its own. */
function drawProvider(index: number, asn: number, country: string, isNearerElsewhere: boolean): Provider {
  const configured = regions.findIndex((region) => region.countries.some((each) => each === country));
  const nearest = isNearerElsewhere ? otherRegion(configured) : configured;
  const resolver = `${60 + (index >> 8)}.${index & 0xff}.0.53`;
  return { asn, country, configured, nearest, routeMs: drawRoute(configured, nearest), resolver };
}

function blocksOf(provider: Provider, networks: number): Block[] {
  const split = (bits: AddressLength, all: number, count: number): Block[] =>
    Array.from({ length: count }, (_, index) => ({ provider, bits, networks: Math.floor((all + index) / count) }));
  const ipv6 = Math.round(networks / 10);
  const blocks = [...split(32, networks - ipv6, Math.max(3, Math.ceil((networks - ipv6) / 128))), ...split(128, ipv6, 2)];
  return blocks.filter((block) => block.networks > 0);
}

function drawNetwork({ provider, bits }: Block, number: number): Network {
  const routeMs = random() < 0.03 ? drawRoute(provider.nearest, otherRegion(provider.nearest)) : provider.routeMs;
  const lastMileMs = between(2, 30);
  return { provider, bits, number, latencyMs: routeMs.map((ms) => ms + lastMileMs), demand: logNormal(random, 1.5) };
}

/** Blocks of different providers are neighbours. At most half of an IPv4 block is in use, and an IPv6 block is a /32. */
function allocate(wanted: readonly Block[]): { networks: Network[]; blocks: Map<string, Provider> } {
  const next = { 32: 11 * 2 ** 16, 128: 0x2a00 * 2 ** 32 };
  const networks: Network[] = [];
  const blocks = new Map<string, Provider>();
  for (const { block } of wanted.map((block) => ({ block, order: random() })).sort((a, b) => a.order - b.order)) {
    const sizeBits = block.bits === 32 ? Math.ceil(Math.log2(2 * block.networks)) : 16;
    const size = 2 ** sizeBits;
    const first = Math.ceil(next[block.bits] / size) * size;
    next[block.bits] = first + size;
    blocks.set(cidrOf(block.bits, first, clientPrefixes[block.bits] - sizeBits), block.provider);
    const stride = Math.floor(size / block.networks);
    for (let index = 0; index < block.networks; index++) networks.push(drawNetwork(block, first + Math.floor((index + random()) * stride)));
  }
  return { networks, blocks };
}

/** `scale`: the share of the providers and networks, at most 1. */
export function createPopulation(scale: number): Population {
  // Every sixth by size, from the third on, so that these providers also have about a sixth of the networks.
  const providers = Array.from({ length: Math.ceil(300 * scale) }, (_, rank) =>
    drawProvider(rank, 20_001 + rank, countries[Math.floor(between(0, countries.length))]!, rank % 6 === 2),
  );
  const sites = countries
    .filter((_, index) => index % countriesPerSite === 0)
    .flatMap((country, site) => publicAsns.map((asn) => ({ asn, country, isNearerElsewhere: site % 2 === 1 })))
    .map(({ asn, country, isNearerElsewhere }, index) => drawProvider(providers.length + index, asn, country, isNearerElsewhere));
  const largest = (50_000 * scale) / sum(providers.map((_, rank) => 1 / (rank + 1)));
  const { networks, blocks } = allocate([
    ...providers.flatMap((provider, rank) => blocksOf(provider, Math.round(largest / (rank + 1)))),
    ...sites.map((provider): Block => ({ provider, bits: 32, networks: crawlersPerSite })),
  ]);
  for (const provider of [...providers, ...sites]) blocks.set(provider.resolver.replace(/53$/, '0/16'), provider);
  const people = networks.filter(({ provider }) => !sites.includes(provider));
  const crawlers = networks.filter(({ provider }) => sites.includes(provider));
  const demand = (sum(people.map((network) => network.demand)) * crawlerShare) / (1 - crawlerShare) / crawlers.length;
  return { networks: [...people, ...crawlers.map((network) => ({ ...network, demand }))], sites, blocks };
}
