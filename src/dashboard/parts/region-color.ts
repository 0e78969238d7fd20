/** Each region has the same colour on every page. The colours are defined in `tokens.css`, and none of them is that of a status. */
import { memoize } from '../../base/memoize.ts';

const colors = 8;

const ranksOf = memoize((regions: readonly string[]) => new Map(regions.toSorted().map((name, rank) => [name, rank])));

/** A CSS value. `regions`: all that are configured, in any order. Others are grey. */
export function regionColor(regions: readonly string[], name: string): string {
  const rank = ranksOf(regions).get(name);
  return rank === undefined ? 'var(--quiet)' : `var(--region-${rank % colors})`;
}
