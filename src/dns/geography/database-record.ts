/**
 * Reads the place of a client from a record of a database. Providers have their own fields:
 *
 * | record of               | country            | continent        | subdivision             | coordinates                | autonomous system          |
 * |-------------------------|--------------------|------------------|-------------------------|----------------------------|----------------------------|
 * | GeoLite2, GeoIP2, DB-IP | `country.iso_code` | `continent.code` | `subdivisions`          | in `location`              | `autonomous_system_number`, also in `traits` |
 * | ip-location-db          | `country_code`     | -                | `state1`, a name        | `latitude`, `longitude`    | `autonomous_system_number` |
 * | IPinfo                  | `country_code`     | `continent_code` | `region_code`, `region` | the same, also as text     | `asn`, such as `AS64496`   |
 * | IPinfo, older           | `country`          | `continent`      | the same                | `lat`, `lng`               | the same                   |
 *
 * Without a country, the one in which the network is registered counts, unless the record names another continent.
 */
import { continentOf } from '../../base/continents.ts';
import type { Place } from '../../projections/clients/client-places.ts';

/** Some registries have these in place of a country. */
const continentsAsCountries: Readonly<Record<string, string>> = { EU: 'EU', AP: 'AS' };

export function placeOfRecord(record: unknown): Place {
  const fields = fieldsOf(record);
  const written = codeOf(fieldsOf(fields.country).iso_code) ?? codeOf(fields.country_code) ?? codeOf(fields.country);
  const named = codeOf(fieldsOf(fields.continent).code) ?? codeOf(fields.continent_code) ?? codeOf(fields.continent);
  const code = written ?? registeredCountryOf(fields, named);
  const country = code === undefined || code in continentsAsCountries ? undefined : code;
  return {
    country,
    continent: named ?? (code && (continentsAsCountries[code] ?? continentOf(code))),
    subdivisions: country === undefined ? [] : subdivisionsOf(fields).map((subdivision) => `${country}-${subdivision}`),
    coordinates: coordinatesOf(fields.location === undefined ? fields : fieldsOf(fields.location)),
    asn: asnOf(fields.autonomous_system_number ?? fieldsOf(fields.traits).autonomous_system_number ?? fields.asn),
  };
}

type Fields = Readonly<Record<string, unknown>>;
const noFields: Fields = {};
const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : noFields);

/** ZZ and XX stand for an unknown country. */
function codeOf(value: unknown): string | undefined {
  const code = typeof value === 'string' && value.length === 2 ? value.toUpperCase() : '';
  if (code === 'UK') return 'GB';
  return /^(?!ZZ|XX)[A-Z]{2}$/.test(code) ? code : undefined;
}

function registeredCountryOf(fields: Fields, continent: string | undefined): string | undefined {
  const code = codeOf(fieldsOf(fields.registered_country).iso_code);
  return code === undefined || continent === undefined || continentOf(code) === continent ? code : undefined;
}

/** The smallest first. Only the largest counts by its name: there are counties named Washington in many states. */
function subdivisionsOf({ subdivisions, state1, region_code: code, region }: Fields): readonly string[] {
  const levels = Array.isArray(subdivisions) ? subdivisions.map(fieldsOf) : [];
  const all = [...levels.map((level) => level.iso_code).reverse(), code, fieldsOf(levels[0]?.names).en ?? state1 ?? region];
  return all.filter((each): each is string => typeof each === 'string' && each !== '');
}

/** Some files have 0, 0 for an unknown location. */
function coordinatesOf({ lat, lng, latitude = lat, longitude = lng }: Fields): Place['coordinates'] {
  const [north, east] = [numberOf(latitude), numberOf(longitude)];
  return Math.abs(north) <= 90 && Math.abs(east) <= 180 && (north !== 0 || east !== 0) ? [north, east] : undefined;
}

function asnOf(value: unknown): number | undefined {
  const asn = numberOf(typeof value === 'string' ? value.replace(/^AS/, '') : value);
  return Number.isInteger(asn) && asn > 0 && asn < 2 ** 32 ? asn : undefined;
}

function numberOf(value: unknown): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' ? Number.parseFloat(value) : Number.NaN;
}
