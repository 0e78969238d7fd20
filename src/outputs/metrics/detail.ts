/**
 * What `metrics.detail: summary` makes of the series that grow with the names and servers. A counter has one series for all names, because
 * a name that moved between series would look like a restart. A gauge keeps the names that alerts are about, up to a limit.
 */

type Sample = readonly [value: number, name: string];

export type Detail = 'full' | 'summary';

/** The label of the names or servers that have no series of their own. */
export const merged = '*';

/** Of a gauge. */
const ownSeriesMax = 100;

/** Returns a function for the label of a name or server in a counter or histogram. */
export function labelling(detail: Detail): (name: string) => string {
  return (name) => (detail === 'full' ? name : merged);
}

/** The first names by `rank`, and then by name, so that all overwatches select the same. A rank of undefined is not selected. */
export function selectedNames(names: Iterable<string>, rank: (name: string) => number | undefined): ReadonlySet<string> {
  const ranked = [...names].map((name) => ({ name, own: rank(name) })).filter(({ own }) => own !== undefined);
  ranked.sort((a, b) => (a.own as number) - (b.own as number) || (a.name < b.name ? -1 : 1));
  return new Set(ranked.slice(0, ownSeriesMax).map(({ name }) => name));
}

/** Of samples with a name as their only label: those of the selected names, and the others combined. */
export function summarized(
  samples: readonly Sample[],
  rank: (value: number) => number | undefined,
  combine: (a: number, b: number) => number = (a, b) => a + b,
): readonly Sample[] {
  const values = new Map(samples.map(([value, name]) => [name, value]));
  const selected = selectedNames(values.keys(), (name) => rank(values.get(name) as number));
  const others = samples.filter(([, name]) => !selected.has(name)).map(([value]) => value);
  const own = Array.from(selected, (name): Sample => [values.get(name) as number, name]);
  return others.length === 0 ? own : [...own, [others.reduce((a, b) => combine(a, b)), merged]];
}
