/** Counts over time. A period has steps of equal length, and a series has one count for each step in each of its columns. */

export type Period = readonly [from: number, to: number];

export const finestStepMs = 10_000;

export const ceilTo = (time: number, unitMs: number): number => Math.ceil(time / unitMs) * unitMs;

/** Names of columns, as they are stored. Those in `ofRegion` are followed by the name of a region. */
export const columns = { recordedMs: 'ms', failed: 'failed', other: 'other' } as const;
export const ofRegion = { answered: 'a:', located: 'l:', connections: 'c:' } as const;

/** Only columns with a count. */
export type Series = Record<string, number[]>;

/** The counts of a period, or of its busiest minute. */
export type ByService = Map<string, Series>;

export function addCount(series: Series, column: string, steps: number, step: number, count: number): void {
  (series[column] ??= new Array<number>(steps).fill(0))[step]! += count;
}

/** `stepOf`: the step of `target` for a step of `source`; those outside of it are skipped. */
export function addSeries(target: Series, steps: number, source: Series, stepOf: (step: number) => number): void {
  for (const [column, counts] of Object.entries(source)) {
    counts.forEach((count, index) => {
      const step = stepOf(index);
      if (count > 0 && step >= 0 && step < steps) addCount(target, column, steps, step, count);
    });
  }
}

export const seriesOf = (services: ByService, service: string): Series => services.getOrInsertComputed(service, () => ({}));

/** The counts of one step in the columns with this prefix, by region. */
export function countsByRegion(series: Series, prefix: string, step: number): [region: string, count: number][] {
  return Object.entries(series).flatMap(([column, counts]): [string, number][] =>
    column.startsWith(prefix) && counts[step] ? [[column.slice(prefix.length), counts[step]]] : [],
  );
}

export const sumOfCounts = (counts: readonly (readonly [unknown, number])[]): number => counts.reduce((sum, [, count]) => sum + count, 0);

/** The answered and failed queries of one step. */
export function demandIn(series: Series, step: number): number {
  return sumOfCounts(countsByRegion(series, ofRegion.answered, step)) + (series[columns.failed]?.[step] ?? 0);
}
