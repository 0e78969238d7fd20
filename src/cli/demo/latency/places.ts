/**
 * The map of the demo. The networks of each place were once used elsewhere, and the configuration still assigns them to the region that is
 * farthest away. All networks are for documentation and benchmarks (RFC 5737, RFC 2544, RFC 3849).
 *
 *     place      eu       us       ap       region in the configuration
 *     london     10 ms    40 ms    100 ms   ap
 *     denver     100 ms   10 ms    40 ms    eu
 *     tokyo      40 ms    100 ms   10 ms    us
 */
import type { Path, Site } from './delaying-router.ts';

export const regionNames = ['eu', 'us', 'ap'] as const;
export type RegionName = (typeof regionNames)[number];

export interface Place extends Site {
  /** According to the configuration. */
  readonly mappedTo: RegionName;
  readonly rttMs: Readonly<Record<RegionName, number>>;
}

export const places: readonly Place[] = [
  { name: 'london', network4: '192.0.2', network6: '2001:db8:1', mappedTo: 'ap', rttMs: { eu: 10, us: 40, ap: 100 } },
  { name: 'denver', network4: '198.51.100', network6: '2001:db8:2', mappedTo: 'eu', rttMs: { eu: 100, us: 10, ap: 40 } },
  { name: 'tokyo', network4: '203.0.113', network6: '2001:db8:3', mappedTo: 'us', rttMs: { eu: 40, us: 100, ap: 10 } },
];

/** A region has one server, with an agent. */
export const regions: readonly (Site & { readonly name: RegionName })[] = [
  { name: 'eu', network4: '198.18.1', network6: '2001:db8:11' },
  { name: 'us', network4: '198.18.2', network6: '2001:db8:12' },
  { name: 'ap', network4: '198.18.3', network6: '2001:db8:13' },
];

/** The site of the overwatch and of a public resolver. */
export const centre: Site = { name: 'centre', network4: '198.18.0', network6: '2001:db8:10' };

/** Paths between places and regions are in the table; all others are short. */
export function pathOfMap(from: Site, to: Site): Path {
  const place = places.find((one) => one === from || one === to);
  const region = regions.find((one) => one === from || one === to);
  return { rttMs: place === undefined || region === undefined ? 4 : place.rttMs[region.name] };
}

/** The host numbers of servers, resolvers and the first client in their networks. */
export const hosts = { server: 1, resolver: 53, firstClient: 100 } as const;
