/**
 * What the public status page shows of a name. Its status is what its visitors get (`service.ts`). Each past moment has the best grade that any overwatch has recorded:
 *
 *     this overwatch            its peers                     shown
 *     down, or did not run      one saw the name available    available
 *     down                      down, or none has data        down
 *     down, and is cut off      none has data                 no data
 *
 * A failed server whose clients get another one is no harm. The records know only servers, so the page adds the harm that it has shown.
 */

import type { Steps } from '../../base/steps.ts';
import { ownAddressesIn } from '../../projections/intent/peers.ts';
import type { Service } from '../../projections/situation/service.ts';
import type { State } from '../../projections/state.ts';
import { stripOf, uptimeOf } from '../uptime/monitor-uptime.ts';
import { edgesOf } from '../uptime/queries.ts';
import { changeFrom, copyPeriod, type Period, type Timeline } from '../uptime/timeline.ts';
import { gradedTimes } from './availability.ts';
import type { AvailabilityRecord, Grade } from './availability-record.ts';
import type { ServedName } from './availability-shapes.ts';
import type { TimeRange } from './losses.ts';

type Grades = [at: number, grade: Grade][];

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
  /** The harm that the page has shown since the start of this overwatch. */
  readonly shown: Timeline;
  readonly incidents: ServedName['incidents'];
  /** The times in which all nameservers were stopped. */
  readonly stops: readonly TimeRange[];
}

/** `services` has that of a name, and that of its proxies. */
export function publicStatusOf(services: readonly (Service | undefined)[]): 'down' | 'degraded' | 'unknown' | 'up' {
  if (services.some((each) => each?.isDown && each.effect === 'harmed')) return 'down';
  // A server that may have failed serves all of its visitors or none, as in a freeze.
  if (services.some((each) => each?.effect === 'harmed' && (each.isCertain || each.reason !== 'failed'))) return 'degraded';
  return services.every((each) => each?.effect === 'usual' || each?.effect === 'moved') ? 'up' : 'unknown';
}

/** Implements the table above. */
export function publicHistory({ own, ofPeers, cutOffAt, shown, incidents, stops }: Seen, period: Period, steps: number, now: number) {
  const trusted = combined([own, [[cutOffAt, 'd']]], ([grade = '-', doubted]) => (grade === doubted ? '-' : grade));
  const best = combined([trusted, ...ofPeers], (grades) => bestFirst.find((grade) => grades.includes(grade)) ?? '-');
  const withHarm = ([grade = '-', harm = '-']: readonly Grade[]): Grade => (grade === 'd' || harm === '-' ? grade : harm);
  const timeline = combined([combined([best], ([grade = '-']) => (grade === 's' ? 'u' : grade)), shown], withHarm);
  changeFrom(timeline, [now + 1, '-']);
  const harmed: Timeline = [];
  for (const incident of incidents) {
    const [from, to] = [Date.parse(incident.from), incident.to === null ? now + 1 : Date.parse(incident.to)];
    const isStop = stops.some((stop) => stop.from < to && from < stop.to);
    if (isStop || incident.error_seconds >= failoverSecondsMax) copyPeriod(harmed, [[0, isStop ? 'd' : 's']], [from, to]);
  }
  return { uptime: uptimeOf(timeline, period), strip: stripOf(combined([timeline, harmed], withHarm), edgesOf(period, steps)) };
}

/** By the newest checks. Those of its own host pass without an uplink. */
export function reachesOtherHost({ health, configuration }: State): boolean {
  const own = configuration === undefined ? [] : ownAddressesIn(configuration.configuration.overwatch);
  const isOwn = (address: string) => own.includes(address) || /^127\.|^::1$/.test(address);
  return [...health.values()].some((servers) => [...servers.values()].some(({ last }) => last.ok && !isOwn(last.address)));
}
