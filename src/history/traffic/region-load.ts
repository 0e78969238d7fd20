/**
 * The load of a region against its capacity, and which regions are above it for certain. A share of the queries is a sample, so a warning
 * needs more to begin than to last:
 *
 *     a warning   queries   load
 *     begins      100       above the capacity by 5 %, and by three standard errors
 *     lasts       50        above the capacity
 */

import type { Overload } from '../../projections/problems/facts.ts';
import type { Readiness } from '../../projections/readiness/readiness.ts';
import { fullCapacityOf } from '../../projections/routing/region-health.ts';
import type { RegionSummary } from '../region-summaries.ts';
import type { TrafficHistory, TrafficStep } from './shapes.ts';

/** In the unit of weights. The capacity is that of the healthy servers. */
export interface Load {
  readonly load: number;
  readonly capacity: number;
}

/** Of the readiness, by region: its load with all the demand, or 0 if that is not known, and its healthy capacity. */
export type FullLoads = ReadonlyMap<string, { readonly load: number; readonly capacity: number | null }>;

const queriesMin = { begins: 100, lasts: 50 } as const;
const excessMin = 0.05;
const errorsMin = 3;
/** The sample is the newest steps that have both. */
const sampleMin = { queries: 1_000, seconds: 30 } as const;

/** Undefined: not known. The unit is that of the readiness, which knows standbys and which regions share their clients. */
export function loadOf(region: RegionSummary, share: number | undefined, readiness: FullLoads | undefined): Load | undefined {
  const { name, weight, capacity, healthy_share: healthy } = region;
  const known = readiness?.get(name);
  if (capacity === null || share === undefined || readiness === undefined || (!known?.load && share > 0)) return undefined;
  const load = share * (known?.load ?? 0);
  // The summary is newer than the readiness.
  const limit = weight === null && typeof capacity === 'string' ? known?.capacity : fullCapacityOf(weight ?? 0, capacity) * healthy;
  return limit == null ? undefined : { load, capacity: limit };
}

/** Implements the table above. A region without a healthy server is left to the problem of its failure or drain. */
export function overloadsOf(
  regions: readonly RegionSummary[],
  history: Pick<TrafficHistory, 'steps'>,
  readiness: FullLoads,
  before: readonly Overload[],
): readonly Overload[] {
  if (newestStepOf(history) === undefined) return [];
  const counts = new Map<string, number>();
  let [queries, seconds] = [0, 0];
  for (const step of history.steps.toReversed()) {
    if (queries >= sampleMin.queries && seconds >= sampleMin.seconds) break;
    for (const [name, count] of Object.entries(step.regions)) counts.set(name, (counts.get(name) ?? 0) + count);
    queries += Object.values(step.regions).reduce((sum, count) => sum + count, step.failed);
    seconds += step.recorded_seconds;
  }
  const lasting = new Set(before.map(({ region }) => region));
  return regions.flatMap((region) => {
    const lasts = lasting.has(region.name);
    if (queries < (lasts ? queriesMin.lasts : queriesMin.begins)) return [];
    const share = (counts.get(region.name) ?? 0) / queries;
    const found = loadOf(region, share, readiness);
    if (found === undefined || found.capacity === 0 || found.load <= found.capacity) return [];
    const relativeError = Math.sqrt((1 - share) / (share * queries));
    const isCertain = found.load > found.capacity * (1 + excessMin) && found.load * (1 - errorsMin * relativeError) > found.capacity;
    return lasts || isCertain ? [{ region: region.name, ...found }] : [];
  });
}

/** By the plan of routing. Recorded demand is a sample too, so a warning that rests on it begins at the same excess. */
export function plannedOverloads({ source, losses }: Readiness, before: readonly Overload[]): readonly Overload[] {
  const lasting = new Set(before.map(({ region }) => region));
  return losses.flatMap(({ region, present: { load, capacity, overloaded } }) => {
    if (!overloaded || capacity === null || capacity === 0) return [];
    const isCertain = source === 'weights' || load > capacity * (1 + excessMin);
    return isCertain || lasting.has(region) ? [{ region, load, capacity }] : [];
  });
}

/** Undefined: nothing was recorded in the last steps, so the rates are unknown. The very last ones may not have ended. */
export function newestStepOf({ steps }: Pick<TrafficHistory, 'steps'>): TrafficStep | undefined {
  return steps.slice(-3).findLast((step) => step.recorded_seconds > 0);
}
