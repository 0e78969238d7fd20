/** The region of a client address, and what assigns it: a network, a country or the default. */
import { z } from 'zod';
import { canonicalAddress, canonicalNetwork } from '../events/values/scalars.ts';
import type { Geography } from '../geography/geography.ts';
import { clientLatencyOf } from '../projections/explain/client-latency.ts';
import { clientRegionsOf, mappingFor, regionOfCountry } from '../projections/geo-mappings.ts';
import type { State } from '../projections/state.ts';

export const clientLocationSchema = z.strictObject({
  ip: z.string(),
  region: z.string().nullable().describe('Region of the client; null: none, so servers of all regions are returned.'),
  match_type: z
    .enum(['custom_mapping', 'geoip', 'default'])
    .describe('`custom_mapping`: a network contains the address. `geoip`: a region lists its country or continent. `default`: neither.'),
  matched_cidr: z.string().optional(),
  comment: z.string().optional(),
  source: z.enum(['config', 'api']).optional().describe('Source of the mapping.'),
  country: z.string().optional().describe('ISO 3166 alpha-2, from the country database.'),
  continent: z.string().optional(),
  matched_continent: z.string().optional().describe('Set if the region lists the continent of the client and not the country.'),
  latencies: z
    .array(z.strictObject({ region: z.string(), latency_ms: z.number(), samples: z.int() }))
    .optional()
    .describe('Measured latencies to regions, nearest first. For names with `learned_latency` they take precedence.'),
});

/** An address or a network as a network in canonical text; undefined: it is neither. */
export function networkOfClient(text: string): string | undefined {
  const single = canonicalAddress(text);
  return single === undefined ? canonicalNetwork(text) : `${single}/${single.includes(':') ? 128 : 32}`;
}

/**
 * | a network contains the address | a region lists its country or continent | region               |
 * |--------------------------------|-----------------------------------------|----------------------|
 * | yes                            | any                                     | of the network       |
 * | no                             | yes                                     | that region          |
 * | no                             | no                                      | the default region   |
 */
export function locateClient(state: State, { countryOf }: Pick<Geography, 'countryOf'>, ip: string): z.output<typeof clientLocationSchema> {
  const clientRegions = clientRegionsOf(state);
  const country = countryOf(ip);
  const { regions } = clientLatencyOf(state, ip);
  const known = {
    ...(country !== undefined && { country: country.code }),
    ...(country?.continent !== undefined && { continent: country.continent }),
    ...(regions.length > 0 && {
      latencies: regions.map(({ region, rttUs, samples }) => ({ region, latency_ms: rttUs / 1_000, samples })),
    }),
  };
  const mapping = mappingFor(clientRegions.networks, ip);
  if (mapping !== undefined) {
    const { cidr, region, comment, source } = mapping;
    return { ip, region, match_type: 'custom_mapping', matched_cidr: cidr, ...(comment !== null && { comment }), source, ...known };
  }
  const region = country && regionOfCountry(clientRegions, country);
  if (region !== undefined) {
    const isByCountry = clientRegions.places.some(({ countries }) => countries.includes(country?.code ?? ''));
    const matched = isByCountry || country?.continent === undefined ? {} : { matched_continent: country.continent };
    return { ip, region, match_type: 'geoip', ...matched, ...known };
  }
  const defaultRegion = state.configuration?.configuration.overwatch.geolocation.default_region;
  return { ip, region: defaultRegion ?? null, match_type: 'default', ...known };
}
