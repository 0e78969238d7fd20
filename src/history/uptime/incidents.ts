/** The incidents of a monitor: the periods in which it was down or degraded, read from its timeline. */
import { dayMs } from '../../base/values/duration.ts';
import { type HistoryView, readTimelines } from './queries.ts';
import type { Period, Timeline } from './timeline.ts';

export interface Incident {
  readonly start: number;
  /** null: it continues. */
  end: number | null;
  readonly state: 's' | 'd';
  readonly cause: string;
}

/** An incident continues across a gap up to this length, such as a restart. */
const gapMsMax = 300_000;

function incidentsIn(timeline: Timeline, now: number): Incident[] {
  const incidents: Incident[] = [];
  let current: Incident | undefined;
  for (const [index, [start, state, cause = '']] of timeline.entries()) {
    const end = timeline[index + 1]?.[0] ?? now;
    if (state === '-' && end - start <= gapMsMax) continue;
    if (state !== 's' && state !== 'd') current = undefined;
    else if (current?.state === state) current.end = end;
    else {
      current = { start, end, state, cause };
      incidents.push(current);
    }
  }
  if (current !== undefined) current.end = null;
  return incidents;
}

/** The incidents that overlap the period, oldest first. Their start and end may be outside it. */
export function* readIncidents(history: HistoryView, id: string, [from, to]: Period, now: number): Generator<undefined, Incident[]> {
  for (let marginMs = dayMs; ; marginMs *= 8) {
    const read: Period = [Math.max(0, from - marginMs), Math.min(now, to + marginMs)];
    const timeline = (yield* readTimelines(history, [id], read, now)).get(id)!;
    const incidents = incidentsIn(timeline, now).filter(({ start, end }) => start < to && (end ?? now) > from);
    const mayBeginEarlier = read[0] > 0 && (incidents[0]?.start ?? Infinity) <= read[0] + gapMsMax;
    const mayEndLater = read[1] < now && incidents.length > 0 && (incidents.at(-1)!.end ?? now) >= read[1] - gapMsMax;
    if (!mayBeginEarlier && !mayEndLater) return incidents;
  }
}
