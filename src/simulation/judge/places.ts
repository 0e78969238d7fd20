/** The region of a client by mappings, by its provider and country, and by the default region (`docs/routing-by-location.md`). */
import { continentOf } from '../../base/continents.ts';
import { addressBits, isWithin, networkBits } from '../../base/network-bits.ts';
import type { ReadingContext } from './ledger.ts';
import type { Truth } from './truth.ts';

type Provider = Truth['providers'][number];

/** The regions that one setting may give to a client. Undefined among them: the next setting may decide. */
type Assignment = readonly (string | undefined)[];

export interface ClientPlace {
  /** The regions that the client may have, with the location databases. */
  readonly regions: Assignment;
  readonly mappedRegions: Assignment;
}

export function placeOfJudgedClient(context: ReadingContext, client: string): ClientPlace {
  const { truth, ledger, reader } = context;
  const provider = providerOf(truth, client);
  const mappedRegions = mappedRegionsOf(context, client);
  const byDefault = [truth.configuration.overwatch.geolocation.default_region];
  if (provider === undefined) return { regions: firstOf(mappedRegions, byDefault), mappedRegions };
  const fixedRegions = firstOf(mappedRegions, reader.possible('place', '', `AS${provider.asn}`));
  const byContinent = ledger.subjects('region').map(({ name }) => {
    const values = reader.possible('region', '', name);
    return values.map((region) => (region?.continents.some((each) => each === continentOf(provider.country)) ? name : undefined));
  });
  const regions = firstOf(fixedRegions, reader.possible('place', '', provider.country), ...byContinent, byDefault);
  return { regions, mappedRegions };
}

const providerOf = ({ providers }: Truth, address: string): Provider | undefined =>
  providers.find(({ networks }) => networks.some((network) => networkContains(network, address)));

/** The longest mapped network decides. */
function mappedRegionsOf({ ledger, reader }: ReadingContext, client: string): Assignment {
  const networks = ledger.subjects('network').filter(({ name }) => networkContains(name, client));
  networks.sort((one, other) => networkBits(other.name).prefix - networkBits(one.name).prefix);
  return firstOf(...networks.map(({ name }) => reader.possible('network', '', name)), [undefined]);
}

function firstOf(...assignments: readonly Assignment[]): Assignment {
  return assignments.reduce((regions, next) => (regions.includes(undefined) ? [...regions.filter(Boolean), ...next] : regions));
}

export const firstAddressOf = (network: string): string => network.split('/')[0] as string;

export function networkContains(network: string, address: string): boolean {
  return isWithin(networkBits(network), addressBits(address));
}
