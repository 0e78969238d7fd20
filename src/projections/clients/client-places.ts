/**
 * Assigns the place of a client to a region. The first row that applies decides; within a row, the first region of the configuration:
 *
 *     a region lists        region
 *     its autonomous system that region
 *     its subdivision       that region; a smaller subdivision before the one that contains it
 *     its country           that region
 *     its continent         that region
 *     none of these         the nearest by coordinates, if they are known
 *
 * Distance never changes where a client's data may go. So only regions with the `allowed_regions` of the default region can be the
 * nearest, and only if the default region can be compared with them.
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Region } from '../../events/settings/regions.ts';
import { vectorOf } from '../routing/nearest.ts';

/** What a database contains about an address. */
export interface Place {
  /** ISO 3166 alpha-2. */
  readonly country: string | undefined;
  /** `AF`, `AN`, `AS`, `EU`, `NA`, `OC` or `SA`. */
  readonly continent: string | undefined;
  /** Such as `US-CA` and `US-California`; the smallest first. */
  readonly subdivisions: readonly string[];
  readonly coordinates: Region['coordinates'];
  readonly asn: number | undefined;
}

/** The places that a region lists. */
export type RegionPlaces = Pick<Region, 'name' | 'countries' | 'continents' | 'subdivisions' | 'asns'>;

export interface LocatedRegion {
  readonly name: string;
  readonly coordinates: NonNullable<Region['coordinates']>;
}

/** In the order of their precedence, each with the word for one of its entries. */
const placeWords = { asns: 'AS', subdivisions: 'subdivision', countries: 'country', continents: 'continent' } as const;
type PlaceSetting = keyof typeof placeWords;

export interface ListedPlace {
  readonly setting: PlaceSetting;
  readonly index: number;
  /** Such as `country DE`. */
  readonly text: string;
}

export function listedPlacesOf(region: RegionPlaces): readonly ListedPlace[] {
  return (Object.keys(placeWords) as PlaceSetting[]).flatMap((setting) =>
    (region[setting] ?? []).map((entry, index) => ({ setting, index, text: `${placeWords[setting]} ${entry}` })),
  );
}

/** The regions that can be the nearest of a client. */
export function locatedRegionsOf({ regions, overwatch: { geolocation } }: Configuration): readonly LocatedRegion[] {
  const byDefault = regions.find(({ name }) => name === geolocation.default_region);
  if (geolocation.use_coordinates === false || (byDefault !== undefined && byDefault.coordinates === undefined)) return [];
  const restrictionOf = (region: Region | undefined) => JSON.stringify(region?.allowed_regions?.toSorted());
  const located = regions.flatMap((region) => {
    const { name, coordinates } = region;
    return coordinates !== undefined && restrictionOf(region) === restrictionOf(byDefault) ? [{ name, coordinates }] : [];
  });
  return located.length > 1 ? located : [];
}

export interface Assignment {
  readonly region: string;
  /** The entry that lists the place; undefined: the region is the nearest. */
  readonly listed?: ListedPlace;
}

/** Implements the truth table above. The function returns undefined if no row applies. */
export function placeAssigner(
  places: readonly RegionPlaces[],
  located: readonly LocatedRegion[],
): (place: Place) => Assignment | undefined {
  const lists: Record<PlaceSetting, Map<unknown, Assignment>> = {
    asns: new Map(),
    subdivisions: new Map(),
    countries: new Map(),
    continents: new Map(),
  };
  for (const region of places.toReversed()) {
    for (const listed of listedPlacesOf(region)) {
      const entry = region[listed.setting]?.[listed.index];
      lists[listed.setting].set(typeof entry === 'string' ? entry.toUpperCase() : entry, { region: region.name, listed });
    }
  }
  const bySubdivision = ({ subdivisions }: Place) =>
    lists.subdivisions.size === 0 ? undefined : subdivisions.map((each) => lists.subdivisions.get(each.toUpperCase())).find(Boolean);
  const positions = located.map(({ name, coordinates }) => ({ assignment: { region: name }, position: vectorOf(coordinates) }));
  const byDistance = ({ coordinates }: Place): Assignment | undefined => {
    if (coordinates === undefined || positions.length === 0) return undefined;
    const client = vectorOf(coordinates);
    let nearest: Assignment | undefined;
    let highest = Number.NEGATIVE_INFINITY;
    for (const { assignment, position } of positions) {
      const cosine = client[0]! * position[0]! + client[1]! * position[1]! + client[2]! * position[2]!;
      if (cosine <= highest) continue;
      highest = cosine;
      nearest = assignment;
    }
    return nearest;
  };
  return (place) =>
    lists.asns.get(place.asn) ??
    bySubdivision(place) ??
    lists.countries.get(place.country) ??
    lists.continents.get(place.continent) ??
    byDistance(place);
}
