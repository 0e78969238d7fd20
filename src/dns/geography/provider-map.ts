/**
 * The provider and country of every client network, from the location databases. A database answers for one address, and slowly; this map
 * answers for a hundred thousand networks at once, and lists all networks of a provider.
 */
import { familySpans, lastAtOrBelow, type Span } from '../../base/client-networks.ts';
import { type AddressLength, clientPrefixes } from '../../base/network-bits.ts';
import type { Steps } from '../../base/steps.ts';
import type { DatabaseSetting } from '../../projections/clients/geo-mappings.ts';
import type { Provider } from '../../projections/clients/group-survey.ts';
import type { CountryDatabase } from './country-database.ts';
import { placeAt } from './database-places.ts';
import { type Databases, placesSettingOf } from './databases.ts';

export interface ProviderMap {
  /** The countries in which an autonomous system has networks; undefined: the database lacks it. */
  countriesOf(asn: number): readonly (string | null)[] | undefined;
  /** Undefined: the addresses of the client network belong to several providers or countries. */
  providerAt(number: number): Provider | undefined;
  /** The client networks of a provider, in ascending order. No span has both families. */
  spansOf(provider: Provider, within?: Span): Span[];
}

/** Each value holds from its start to the next start. */
interface Ranges<T> {
  readonly starts: number[];
  readonly values: T[];
}

/** The value of a client network whose parts differ. */
const mixed = undefined;
const entriesPerStep = 4_096;

/** `files`: the settings that name a database. */
export function* providerMapOf(databases: Databases, files: readonly DatabaseSetting[]): Steps<ProviderMap> {
  const providers = new Map<number | null, Map<string | null, Provider>>();
  const providerOf = (asn: number | null, country: string | null) =>
    providers.getOrInsertComputed(asn, () => new Map<string | null, Provider>()).getOrInsertComputed(country, () => ({ asn, country }));
  const all: Ranges<Provider | undefined> = { starts: [], values: [] };
  /** The indexes of the ranges of each provider. */
  const indexes = new Map<Provider | undefined, number[]>();
  for (const length of [32, 128] as const) {
    const ofPlaces = databases[placesSettingOf(files, length)];
    const ofAsns = files.includes('asn_database_path') ? databases.asn_database_path : ofPlaces;
    const asns = yield* rangesOf(ofAsns, length, (place) => ofAsns?.places[3 * place + 2] || null);
    const countries = yield* rangesOf(ofPlaces, length, (place) => placeAt(ofPlaces, place).country ?? null);
    for (let a = 0, c = 0; a < asns.starts.length || c < countries.starts.length;) {
      const start = Math.min(asns.starts[a] ?? Infinity, countries.starts[c] ?? Infinity);
      if (asns.starts[a] === start) a += 1;
      if (countries.starts[c] === start) c += 1;
      const [asn, country] = [asns.values[a - 1], countries.values[c - 1]];
      const provider = asn === mixed || country === mixed ? mixed : providerOf(asn, country);
      indexes.getOrInsertComputed(provider, () => []).push(all.starts.length);
      all.starts.push(start);
      if (all.values.push(provider) % entriesPerStep === 0) yield;
    }
  }
  const { starts, values } = all;
  const spanAt = (index: number): Span => [starts[index]!, starts[index + 1] ?? familySpans[128][1]];
  return {
    countriesOf: (asn) => (providers.has(asn) ? [...(providers.get(asn)?.keys() ?? [])] : undefined),
    providerAt: (number) => values[lastAtOrBelow(starts, number)],
    spansOf({ asn, country }, within) {
      const provider = providerOf(asn, country);
      if (within === undefined) return indexes.get(provider)?.map(spanAt) ?? [];
      const spans: Span[] = [];
      for (let index = lastAtOrBelow(starts, within[0]); index < starts.length && starts[index]! < within[1]; index += 1) {
        if (values[index] === provider) spans.push([Math.max(within[0], starts[index]!), Math.min(within[1], spanAt(index)[1])]);
      }
      return spans;
    },
  };
}

/** The values of the client networks of one family. `valueAt`: of the number of a place. */
function* rangesOf<T>(
  database: CountryDatabase | undefined,
  length: AddressLength,
  valueAt: (place: number) => T,
): Steps<Ranges<T | undefined>> {
  const ranges: Ranges<T | undefined> = { starts: [], values: [] };
  let [number] = familySpans[length];
  const add = (value: T | undefined, size: number): void => {
    if (ranges.values.length === 0 || ranges.values.at(-1) !== value) {
      ranges.starts.push(number);
      ranges.values.push(value);
    }
    number += size;
  };
  // Networks that are smaller than a client network follow each other until they have filled it.
  const clientAddresses = 1n << BigInt(length - clientPrefixes[length]);
  let filled = 0n;
  let common: T | undefined;
  const networks = database?.lists[length].networks ?? Uint32Array.of(0);
  for (let at = 0; at < networks.length; at += 1) {
    if (at % entriesPerStep === 0) yield;
    const [value, prefix] = [valueAt(networks[at]! >>> 8), networks[at]! & 0xff];
    if (prefix <= clientPrefixes[length]) {
      add(value, 2 ** (clientPrefixes[length] - prefix));
      continue;
    }
    common = filled === 0n || common === value ? value : mixed;
    filled = (filled + (1n << BigInt(length - prefix))) % clientAddresses;
    if (filled === 0n) add(common, 1);
  }
  return ranges;
}
