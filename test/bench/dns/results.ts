/** Results by round, and their evaluation: medians, and medians of ratios within a round. */
import type { Case, ServerName } from './cases.ts';
import type { Measured } from './measure.ts';

export interface Results {
  add(one: Case, server: ServerName, measured: Measured): void;
  /** Results by round; empty without a measurement. */
  of(id: string, server: ServerName): readonly Measured[];
  /** Median over all rounds of the cost relative to another one. */
  ratio(one: Place, other: Place): number | undefined;
  /** The highest of these ratios. */
  worstRatio(one: Place, other: Place): number | undefined;
  /** Median over all rounds of the additional cost, in microseconds. */
  difference(one: Place, other: Place): number | undefined;
}

export type Place = readonly [id: string, server: ServerName];

export function median(numbers: readonly number[]): number | undefined {
  const sorted = [...numbers].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  if (sorted.length % 2 === 1) return sorted[middle];
  return sorted.length === 0 ? undefined : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

export function createResults(): Results {
  const rounds = new Map<string, Measured[]>();
  const of: Results['of'] = (id, server) => rounds.get(`${id} ${server}`) ?? [];
  const pairs = (one: Place, other: Place, compare: (a: number, b: number) => number) => {
    const [ours, theirs] = [of(...one), of(...other)];
    return ours.flatMap(({ usEach }, round) => (theirs[round] === undefined ? [] : [compare(usEach, theirs[round].usEach)]));
  };
  const ratios = (one: Place, other: Place) => pairs(one, other, (a, b) => a / b);
  return {
    of,
    add({ id }, server, measured) {
      const key = `${id} ${server}`;
      rounds.set(key, [...(rounds.get(key) ?? []), measured]);
    },
    ratio: (one, other) => median(ratios(one, other)),
    worstRatio: (one, other) => ratios(one, other).sort((a, b) => b - a)[0],
    difference: (one, other) => median(pairs(one, other, (a, b) => a - b)),
  };
}
