/** The exact states of a monitor over time, as a list of changes. Before the first change there is no data. */

/** Up, slow (degraded), down, maintenance or paused, no data. */
export type UptimeState = 'u' | 's' | 'd' | 'm' | '-';

/** `cause`: of the first result in a state that is down or degraded. */
export type Change = readonly [at: number, state: UptimeState, cause?: string];

/** In order of time. Neighbours have different states. */
export type Timeline = Change[];

/** Contains `from`, but not `to`. */
export type Period = readonly [from: number, to: number];

/** Replaces everything from the time of the change on. */
export function changeFrom(timeline: Timeline, change: Change): void {
  while ((timeline.at(-1)?.[0] ?? -Infinity) >= change[0]) timeline.pop();
  if ((timeline.at(-1)?.[1] ?? '-') !== change[1]) timeline.push(change);
}

const movedTo = (at: number, [, state, cause]: Change): Change => (cause === undefined ? [at, state] : [at, state, cause]);

/** Replaces everything in `target` from the beginning of the period on by that period of `source`. No data follows it. */
export function copyPeriod(target: Timeline, source: Timeline, [from, to]: Period): void {
  if (from >= to) return;
  changeFrom(target, [from, '-']);
  for (const change of source) {
    const [at] = change;
    if (at >= to) break;
    changeFrom(target, at >= from ? change : movedTo(from, change));
  }
  if (to < Infinity) changeFrom(target, [to, '-']);
}

/** A period of the timeline, in which maintenance replaces any other state. The periods of maintenance may overlap. */
export function withMaintenance(results: Timeline, maintenance: readonly Period[], [from, to]: Period): Timeline {
  const timeline: Timeline = [];
  let done = from;
  for (const [begins, ends] of [...maintenance].sort((a, b) => a[0] - b[0])) {
    const [first, last] = [Math.max(begins, done), Math.min(ends, to)];
    if (first >= last) continue;
    copyPeriod(timeline, results, [done, first]);
    changeFrom(timeline, [first, 'm']);
    changeFrom(timeline, [last, '-']);
    done = last;
  }
  copyPeriod(timeline, results, [done, to]);
  return timeline;
}
