/**
 * Records when each service was available, and the outages, from the changes of a state. A running node records while it runs
 * (`live-availability.ts`). For earlier times and recordings, `recordBetween` does the same with the events of the log.
 *
 * The grade of a name follows from what its visitors get (`service.ts`). The first row that applies decides:
 *
 *     the name                                                           grade
 *     awaits its first server, its first checks or a first heartbeat     no data
 *     is down                                                            down
 *     has a server that fails unplanned, or in a freeze                  degraded
 *     has only servers that were taken out                               maintenance
 *     otherwise                                                          up
 *
 * A name that its wildcard answers has the grade of the wildcard.
 */

import { runSteps, type Steps } from '../../base/steps.ts';
import type { Event } from '../../events/event.ts';
import { countsStopAsOutage } from '../../migrations/unknown-stops.ts';
import { awaitsFirstHeartbeat } from '../../projections/agents/container-servers.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { clientViewsOf } from '../../projections/clients/client-views.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import { advanceOnce, evolve, provesRunning } from '../../projections/evolve.ts';
import { servedAnswersOf } from '../../projections/provider/observed-records.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { type EffectiveStatus, isManual } from '../../projections/servers/status.ts';
import { type Causes, causesOf } from '../../projections/situation/causes.ts';
import { type FailedServer, serviceFailuresOf } from '../../projections/situation/failed-servers.ts';
import { serviceOf } from '../../projections/situation/service.ts';
import { hasRun, type MutableState, type State } from '../../projections/state.ts';
import { hasOnePrimary } from '../../projections/traffic-moves/traffic-moves.ts';
import { notRunningAt } from '../not-running.ts';
import { type PastStateOptions, type StateSource, stateAt } from '../past-state.ts';
import { createLossRecorder, type Exposures, type LossRecorder } from './loss-recorder.ts';
import type { Losses } from './losses.ts';
import { followOutages, type OpenOutage, type OutageSpan } from './outage-spans.ts';
import { countNameservers, type Gap } from './stopped-nameservers.ts';

/** A letter of `uptime-strip.ts`. */
export type Grade = 'u' | 's' | 'd' | 'm' | '-';

export interface AvailabilityRecord {
  readonly from: number;
  /** Infinity: it is still continued. */
  to: number;
  /** service -> its grades from each time on, in chronological order. Before the first one, there is no data. */
  readonly grades: Map<string, { readonly at: number; readonly grade: Grade }[]>;
  readonly outages: Set<OutageSpan>;
  /** By service. The last steps may be in the future. */
  readonly losses: Map<string, Losses>;
  /** When the node did not run. */
  readonly gaps: Gap[];
  /** Earlier records of the requested time, if the stored changes lack the time between them. The first one may be empty. */
  readonly detached?: readonly AvailabilityRecord[];
}

/** Changes within this time are graded together. */
const settleMs = 250;
/** Causes are found among all services, so that they are looked for less often: after 1 ms for each service, up to this time. */
const causesMsMax = 30_000;

/** The data of a recorder that the state lacks. */
export interface RecorderMemory {
  readonly open: readonly OpenOutage[];
  /** The services with the grade `d`. */
  readonly down: readonly string[];
  /** Omitted in a stored block that is older than this field. */
  readonly exposures?: Exposures;
  /** Set if the node has stopped in order. It belongs to the gap that follows. */
  readonly nameservers?: number | undefined;
}

export interface Recorder extends Pick<LossRecorder, 'noteStoppedLogs'> {
  readonly record: AvailabilityRecord;
  /** Number of its grades and outages, and of the changes of its losses. */
  readonly size: number;
  /** The services whose losses may have changed since its beginning. */
  readonly changedLosses: ReadonlySet<string>;
  /** When `grade` and `follow` should be called; Infinity: nothing has changed. */
  readonly gradesDueAt: number;
  readonly causesDueAt: number;
  /** Notes that these services may just have changed, by this event or by a timer. */
  touch(services: Iterable<string>, event?: Event): void;
  grade(): Steps<void>;
  /** Returns the function that receives the causes of this moment. */
  follow(): (causes: Causes) => void;
  /** The node did not run between these times. Unless `mayBeOutage`, that time is unknown even after an orderly stop. */
  interrupt(from: number, to: number, mayBeOutage?: boolean): void;
  /** Call it when nothing is due. */
  memory(): RecorderMemory;
}

export function emptyRecord(from: number, to: number): AvailabilityRecord {
  return { from, to, grades: new Map(), outages: new Set(), losses: new Map(), gaps: [] };
}

/** Begins at `from`, with the services of the state as it is. `memory`: of the recorder that it continues. */
export function createAvailabilityRecorder(state: State, from: number, memory?: RecorderMemory, hasRun = false): Recorder {
  const record: AvailabilityRecord = emptyRecord(from, Number.POSITIVE_INFINITY);
  const losses = createLossRecorder(state, record.losses, from, memory?.exposures, hasRun);
  const outages = followOutages(state, record.outages, memory?.open);
  const lastGradeOf = (service: string) => record.grades.get(service)?.at(-1)?.grade ?? '-';
  const hasData = (service: string) => lastGradeOf(service) !== '-';
  let touched = new Set(servicesOf(state.configuration));
  let [touchedSince, size] = [from, 0];
  /** Times of the changes that outages do not reflect yet. */
  let unfollowed: { readonly since: number; at: number } | undefined;
  let nameservers = memory?.nameservers;
  const down = new Set(memory?.down);
  function gradeNow(service: string, before: Grade): Grade {
    const grade = gradeFromService(state, service, before);
    if (grade === 'd') down.add(service);
    else down.delete(service);
    return grade;
  }
  if (memory !== undefined) {
    for (const service of touched) record.grades.set(service, [{ at: from, grade: gradeNow(service, down.has(service) ? 'd' : '-') }]);
    touched.clear();
    runSteps(losses.record(hasData));
  }

  return {
    record,
    get size() {
      return size + record.outages.size;
    },
    changedLosses: losses.changed,
    get gradesDueAt() {
      return touched.size === 0 && !losses.isDue ? Number.POSITIVE_INFINITY : touchedSince + settleMs;
    },
    get causesDueAt() {
      const waitMs = Math.min(state.configuration?.domains.size ?? 0, causesMsMax);
      return (unfollowed?.since ?? Number.POSITIVE_INFINITY) + waitMs;
    },
    noteStoppedLogs: losses.noteStoppedLogs,
    touch(services, event) {
      if (touched.size === 0 && !losses.isDue) touchedSince = Math.max(state.at, from);
      if (event?.type === 'node.stopped') nameservers = countNameservers(state);
      losses.touch(services, event);
      for (const service of services) touched.add(service);
    },
    *grade() {
      const [services, since] = [touched, touchedSince];
      touched = new Set();
      for (const service of services) {
        const [before, at] = [lastGradeOf(service), Math.max(since, state.changedAt.get(service) ?? state.at)];
        const grade = gradeNow(service, before);
        if (grade !== before) {
          const known = record.grades.get(service);
          if (known === undefined) record.grades.set(service, [{ at, grade }]);
          else known.push({ at, grade });
          size += 1;
        }
        if (grade === 's' || grade === 'd' || outages.open.size > 0) {
          unfollowed ??= { since, at };
          unfollowed.at = Math.max(unfollowed.at, at);
        }
        yield;
      }
      if (losses.isDue) size += 1;
      yield* losses.record(hasData);
    },
    follow() {
      const changes = unfollowed;
      unfollowed = undefined;
      return (causes) => changes && outages.follow(causes, down, changes.since, changes.at);
    },
    interrupt(stoppedAt, startedAt, mayBeOutage = true) {
      record.gaps.push({ from: stoppedAt, to: startedAt, ...(mayBeOutage && nameservers !== undefined && { nameservers }) });
      nameservers = undefined;
      outages.end(stoppedAt);
      losses.interrupt(stoppedAt, startedAt);
      touchedSince = startedAt;
      unfollowed = { since: startedAt, at: startedAt };
    },
    memory: () => ({
      open: [...outages.open.values()],
      down: [...down].sort(),
      exposures: losses.memory(),
      ...(nameservers !== undefined && { nameservers }),
    }),
  };
}

/** Implements the table above. */
function gradeFromService(state: State, name: string, before: Grade): Grade {
  const active = state.configuration;
  const domain = active?.domains.get(name);
  if (active === undefined || domain === undefined) return '-';
  const servers = [...serversOf(state.registry, name)].filter(({ region }) => domain.regions.includes(region));
  const statuses = servers.map((server) => effectiveStatusOf(state, server));
  const mayYield = state.discovered.get(name)?.yields;
  const isPlain = !mayYield && !hasOnePrimary(domain) && servedAnswersOf(state, name) === undefined;
  // These two spare most names their answer, which takes longer than all the rest.
  if (isPlain && statuses.every(({ status }) => status === 'unknown') && (servers.length > 0 || before === '-')) return '-';
  const inUse = statuses.filter((each, index) => servers[index]?.weight !== 0 && (!isManual(each) || each.status === 'healthy'));
  const isWell = ({ status, failing }: EffectiveStatus) => status === 'healthy' && !failing;
  // A drain can leave only clients with `allowed_regions` without the servers that are in use.
  const isOpenToAll = clientViewsOf(active, domain).every(({ allowed }) => allowed === undefined);
  const isResting = (each: EffectiveStatus) => isOpenToAll && isManual(each) && each.status === 'draining' && each.failure === undefined;
  if (isPlain && inUse.length > 0 && statuses.every((each) => isWell(each) || isResting(each))) return 'u';

  const wildcard = mayYield ? answerOf(state, name)?.fromWildcard : undefined;
  if (wildcard !== undefined) return gradeFromService(state, wildcard, before);
  const { isDown, effect, reason } = serviceOf(state, name) ?? {};
  const isAwaited = servers.length === 0 ? before === '-' : servers.some((server) => awaitsFirstHeartbeat(state, server));
  if (reason === 'unchecked' || (isDown && isAwaited)) return '-';
  // A record that a person has set may serve the visitors.
  if (isDown && effect === 'harmed') return 'd';
  const hasFailed = ({ server, isPlanned }: FailedServer) => !isPlanned && !awaitsFirstHeartbeat(state, server);
  if (reason === 'frozen' || serviceFailuresOf(state, name)?.failed.some(hasFailed)) return 's';
  return inUse.length === 0 ? 'm' : 'u';
}

/** Changes a state. Both return the services whose answers may have changed. */
export interface Fold {
  /** Fires the next deadline up to this time; undefined: none is left. */
  advanceOnce(until: number): { readonly services: readonly string[] } | undefined;
  evolve(event: Event): readonly string[];
}

export function plainFold(state: MutableState): Fold {
  return { advanceOnce: (until) => advanceOnce(state, until), evolve: (event) => evolve(state, event) };
}

/** Passes recorded events through a fold to a recorder. */
export interface AvailabilityReplay {
  apply(event: Event): void;
  passTime(until: number): void;
  /** Records all changes so far, without waiting for further ones. */
  settle(now: number): void;
}

export function replayAvailability(recorder: Recorder, state: State, fold: Fold): AvailabilityReplay {
  function settle(now: number, isForced = false): void {
    if (isForced || now > recorder.gradesDueAt) runSteps(recorder.grade());
    if (recorder.causesDueAt >= (isForced ? Number.POSITIVE_INFINITY : now)) return;
    runSteps(recorder.grade());
    recorder.follow()(runSteps(causesOf(state, {})));
  }
  function passTime(until: number): void {
    settle(until);
    for (let fired = fold.advanceOnce(until); fired !== undefined; fired = fold.advanceOnce(until)) recorder.touch(fired.services);
    settle(until);
  }
  return {
    apply(event) {
      const isRestart = event.type === 'node.started' && hasRun(state);
      if (isRestart) {
        settle(state.livedAt, true);
        recorder.interrupt(state.livedAt, event.at, countsStopAsOutage(event.data.version));
      } else if (event.at > state.at && provesRunning(event)) passTime(event.at);
      recorder.touch(fold.evolve(event), event);
    },
    passTime,
    settle: (now) => settle(now, true),
  };
}

/** Rejects with `log-dropped` if the events at the beginning were deleted. */
export async function recordBetween(source: StateSource, from: number, to: number, options: PastStateOptions): Promise<AvailabilityRecord> {
  const state = await stateAt(source, { at: from }, options);
  const recorder = createAvailabilityRecorder(state, from, undefined, true);
  const { apply, passTime, settle } = replayAvailability(recorder, state, plainFold(state));
  reading: for await (const events of source.readEvents(state.position === 0 ? {} : { from: state.position + 1 })) {
    for (const event of events) {
      if (event.position <= state.position) continue;
      if (event.at > to) break reading;
      apply(event);
    }
    await options.pause?.();
  }
  const isRunning = (await notRunningAt(source, { ...state, at: to })) === undefined;
  if (isRunning) passTime(to);
  settle(to);
  if (!isRunning) recorder.interrupt(state.livedAt, to);
  recorder.record.to = to;
  return recorder.record;
}
