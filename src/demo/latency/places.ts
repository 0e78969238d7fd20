/**
 * The map of the demo. Each place has one provider, with four networks of clients and a resolver in another /16 (/32 for IPv6). The
 * configuration assigns its country to the region that is farthest away. Later, its two shorter paths swap their delays. All networks and
 * autonomous systems are for documentation and benchmarks (RFC 5737, RFC 2544, RFC 3849, RFC 9637, RFC 5398).
 *
 *     place    eu       us       ap       region of the country   nearest   after the swap
 *     london   10 ms    40 ms    100 ms   ap                      eu        us
 *     denver   100 ms   10 ms    40 ms    eu                      us        ap
 *     tokyo    40 ms    100 ms   10 ms    us                      ap        eu
 */
import { addressAt, cidrsOf, type Networks, type Path, type Site } from './delaying-router.ts';

export const regionNames = ['eu', 'us', 'ap'] as const;
export type RegionName = (typeof regionNames)[number];

export interface Place extends Site {
  readonly country: string;
  readonly asn: number;
  /** The region of its country in the configuration. */
  readonly mappedTo: RegionName;
  readonly rttMs: Readonly<Record<RegionName, number>>;
  /** Those of the clients, and that of the resolver. */
  readonly networks: readonly Networks[];
  /** No client connects from this network, so no agent measures it. */
  readonly resolver: Networks;
}

const clientNetworksPerPlace = 4;

function providerOf(number: number, resolverNetwork4: string) {
  const clients = Array.from({ length: clientNetworksPerPlace }, (_, index) => ({
    network4: `198.19.${16 * number + index}`,
    network6: `2001:db8:${number}0${index}`,
  }));
  const resolver = { network4: resolverNetwork4, network6: `3fff:${number}:53` };
  return { ...clients[0]!, asn: 64_500 + number, networks: [...clients, resolver], resolver };
}

export const places: readonly Place[] = [
  { name: 'london', country: 'GB', mappedTo: 'ap', rttMs: { eu: 10, us: 40, ap: 100 }, ...providerOf(1, '192.0.2') },
  { name: 'denver', country: 'US', mappedTo: 'eu', rttMs: { eu: 100, us: 10, ap: 40 }, ...providerOf(2, '198.51.100') },
  { name: 'tokyo', country: 'JP', mappedTo: 'us', rttMs: { eu: 40, us: 100, ap: 10 }, ...providerOf(3, '203.0.113') },
];

export const clientNetworksOf = ({ networks }: Place): readonly Networks[] => networks.slice(0, clientNetworksPerPlace);

export const resolverOf = ({ resolver }: Place, family: 4 | 6): string => addressAt(resolver, family, hosts.resolver);

/** `cidr`: a /24 or a /48. */
export const placeOfNetwork = (cidr: string): Place | undefined => places.find(({ networks }) => networks.flatMap(cidrsOf).includes(cidr));

/** The same places after the swap. */
export const swappedPlaces: readonly Place[] = places.map((place) => {
  const [one, other] = regionNames.filter((region) => region !== place.mappedTo) as [RegionName, RegionName];
  return { ...place, rttMs: { ...place.rttMs, [one]: place.rttMs[other], [other]: place.rttMs[one] } };
});

/** A region has one server, with an agent. */
export const regions: readonly (Site & { readonly name: RegionName; readonly coordinates: readonly [number, number] })[] = [
  { name: 'eu', network4: '198.18.1', network6: '2001:db8:11', coordinates: [50.1, 8.7] },
  { name: 'us', network4: '198.18.2', network6: '2001:db8:12', coordinates: [39, -77.5] },
  { name: 'ap', network4: '198.18.3', network6: '2001:db8:13', coordinates: [1.4, 103.8] },
];

/** The site of the overwatch. */
export const centre: Site = { name: 'centre', network4: '198.18.0', network6: '2001:db8:10' };

/** Paths between the places of `map` and the regions are in the table; all others are short. */
export function pathOfMap(map: readonly Place[], from: Site, to: Site): Path {
  const place = map.find(({ name }) => name === from.name || name === to.name);
  const region = regions.find((one) => one === from || one === to);
  return { rttMs: place === undefined || region === undefined ? 4 : place.rttMs[region.name] };
}

/** The host numbers of servers, resolvers and the first client in their networks. */
export const hosts = { server: 1, resolver: 53, firstClient: 100 } as const;
