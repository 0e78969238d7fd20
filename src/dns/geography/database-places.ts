/** The distinct places of a database as columns of numbers: a city database has hundreds of thousands. */

import type { Place } from '../../projections/clients/client-places.ts';
import { placeOfRecord } from './database-record.ts';

type Area = Pick<Place, 'country' | 'continent' | 'subdivisions'>;

export interface DatabasePlaces {
  readonly placeCount: number;
  /** Three words for each place from 0 on: the index of its area, its packed coordinates or 0, and its autonomous system or 0. */
  readonly places: Uint32Array;
  readonly areas: readonly Area[];
}

const nowhere: Area = { country: undefined, continent: undefined, subdivisions: [] };

/** In tenths of a degree, about 11 km: databases are less exact, and neighbouring networks become one. */
const packCoordinates = ([latitude, longitude]: readonly [number, number]) =>
  (Math.round(10 * latitude) + 901) * 4_096 + Math.round(10 * longitude) + 1_800;

/** The number 0 has no place. */
export function placeAt(database: DatabasePlaces | undefined, number: number): Place {
  const { country, continent, subdivisions } = database?.areas[database.places[3 * number]!] ?? nowhere;
  const packed = database?.places[3 * number + 1];
  const coordinates: Place['coordinates'] = packed ? [((packed >> 12) - 901) / 10, ((packed & 4_095) - 1_800) / 10] : undefined;
  return { country, continent, subdivisions, coordinates, asn: database?.places[3 * number + 2] || undefined };
}

export function asnsOf({ places }: DatabasePlaces): ReadonlySet<number> {
  return new Set(places.filter((word, at) => at % 3 === 2 && word !== 0));
}

const slotsMax = 2 ** 21;

/** Numbers places in the order of their first address. `dataBytes`: the size of all records, which are known by their position. */
export function createPlaceNumbers(recordAt: (record: number) => unknown, dataBytes: number) {
  const areas: Area[] = [];
  const words: number[] = [];
  const byArea = new Map<string, { readonly index: number; readonly numbers: Map<number | string, number> }>();
  const numberOfPlace = ({ country, continent, subdivisions, coordinates, asn = 0 }: Place): number => {
    const newArea = () => ({ index: areas.push({ country, continent, subdivisions }) - 1, numbers: new Map() });
    const { index, numbers } = byArea.getOrInsertComputed(`${country} ${continent} ${subdivisions}`, newArea);
    const packed = coordinates === undefined ? 0 : packCoordinates(coordinates);
    return numbers.getOrInsertComputed(asn === 0 ? packed : `${packed} ${asn}`, () => words.push(index, packed, asn) / 3 - 1);
  };
  numberOfPlace(placeAt(undefined, 0));
  // A record and its number for each few bytes of the data; a Map would take seconds. Records that share a slot are decoded again.
  const slotBits = Math.max(0, Math.ceil(Math.log2(dataBytes / slotsMax)));
  const known = new Uint32Array(2 * slotsMax);
  const numberOf = (record: number): number => {
    const slot = 2 * ((record >>> slotBits) & (slotsMax - 1));
    if (known[slot] !== record) {
      known[slot] = record;
      known[slot + 1] = numberOfPlace(placeOfRecord(recordAt(record)));
    }
    return known[slot + 1]!;
  };
  return { areas, words, numberOf };
}
