/**
 * Finds the region of an address: by network, then by its place in the databases. The DNS answer table contains the same layers, and the
 * API explains answers with them. Everything that a query needs to know about an address is in the number of its range.
 */

import { createMemo, memoize } from '../../base/memoize.ts';
import { type AddressBits, type AddressLength, clientPrefixes, isWithin, type NetworkBits, networkBits } from '../../base/network-bits.ts';
import { placeAssigner } from '../../projections/clients/client-places.ts';
import type { ClientRegions, Mapping } from '../../projections/clients/geo-mappings.ts';
import type { Latencies } from '../../projections/clients/latencies.ts';
import type { LatencyGroups } from '../../projections/clients/latency-groups.ts';
import {
  type AddressRanges,
  combined,
  findRange,
  type RangesByLength,
  rangeBits,
  rangesOfNetworks,
  uniformRanges,
} from './address-ranges.ts';
import type { CountryDatabase } from './country-database.ts';
import { placeAt } from './database-places.ts';
import { type Databases, placesSettingOf } from './databases.ts';
import { rangesOfList } from './search-tree.ts';
import { placelessNetworks } from './special-networks.ts';

export interface ClientMap {
  readonly regions: readonly string[];
  /** The networks, then the places. A layer decides about the addresses that have no region in the layers before. */
  readonly layers: readonly RangesByLength[];
  /** Measured latencies, by client network. They change in place. Default: none. */
  readonly latencies?: Latencies;
  /** The providers and wider prefixes that steer clients. Default: none. */
  readonly groups?: LatencyGroups | undefined;
}

/** All clients receive the default answer. */
export const noClientRegions: ClientMap = { regions: [], layers: [] };

export interface AddressLocation {
  /** Undefined: none, so the default answer applies. */
  readonly region: string | undefined;
  /** The shortest prefix around the address within which every address has this location (RFC 7871 section 7.2.1). */
  readonly scope: number;
  readonly isPlaceless: boolean;
  readonly isUndetermined: boolean;
}

/** `databases`: those that are loaded; undefined: unknown, as in a replay. */
export function clientMapOf(clientRegions: ClientRegions, databases: Databases | undefined): ClientMap {
  const byPlace = databases === undefined || clientRegions.files.length === 0 ? undefined : placeLayerOf(databases, clientRegions);
  const { regions, numberOf } = createNumbering(clientRegions, byPlace?.regions);
  const mapped = clientRegions.networks.map((mapping) => {
    const { bits, prefix, first } = parsedNetwork(mapping);
    return { bits, prefix, first, number: numberOf(mapping.region) };
  });
  const placeless = placelessNetworks.map((network) => {
    const wider = mapped.filter((each) => each.prefix < network.prefix && isWithin(each, { bits: network.bits, value: network.first }));
    return { ...network, number: rangeBits.placeless | (wider.sort((a, b) => b.prefix - a.prefix)[0]?.number ?? 0) };
  });
  const others = ([32, 128] as const).map((bits) => ({ bits, prefix: 0, first: 0n, number: numberOf(undefined) }));
  return { regions, layers: [rangesOfNetworks([...others, ...placeless, ...mapped]), ...(byPlace === undefined ? [] : [byPlace.ranges])] };
}

/** Parsing takes longer than everything else that a change does with the other networks. */
const parsedNetwork = memoize(({ cidr }: Mapping): NetworkBits => networkBits(cidr));

interface PlaceLayer {
  readonly settingsText: string;
  readonly regions: readonly string[];
  readonly ranges: RangesByLength;
}

/** The last layer of the databases, because networks change more often than the places of regions. */
const placeLayers = createMemo<Databases, PlaceLayer>();

function placeLayerOf(databases: Databases, clientRegions: ClientRegions): PlaceLayer {
  const { files, places, located, restricted, defaultRegion } = clientRegions;
  const settingsText = JSON.stringify([files, places, located, restricted, defaultRegion]);
  const known = placeLayers.get(databases);
  if (known?.settingsText === settingsText) return known;
  const { regions, numberOf } = createNumbering(clientRegions);
  const hasAsnFile = files.includes('asn_database_path');
  const assign = placeAssigner(hasAsnFile ? places.map((region) => ({ ...region, asns: [] })) : places, located);
  const assignAsn = placeAssigner(
    places.map(({ name, asns }) => ({ name, asns, countries: [], continents: [] })),
    [],
  );
  const rangesOf = (length: AddressLength, database: CountryDatabase | undefined, by: typeof assign, otherwise: number): AddressRanges => {
    if (database === undefined) return uniformRanges(length, otherwise);
    const numbers = new Uint32Array(database.placeCount + 1).fill(otherwise);
    for (let number = 1; number < numbers.length; number += 1) {
      const region = by(placeAt(database, number))?.region;
      if (region !== undefined) numbers[number] = numberOf(region);
    }
    return rangesOfList(length, database.lists[length], numbers);
  };
  const ofLength = (length: AddressLength): AddressRanges => {
    const otherwise = numberOf(undefined);
    if (isUndetermined(databases, clientRegions, length)) return uniformRanges(length, rangeBits.undetermined);
    const byPlace = rangesOf(length, databases[placesSettingOf(files, length)], assign, otherwise);
    if (!hasAsnFile) return byPlace;
    return combined(length, rangesOf(length, databases.asn_database_path, assignAsn, 0), byPlace, (asn, place) => asn || place);
  };
  return placeLayers.keep(databases, { settingsText, regions, ranges: { 32: ofLength(32), 128: ofLength(128) } });
}

/** Whether restricted clients could be taken for others. Those of the default region keep their restriction without a database. */
export function isUndetermined(databases: Databases, clientRegions: ClientRegions, length: AddressLength): boolean {
  const { files, places, restricted, defaultRegion } = clientRegions;
  const isMissing = (setting: keyof Databases) => files.includes(setting) && databases[setting] === undefined;
  const lacksPlaces = isMissing(placesSettingOf(files, length));
  const lacksAsns = isMissing('asn_database_path');
  return places.some(({ name, asns = [] }) => {
    if (!restricted.includes(name)) return false;
    return (lacksPlaces && name !== defaultRegion) || (lacksAsns && asns.length > 0);
  });
}

/** Numbers regions from 1 on, after those that have a number already. */
function createNumbering({ restricted, defaultRegion }: ClientRegions, numbered: readonly string[] = []) {
  const regions = [...numbered];
  const numbers = new Map<string | undefined, number>();
  const newNumber = (region: string | undefined): number => {
    const index = region === undefined ? 0 : regions.indexOf(region) + 1 || regions.push(region);
    const number = index | (restricted.some((name) => name === (region ?? defaultRegion)) ? rangeBits.restricted : 0);
    numbers.set(region, number);
    return number;
  };
  return { regions, numberOf: (region: string | undefined): number => numbers.get(region) ?? newNumber(region) };
}

/** A network without a place has one if a database assigns it to a region. */
function withNextLayer(found: number, next: number): number {
  if ((found & rangeBits.region) !== 0) return found;
  return (next & rangeBits.region) === 0 ? next | (found & rangeBits.placeless) : next;
}

const onlyRestricted = (number: number) =>
  (number & rangeBits.placeless) === 0 && (number & (rangeBits.restricted | rangeBits.undetermined)) !== 0 ? number : 0;

/** By a layer, which is large and seldom changes, and by all layers. */
const restrictedRanges = createMemo<object, RangesByLength>();

/** The result of all layers for addresses that are restricted or undetermined, and 0 for others: one search finds the first in a subnet. */
export function restrictedRangesOf({ layers }: ClientMap): RangesByLength {
  const cached = (key: object, ofLength: (length: AddressLength) => AddressRanges) =>
    restrictedRanges.get(key) ?? restrictedRanges.keep(key, { 32: ofLength(32), 128: ofLength(128) });
  const reduced = (layer: RangesByLength) =>
    cached(layer, (length) => combined(length, layer[length], uniformRanges(length, 0), onlyRestricted));
  const [networks, places] = layers;
  if (networks === undefined) return cached(layers, (length) => uniformRanges(length, 0));
  if (places === undefined) return reduced(networks);
  const combine = (network: number, place: number) => onlyRestricted(withNextLayer(network, place));
  return cached(layers, (length) => combined(length, networks[length], reduced(places)[length], combine));
}

/** Whether a mapping assigns any address of the client network, so that no latency group applies to that network. */
export function isMapped({ layers: [networks] }: ClientMap, address: AddressBits): boolean {
  if (networks === undefined) return false;
  const { number, prefix } = findRange(networks[address.bits], address);
  return (number & rangeBits.region) !== 0 || prefix > clientPrefixes[address.bits];
}

export function locate({ regions, layers }: ClientMap, address: AddressBits): AddressLocation {
  let [scope, found] = [0, 0];
  for (const layer of layers) {
    const { number, prefix } = findRange(layer[address.bits], address);
    scope = Math.max(scope, prefix);
    found = withNextLayer(found, number);
    if ((found & rangeBits.region) !== 0) break;
  }
  return {
    region: regions[(found & rangeBits.region) - 1],
    scope,
    isPlaceless: (found & rangeBits.placeless) !== 0,
    isUndetermined: (found & rangeBits.undetermined) !== 0,
  };
}
