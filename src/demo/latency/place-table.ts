/** The observations of the latency demo, and the tables made of them. A live run and a recorded one have the same observations. */
import type { AdviceRow } from '../../history/shapes/client-advice.ts';
import { type Place, places, type RegionName, regionNames, swappedPlaces } from './places.ts';

/** Before the first measurement counts, after learning, and after the paths have swapped and the clients have followed. */
export const phases = ['configured', 'learned', 'swapped'] as const;
export type Phase = (typeof phases)[number];

export type Observed =
  /** The clients of the place now get the server of this region. */
  | { readonly kind: 'assigned'; readonly place: string; readonly region: RegionName }
  /** The agent of the region measured a network of the place for the first time, or another latency. */
  | { readonly kind: 'measured'; readonly place: string; readonly region: RegionName; readonly network: string; readonly rttMs: number }
  /** The sentence of `explain` for the resolver of the place. */
  | { readonly kind: 'explained'; readonly place: string; readonly phase: Phase; readonly text: string }
  /** Of consecutive visits from the place, those that the server of the nearest region answered. */
  | {
      readonly kind: 'counted';
      readonly place: string;
      readonly phase: Phase;
      readonly family: 4 | 6;
      readonly visits: number;
      readonly nearest: number;
    }
  | { readonly kind: 'swapped' }
  /** The rows of `geo advice` at the end. */
  | { readonly kind: 'advised'; readonly providers: readonly AdviceRow[] };

export type Observation = Observed & { readonly afterMs: number };

export function observationsOf<Kind extends Observation['kind']>(observations: readonly Observation[], kind: Kind) {
  return observations.filter((each): each is Extract<Observation, { readonly kind: Kind }> => each.kind === kind);
}

/** A step of the start of a live run. */
export interface StartStep {
  readonly kind: 'step';
  readonly step: string;
  readonly afterMs: number;
}

export interface PlaceRow {
  readonly place: Place;
  /** The median of its networks. Omitted: the region has measured too few of them for a provider. */
  readonly rttMs: Readonly<Partial<Record<RegionName, number>>>;
  /** The regions that its clients got, in order. */
  readonly assigned: readonly RegionName[];
}

/** A provider needs so many measured networks before it decides. */
const networksMin = 3;

function rowsOf(map: readonly Place[], observations: readonly Observation[]): readonly PlaceRow[] {
  return map.map((place) => {
    const own = observations.filter((each) => 'place' in each && each.place === place.name);
    const medians = regionNames.flatMap((region) => {
      const measured = observationsOf(own, 'measured').filter((each) => each.region === region);
      const latest = [...new Map(measured.map(({ network, rttMs }) => [network, rttMs])).values()].sort((a, b) => a - b);
      return latest.length < networksMin ? [] : [[region, latest[latest.length >> 1]]];
    });
    return { place, rttMs: Object.fromEntries(medians), assigned: observationsOf(own, 'assigned').map(({ region }) => region) };
  });
}

/** The rows before the swap. */
export function placeRows(observations: readonly Observation[]): readonly PlaceRow[] {
  const swap = observations.findIndex(({ kind }) => kind === 'swapped');
  return rowsOf(places, swap === -1 ? observations : observations.slice(0, swap));
}

/** The rows at the end; none if the paths were not swapped. */
export function swappedRows(observations: readonly Observation[]): readonly PlaceRow[] {
  return observations.some(({ kind }) => kind === 'swapped') ? rowsOf(swappedPlaces, observations) : [];
}

/** The share of the counted visits that reached the nearest region; null: none was counted in this phase. */
export function nearestShare(observations: readonly Observation[], phase: Phase): number | null {
  const counts = observationsOf(observations, 'counted').filter((each) => each.phase === phase);
  const sumOf = (field: 'visits' | 'nearest') => counts.reduce((sum, each) => sum + each[field], 0);
  return counts.length === 0 ? null : sumOf('nearest') / sumOf('visits');
}

/** The region with the shortest path to the place. */
export const nearestTo = ({ rttMs }: Place): RegionName => regionNames.reduce((a, b) => (rttMs[b] < rttMs[a] ? b : a));

/** Whether the clients of every place get their nearest region. */
export const isLearned = (rows: readonly PlaceRow[]): boolean => rows.every(({ place, assigned }) => assigned.at(-1) === nearestTo(place));

/** A live run ends after this time, even if it is incomplete. */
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
