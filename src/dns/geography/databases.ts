/** The databases of a node together: which of them has the place of an address, and which settings of regions they cannot serve. */
import { createHash } from 'node:crypto';
import { memoize } from '../../base/memoize.ts';
import type { AddressBits, AddressLength } from '../../base/network-bits.ts';
import type { Complaint } from '../../base/program-error.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Place } from '../../projections/clients/client-places.ts';
import { type DatabaseSetting, databaseSettings, databaseSettingsOf } from '../../projections/clients/geo-mappings.ts';
import type { CountryDatabase } from './country-database.ts';
import { asnsOf, placeAt } from './database-places.ts';
import { hasNoNetworks, numberInList } from './search-tree.ts';

/** By the setting that names their file. Replaced and never changed in place. */
export type Databases = Readonly<Partial<Record<DatabaseSetting, CountryDatabase>>>;

export function placesSettingOf(files: readonly DatabaseSetting[], length: AddressLength): DatabaseSetting {
  return length === 128 && files.includes('ipv6_database_path') ? 'ipv6_database_path' : 'database_path';
}

/** `files`: the settings that name one. */
export function placeOf(databases: Databases, files: readonly DatabaseSetting[], address: AddressBits): Place {
  const placeIn = (setting: DatabaseSetting) => {
    const database = files.includes(setting) ? databases[setting] : undefined;
    return placeAt(database, database === undefined ? 0 : numberInList(database.lists[address.bits], address));
  };
  const place = placeIn(placesSettingOf(files, address.bits));
  return files.includes('asn_database_path') ? { ...place, asn: placeIn('asn_database_path').asn } : place;
}

const containsAsns = memoize(({ places }: CountryDatabase): boolean => places.some((word, at) => at % 3 === 2 && word !== 0));

/** Whether the providers of clients are known, or will be when the database of autonomous systems is loaded. */
export function hasAsns(databases: Databases, files: readonly DatabaseSetting[]): boolean {
  return files.some((setting) => {
    const database = databases[setting];
    return setting === 'asn_database_path' || database === undefined || containsAsns(database);
  });
}

/** What the log records; undefined: there is no database. */
export function identityOfAll(databases: Databases | undefined): Pick<CountryDatabase, 'type' | 'builtAt' | 'digest'> | undefined {
  const all = databaseSettings.flatMap((setting) => databases?.[setting] ?? []);
  const [first] = all;
  if (first === undefined) return undefined;
  const digests = all.map(({ digest }) => digest).join();
  const digest = all.length === 1 ? digests : createHash('sha256').update(digests).digest('hex');
  return {
    type: all
      .map(({ type }) => type)
      .join(', ')
      .slice(0, 200),
    builtAt: first.builtAt,
    digest,
  };
}

export interface UnservedSetting extends Complaint {
  readonly path: readonly (string | number)[];
}

/** Subdivisions and autonomous systems of regions that match no client. Empty while a file is not loaded. */
export function unservedSettings(configuration: Configuration, databases: Databases): readonly UnservedSetting[] {
  const files = databaseSettingsOf(configuration);
  if (files.length === 0 || files.some((setting) => databases[setting] === undefined)) return [];
  const ofPlaces = files.flatMap((setting) => (setting === 'asn_database_path' ? [] : (databases[setting] ?? [])));
  const subdivisions = [...new Set(ofPlaces.flatMap(({ areas }) => areas.flatMap((area) => area.subdivisions)))].sort();
  const known = new Set(subdivisions.map((each) => each.toUpperCase()));
  const ofAsns = files.includes('asn_database_path') ? [databases.asn_database_path as CountryDatabase] : ofPlaces;
  const asns = configuration.regions.some((region) => region.asns !== undefined) ? ofAsns.map(asnsOf) : [];
  const asnRemedy = asns.some(({ size }) => size > 0)
    ? 'check the number'
    : 'set overwatch.geolocation.asn_database_path to a database such as GeoLite2-ASN.mmdb';
  return configuration.regions.flatMap((region, index) => {
    const unserved = (setting: string, at: number, what: string, remedy: string): UnservedSetting => ({
      path: ['regions', index, setting, at],
      message: `${what} of region ${region.name} is not in the database, so it matches no client`,
      remedy,
    });
    return [
      ...(region.subdivisions ?? []).flatMap((each, at) =>
        known.has(each.toUpperCase()) ? [] : unserved('subdivisions', at, each, subdivisionRemedy(each.toUpperCase(), subdivisions)),
      ),
      ...(region.asns ?? []).flatMap((each, at) =>
        asns.some((all) => all.has(each)) ? [] : unserved('asns', at, `AS ${each}`, asnRemedy),
      ),
    ];
  });
}

/** Address families whose clients all have an unknown place. */
export function missingFamilies(configuration: Configuration, databases: Databases): readonly UnservedSetting[] {
  return ([32, 128] as const).flatMap((length) => {
    const setting = placesSettingOf(databaseSettingsOf(configuration), length);
    const list = databases[setting]?.lists[length];
    if (list === undefined || !hasNoNetworks(list)) return [];
    const message = `the database has no ${length === 32 ? 'IPv4' : 'IPv6'} addresses, so such clients belong to the default region`;
    const remedy = 'use a file with both address families, or that of IPv4 as database_path and that of IPv6 as ipv6_database_path';
    return { path: ['overwatch', 'geolocation', setting], message, remedy };
  });
}

function subdivisionRemedy(listed: string, known: readonly string[]): string {
  if (known.length === 0) return 'set overwatch.geolocation.database_path to a city database, such as GeoLite2-City.mmdb';
  const beginning = (length: number) => known.filter((each) => each.toUpperCase().startsWith(listed.slice(0, length)));
  const similar = [beginning(4), beginning(3), known].find(({ length }) => length > 0) ?? [];
  return `use its spelling, such as ${similar.slice(0, 5).join(', ')}; opengslb geo test shows it for an address`;
}
