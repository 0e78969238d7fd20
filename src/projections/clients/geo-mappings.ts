/**
 * Assigns clients to regions. Networks come from the configuration and from mappings that were set by API. The longest prefix that
 * contains an address decides, whatever its source. For the same network, the mapping by API takes precedence:
 *
 *     set by API   in the configuration   the network is in
 *     yes          any                    the region that was set
 *     no           yes                    the configuration's region
 *     no           no                     none: a wider one decides, or the country
 *
 * Clients in none of these networks are assigned by their place in a database (client-places.ts), or else to the default region.
 */

import { createHash } from 'node:crypto';
import { partitionPoint } from '../../base/lists.ts';
import { createMemo, memoize } from '../../base/memoize.ts';
import { addressBits, isWithin, networkBits } from '../../base/network-bits.ts';
import { canonicalNetwork } from '../../base/values/addresses.ts';
import type { DataOf, EventOf } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain, RoutingAlgorithm } from '../../events/settings/domains.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type LocatedRegion, listedPlacesOf, locatedRegionsOf, type RegionPlaces } from './client-places.ts';
import { clientViewsOf } from './client-views.ts';
import { latencyLearningOf } from './latencies.ts';

export interface SetMapping extends DataOf<'geo_mapping.set'> {
  /** The event that set it. */
  readonly position: number;
  readonly at: number;
}

/** By network, in text order. The list is replaced and never changed in place, so it can be compared by identity. */
export type GeoMappings = readonly SetMapping[];

/** A network and the region of its clients. */
export interface Mapping {
  readonly cidr: string;
  readonly region: string;
  readonly comment: string | null;
  readonly source: 'config' | 'api';
}

/** The country database in use. Its contents are in a file, not in the state. */
export interface GeoDatabase extends DataOf<'geo_database.loaded'> {
  readonly position: number;
  readonly at: number;
}

/** The settings of `overwatch.geolocation` that name a database. */
export const databaseSettings = ['database_path', 'ipv6_database_path', 'asn_database_path'] as const;
export type DatabaseSetting = (typeof databaseSettings)[number];

export function databaseSettingsOf({ overwatch }: Configuration): readonly DatabaseSetting[] {
  return databaseSettings.filter((setting) => overwatch.geolocation[setting] !== undefined);
}

/** How clients are assigned to regions. */
export interface ClientRegions {
  /** Whether the client subnet of a query (ECS) is used; otherwise the address of the resolver counts. */
  readonly usesSubnet: boolean;
  /** Of 10,000 queries, those that get the answer of any region: see `learned-latency.ts`. */
  readonly explorations: number;
  readonly networks: readonly Mapping[];
  /** Regions that list places, in the order of the configuration. */
  readonly places: readonly RegionPlaces[];
  /** Regions that clients can be nearest to. */
  readonly located: readonly LocatedRegion[];
  /** Regions with `allowed_regions`. */
  readonly restricted: readonly string[];
  readonly defaultRegion: string | undefined;
  /** The settings that name a database. */
  readonly files: readonly DatabaseSetting[];
  /** Undefined: none is configured, or none was ever loaded. */
  readonly database: GeoDatabase | undefined;
}

/** The parts of a state that assign clients to regions. */
interface MappingSources {
  readonly configuration: ActiveConfiguration | undefined;
  readonly geoMappings: GeoMappings;
  readonly geoDatabase: GeoDatabase | undefined;
}

export function evolveGeoMappings(mappings: GeoMappings, event: EventOf<'geo_mapping.set' | 'geo_mapping.removed'>): GeoMappings {
  const index = indexFor(mappings, event.data.cidr);
  const replaced = Number(mappings[index]?.cidr === event.data.cidr);
  if (event.type === 'geo_mapping.removed') return mappings.toSpliced(index, replaced);
  const { position, at, data } = event;
  return mappings.toSpliced(index, replaced, { ...data, position, at });
}

/** The mapping by API of exactly this network. */
export function mappingOf(mappings: GeoMappings, cidr: string): SetMapping | undefined {
  const found = mappings[indexFor(mappings, cidr)];
  return found?.cidr === cidr ? found : undefined;
}

/** Where the network is, or belongs. */
function indexFor(mappings: GeoMappings, cidr: string): number {
  return partitionPoint(mappings.length, (index) => (mappings[index] as SetMapping).cidr < cidr);
}

const byRegion: ReadonlySet<RoutingAlgorithm> = new Set(['geolocation', 'learned_latency']);

/** The services whose answers depend on the client region. Mappings do not affect others. */
export function servicesByRegion({ configuration }: Pick<MappingSources, 'configuration'>): readonly string[] {
  if (configuration === undefined) return [];
  const dependsOnRegion = (domain: Domain) => byRegion.has(domain.routing_algorithm) || clientViewsOf(configuration, domain).length > 1;
  return [...configuration.domains.values()].filter(dependsOnRegion).map(({ name }) => name);
}

interface Cached {
  readonly sources: MappingSources;
  readonly clientRegions: ClientRegions;
}

export const noAssignments: ClientRegions = {
  usesSubnet: false,
  explorations: 0,
  networks: [],
  places: [],
  located: [],
  restricted: [],
  defaultRegion: undefined,
  files: [],
  database: undefined,
};

const clientRegionsCache = createMemo<ActiveConfiguration, Cached>();

/** Returns the same object until something changes. */
export function clientRegionsOf({ configuration, geoMappings, geoDatabase }: MappingSources): ClientRegions {
  if (configuration === undefined) return noAssignments;
  const before = clientRegionsCache.get(configuration);
  if (before?.sources.geoMappings === geoMappings && before.sources.geoDatabase === geoDatabase) return before.clientRegions;
  const { overwatch, regions } = configuration.configuration;
  const { ecs_enabled: usesSubnet, default_region: defaultRegion } = overwatch.geolocation;
  const files = databaseSettingsOf(configuration.configuration);
  const clientRegions: ClientRegions = {
    usesSubnet,
    explorations: Math.round(100 * latencyLearningOf(configuration).exploration_percent),
    networks: mappingsIn(configuration, geoMappings),
    places: regions
      .filter((region) => listedPlacesOf(region).length > 0)
      .map(({ name, countries, continents, subdivisions, asns }) => ({ name, countries, continents, subdivisions, asns })),
    located: locatedRegionsOf(configuration.configuration),
    restricted: regions.filter((region) => region.allowed_regions !== undefined).map(({ name }) => name),
    defaultRegion,
    files,
    database: files.length === 0 ? undefined : geoDatabase,
  };
  clientRegionsCache.keep(configuration, { sources: { configuration, geoMappings, geoDatabase }, clientRegions });
  return clientRegions;
}

/** All active mappings in text order. */
export function activeMappings(sources: MappingSources): readonly Mapping[] {
  return clientRegionsOf(sources).networks;
}

/** A network keeps its object, and with it whatever was derived from that. */
const apiMapping = memoize(({ cidr, region, comment }: SetMapping): Mapping => ({ cidr, region, comment, source: 'api' }));
const configuredMappings = memoize(sortedMappings);

/** Merges both sorted lists. */
function mappingsIn({ configuration }: ActiveConfiguration, geoMappings: GeoMappings): readonly Mapping[] {
  const configured = configuredMappings(configuration.overwatch.geolocation.custom_mappings);
  const all: Mapping[] = [];
  let at = 0;
  for (const set of geoMappings) {
    const { cidr } = set;
    for (let next = configured[at]; next !== undefined && next.cidr <= cidr; next = configured[++at])
      if (next.cidr !== cidr) all.push(next);
    all.push(apiMapping(set));
  }
  return all.concat(configured.slice(at));
}

function sortedMappings(listed: Configuration['overwatch']['geolocation']['custom_mappings']): readonly Mapping[] {
  const byNetwork = new Map<string, Mapping>();
  for (const { cidr, region, comment } of listed) {
    const network = canonicalNetwork(cidr) ?? cidr;
    byNetwork.set(network, { cidr: network, region, comment: comment ?? null, source: 'config' });
  }
  return [...byNetwork.values()].sort((a, b) => (a.cidr < b.cidr ? -1 : 1));
}

/** The mapping with the longest prefix that contains the address; undefined if there is none. */
export function mappingFor(mappings: readonly Mapping[], address: string): Mapping | undefined {
  const bits = addressBits(address);
  let longest: { readonly mapping: Mapping; readonly prefix: number } | undefined;
  for (const mapping of mappings) {
    const network = networkBits(mapping.cidr);
    if (!isWithin(network, bits) || network.prefix < (longest?.prefix ?? 0)) continue;
    longest = { mapping, prefix: network.prefix };
  }
  return longest?.mapping;
}

/** Equal texts mean that all clients have the same regions. Digests in existing logs contain it, so coordinates are not part of it. */
export const clientRegionsText = memoize(({ usesSubnet, networks, places, database }: ClientRegions): string => {
  const digestOf = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex');
  const byNetwork = `${usesSubnet} ${digestOf(networks.map(({ cidr, region }) => [cidr, region]))}`;
  return database === undefined ? byNetwork : `${byNetwork} ${digestOf([database.digest, places])}`;
});
