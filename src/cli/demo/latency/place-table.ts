/** The observations of the latency demo, and the table made of them. A live run and a recorded one have the same observations. */
import { type Place, places, type RegionName, regionNames } from './places.ts';

export type Observation = { readonly place: string; readonly region: RegionName; readonly afterMs: number } & (
  | /** The clients of the place now get the server of this region. */
  { readonly kind: 'assigned' }
  /** The agent of the region measured the place for the first time, or another latency. */
  | { readonly kind: 'measured'; readonly rttMs: number }
);

/** A step of the start of a live run. */
export interface StartStep {
  readonly kind: 'step';
  readonly step: string;
  readonly afterMs: number;
}

export interface PlaceRow {
  readonly place: Place;
  readonly rttMs: Readonly<Partial<Record<RegionName, number>>>;
  /** The regions that its clients got, in order. */
  readonly assigned: readonly RegionName[];
}

export function placeRows(observations: readonly Observation[]): readonly PlaceRow[] {
  return places.map((place) => {
    const own = observations.filter((each) => each.place === place.name);
    const measured = own.flatMap((each) => (each.kind === 'measured' ? [[each.region, each.rttMs]] : []));
    return {
      place,
      rttMs: Object.fromEntries(measured),
      assigned: own.flatMap(({ kind, region }) => (kind === 'assigned' ? [region] : [])),
    };
  });
}

/** The region with the shortest path to the place. */
export const nearestTo = ({ rttMs }: Place): RegionName => regionNames.reduce((a, b) => (rttMs[b] < rttMs[a] ? b : a));

/** Whether the clients of every place get their nearest region. */
export const isLearned = (rows: readonly PlaceRow[]): boolean => rows.every(({ place, assigned }) => assigned.at(-1) === nearestTo(place));

/** Whether every region has measured every place as well. */
export const isComplete = (rows: readonly PlaceRow[]): boolean =>
  isLearned(rows) && rows.every(({ rttMs }) => regionNames.every((region) => rttMs[region] !== undefined));

/** A live run ends after this time, even if a region has not measured every place. */
export const learningLimitMs = 120_000;

/** The missing measurements of a run; if there are none, the places whose clients get another region than the nearest. */
export function missingIn(rows: readonly PlaceRow[]): readonly string[] {
  const unmeasured = rows.flatMap(({ place, rttMs }) =>
    regionNames.flatMap((region) => (rttMs[region] === undefined ? [`${region} has not measured clients in ${place.name}`] : [])),
  );
  if (unmeasured.length > 0) return unmeasured;
  return rows
    .filter((row) => !isLearned([row]))
    .map(({ place, assigned }) => `clients in ${place.name} get ${assigned.at(-1) ?? 'no region'} instead of ${nearestTo(place)}`);
}
