/**
 * Validates how clients are assigned to regions: by network, by country, or by the latency that agents measure.
 *
 *     names that use client regions       assignments              problem
 *     none                                any                      warning: the assignments are ignored
 *     some with `geolocation`             none                     warning: all clients get the same answer
 *     some with `learned_latency`         no agent can report      warning: latencies are never measured
 *     any                                 countries, no database   warning: the countries are ignored
 *
 * `allowed_regions` uses client regions with every algorithm.
 */
import { continentOf } from '../../base/continents.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { listedPlacesOf, locatedRegionsOf } from '../../projections/clients/client-places.ts';
import { addOrUse, type ConfigurationPath, type ConfigurationProblem, duplicates, error, warning } from './problem.ts';

export function* clientRegionProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  yield* mappedRegions(configuration);
  yield* regionPlaces(configuration);
  if (configuration.mode !== 'overwatch') return;
  yield* unusedAssignments(configuration);
  yield* missingAssignments(configuration);
  yield* missingLatencies(configuration);
}

function* mappedRegions({ overwatch: { geolocation }, regions }: Configuration): Iterable<ConfigurationProblem> {
  const known = new Set(regions.map(({ name }) => name));
  const path = ['overwatch', 'geolocation'];
  const named = geolocation.custom_mappings.map(({ region }, index) => ({
    key: region,
    path: [...path, 'custom_mappings', index, 'region'],
  }));
  if (geolocation.default_region !== undefined) named.unshift({ key: geolocation.default_region, path: [...path, 'default_region'] });
  for (const { key, path } of named) if (!known.has(key)) yield error(path, `there is no region named ${key}`, addOrUse('regions', known));
}

/** Common codes that ISO 3166 does not have, and what to write instead. */
const usualCountries: Readonly<Record<string, string>> = {
  UK: 'use GB for the United Kingdom',
  EN: 'use GB for the United Kingdom',
  EL: 'use GR for Greece',
  EU: 'use continents: [EU] for Europe',
  OC: 'use continents: [OC] for Oceania',
};

/** Each country exists, and each place belongs to one region. */
function* regionPlaces({ regions }: Configuration): Iterable<ConfigurationProblem> {
  const places = regions.flatMap((region, index) =>
    listedPlacesOf(region).map(({ setting, index: at, text }) => {
      const entry = String(region[setting]?.[at]);
      const country = setting === 'countries' || setting === 'subdivisions' ? entry.slice(0, 2).toUpperCase() : undefined;
      return {
        key: setting === 'countries' || setting === 'subdivisions' ? entry.toUpperCase() : text,
        country,
        path: ['regions', index, setting, at],
      };
    }),
  );
  for (const { country, path } of places) {
    if (country === undefined || continentOf(country) !== undefined) continue;
    yield error(
      path,
      `there is no country with the code ${country}`,
      usualCountries[country] ?? 'use a code of ISO 3166, such as DE for Germany',
    );
  }
  yield* duplicates(places, (key) => `${key} belongs to another region already`, 'list it in one region');
}

/** The index of the first domain with one of these algorithms; -1: none. */
const firstUsing = ({ domains }: Configuration, ...algorithms: readonly Domain['routing_algorithm'][]) =>
  domains.findIndex(({ routing_algorithm: algorithm }) => algorithms.includes(algorithm));

/** One warning for all of them, at the first. */
function* unusedAssignments(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { regions, overwatch } = configuration;
  const { custom_mappings: mappings, database_path: database, asn_database_path: ofAsns } = overwatch.geolocation;
  const places = regions.flatMap((region, index) => listedPlacesOf(region).map(({ setting }) => ['regions', index, setting]));
  const isUsed = firstUsing(configuration, 'geolocation', 'learned_latency') !== -1 || regions.some((region) => region.allowed_regions);
  if (!isUsed) {
    const first: ConfigurationPath | undefined = mappings.length > 0 ? ['overwatch', 'geolocation', 'custom_mappings'] : places[0];
    const remedy = 'use routing_algorithm: geolocation for a name, or remove it';
    if (first !== undefined) yield warning(first, 'ignored: no name selects servers by the region of a client', remedy);
  } else if (database === undefined) {
    const place = places.find((path) => ofAsns === undefined || path[2] !== 'asns');
    const remedy = 'set overwatch.geolocation.database_path to a country database, or to builtin for a free one';
    if (place !== undefined) yield warning(place, 'ignored: there is no country database', remedy);
  }
}

function* missingAssignments(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { default_region: byDefault, custom_mappings: mappings } = configuration.overwatch.geolocation;
  const index = firstUsing(configuration, 'geolocation');
  const hasPlaces = configuration.regions.some((region) => listedPlacesOf(region).length > 0);
  if (index === -1 || byDefault !== undefined || mappings.length > 0 || hasPlaces) return;
  if (configuration.overwatch.geolocation.database_path !== undefined && locatedRegionsOf(configuration).length > 0) return;
  const remedy =
    'set overwatch.geolocation.custom_mappings or default_region, or database_path with countries or continents of the regions';
  yield warning(['domains', index, 'routing_algorithm'], 'no client belongs to a region, so all clients get the same answer', remedy);
}

/** Only agents with the token of a name that uses `learned_latency` count. */
function* missingLatencies(configuration: Configuration): Iterable<ConfigurationProblem> {
  const { domains, overwatch } = configuration;
  const index = firstUsing(configuration, 'learned_latency');
  if (index === -1) return;
  const hasToken = domains.some(
    ({ name, routing_algorithm: algorithm }) => algorithm === 'learned_latency' && Object.hasOwn(overwatch.agent_tokens, name),
  );
  if (overwatch.gossip !== undefined && hasToken) return;
  const missing = overwatch.gossip === undefined ? 'overwatch.gossip is missing' : 'it has no token in overwatch.agent_tokens';
  const remedy = 'configure both, and agents with latency_learning.enabled: true in each region; see docs/agents.md';
  yield warning(['domains', index, 'routing_algorithm'], `no agent can report the latency of clients: ${missing}`, remedy);
}
