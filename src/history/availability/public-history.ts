/**
 * What the public status page shows of a name. Each moment has the best grade that any overwatch has recorded:
 *
 *     this overwatch            its peers                     shown
 *     down, or did not run      one saw the name available    available
 *     down                      down, or none has data        down
 *     down, and is cut off      none has data                 no data
 *
 * A failed server whose clients get another one is no harm. The problems of this overwatch correct that grade (`correctionOf`).
 */

import type { Steps } from '../../base/steps.ts';
import { ownAddressesIn } from '../../projections/intent/peers.ts';
import type { Severity } from '../../projections/problems/severities.ts';
import type { State } from '../../projections/state.ts';
import { stripOf, uptimeOf } from '../uptime/monitor-uptime.ts';
import { edgesOf } from '../uptime/queries.ts';
import { changeFrom, copyPeriod, type Period, type Timeline } from '../uptime/timeline.ts';
import { gradedTimes } from './availability.ts';
import type { AvailabilityRecord, Grade } from './availability-record.ts';
import type { ServedName } from './availability-shapes.ts';

type Grades = [at: number, grade: Grade][];

const statuses = { u: 'up', s: 'degraded', m: 'maintenance', d: 'down', '-': 'unknown' } as const;
const bestFirst = ['u', 's', 'm', 'd'] as const;
/** An incident with more errors is no ordinary failover, so its day is not green. */
const failoverSecondsMax = 60;

/** `select` receives the states that the timelines have at one moment. */
function combined(timelines: readonly Timeline[], select: (grades: readonly Grade[]) => Grade): Grades {
  const changes = timelines.flatMap((timeline, index) => timeline.map(([at, grade]) => ({ at, grade, index })));
  const grades = timelines.map((): Grade => '-');
  const result: Grades = [];
  for (const { at, grade, index } of changes.sort((a, b) => a.at - b.at)) {
    grades[index] = grade;
    changeFrom(result, [at, select(grades)]);
  }
  return result;
}

/** A name behind proxies is also down while these are. */
export function* timelinesIn(
  records: readonly AvailabilityRecord[],
  services: readonly string[],
  { configuration }: State,
  from: number,
): Steps<Grades[]> {
  function timelineOf(service = ''): Timeline {
    const timeline: Timeline = [];
    const times = records.flatMap((record) => [...gradedTimes(record, service, { from, to: Infinity })]);
    for (const each of times.sort((a, b) => a.from - b.from)) copyPeriod(timeline, [[each.from, each.grade]], [each.from, each.to]);
    return timeline;
  }
  const timelines: Grades[] = [];
  for (const service of services) {
    const parts = [service, configuration?.domains.get(service)?.behind].map(timelineOf);
    timelines.push(combined(parts, ([own = '-', ofProxies]) => (own !== '-' && ofProxies === 'd' ? 'd' : own)));
    yield;
  }
  return timelines;
}

interface Seen {
  readonly own: Timeline;
  readonly ofPeers: readonly Timeline[];
  /** Since when this overwatch is cut off; Infinity: it is not. */
  readonly cutOffAt: number;
  /** The results of `correctionOf` since the start of this overwatch. */
  readonly corrections: Timeline;
  readonly incidents: ServedName['incidents'];
}

/**
 * What the problems of this overwatch add to the records. `own`: the present grade in its record; undefined: the name has no server.
 *
 *     harm       own grade                  correction
 *     none       down                       up
 *     any        down                       degraded, which shows only if a peer sees the name available
 *     any        maintenance, or no data    none: these grades explain the problem
 *     critical   any other                  down
 *     any other  any other                  degraded
 */
export function correctionOf(harm: Severity | undefined, own: Grade | undefined): Grade {
  if (own === 'd') return harm === undefined ? 'u' : 's';
  if (harm === undefined || own === 'm' || own === '-') return '-';
  return harm === 'critical' ? 'd' : 's';
}

function corrected([recorded = '-', correction = '-']: readonly Grade[]): Grade {
  if (correction === '-') return recorded === 's' ? 'u' : recorded;
  return recorded === 'd' && correction === 's' ? 'd' : correction;
}

/** Implements the table above. */
export function publicHistory({ own, ofPeers, cutOffAt, corrections, incidents }: Seen, period: Period, steps: number, now: number) {
  const trusted = combined([own, [[cutOffAt, 'd']]], ([grade = '-', doubted]) => (grade === doubted ? '-' : grade));
  const best = combined([trusted, ...ofPeers], (grades) => bestFirst.find((grade) => grades.includes(grade)) ?? '-');
  const timeline = combined([best, corrections], corrected);
  const status = statuses[timeline.findLast(([at]) => at <= now)?.[1] ?? '-'];
  changeFrom(timeline, [now + 1, '-']);
  const long = incidents.filter(({ error_seconds: seconds }) => seconds >= failoverSecondsMax);
  const harmed: Timeline = [];
  for (const { from, to } of long) copyPeriod(harmed, [[0, 's']], [Date.parse(from), to === null ? now + 1 : Date.parse(to)]);
  const drawn = combined([timeline, harmed], ([grade = '-', harm]) => (harm === 's' && grade !== 'd' ? harm : grade));
  return { status, uptime: uptimeOf(timeline, period), strip: stripOf(drawn, edgesOf(period, steps)) };
}

/** By the newest checks. Those of its own host pass without an uplink. */
export function reachesOtherHost({ health, configuration }: State): boolean {
  const own = configuration === undefined ? [] : ownAddressesIn(configuration.configuration.overwatch);
  const isOwn = (address: string) => own.includes(address) || /^127\.|^::1$/.test(address);
  return [...health.values()].some((servers) => [...servers.values()].some(({ last }) => last.ok && !isOwn(last.address)));
}
