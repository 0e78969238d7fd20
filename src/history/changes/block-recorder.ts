/** Applies events to a state, and records what they change as one block. It is a replay, so a running node and a rebuild share it. */

import assert from 'node:assert/strict';
import { runSteps } from '../../base/steps.ts';
import type { Event, LogPlace } from '../../events/event.ts';
import { digestOfTexts } from '../../projections/answers/answer-text.ts';
import { servicesOf } from '../../projections/configuration/configuration.ts';
import { advanceOnce, evolve } from '../../projections/evolve.ts';
import { type AnswerView, answerViewOf, causeOf } from '../../projections/explain/timeline.ts';
import { foldVersion } from '../../projections/fold-version.ts';
import { beginComparison, compareRecorded, type DigestComparison } from '../../projections/node/recorded-answers.ts';
import { hasRun, type MutableState, type State } from '../../projections/state.ts';
import {
  type AvailabilityReplay,
  createAvailabilityRecorder,
  type Fold,
  plainFold,
  type Recorder,
  replayAvailability,
} from '../availability/availability-record.ts';
import { latencyEntryOf, requestOf, restartOf } from '../past-timeline.ts';
import { type FailedServers, followServers, type ServerChange } from '../story/server-changes.ts';
import type { AnswerChange, AvailabilitySection, Block, BlockHead, LatencyChange, NodeChange, TimelineSection } from './change-block.ts';
import { type ExplanationWriter, writeExplanations } from './stored-explanations.ts';

/** Of all services. */
export interface AnswerViews {
  readonly answers: ReadonlyMap<string, AnswerView | null>;
  readonly failed: FailedServers;
}

export interface BlockRecorder {
  /** The current views, if the block has a timeline. */
  readonly views: AnswerViews | undefined;
  /** The number of changes so far. */
  readonly size: number;
  apply(event: Event): void;
  passTime(until: number): void;
  finish(head: Pick<BlockHead, 'node' | 'version' | 'foldVersion' | 'hash' | 'endsFile'>): Block;
}

export interface BlockStart {
  /** Nothing has changed between it and the state. */
  readonly from: LogPlace;
  /** The block that ends there; undefined: none. */
  readonly previous: Block | undefined;
  /** The first block of a file has the grades and explanations of all services. */
  readonly isFirstOfFile: boolean;
  /** Those at the end of the previous block. Default: they are computed. */
  readonly views?: AnswerViews | undefined;
}

/** The one section of a draft: a block that a question derives for itself, and that is not stored. */
export type DraftSection = 'timeline' | 'availability';

export function recordBlock(state: MutableState, start: BlockStart, only?: DraftSection): BlockRecorder {
  const { from, previous, isFirstOfFile, views } = start;
  assert(previous === undefined || previous.head.to.position === from.position, 'I11: a block begins where the previous one ends');
  const comparison = previous === undefined ? beginComparison(state) : continued(previous.head.comparison);
  const timeline = only === 'availability' ? undefined : followAnswers(state, from, views);
  const explanations = only === undefined ? writeExplanations(state, from.at, isFirstOfFile) : undefined;
  const fold = timeline === undefined ? plainFold(state) : recordingFold(state, timeline, explanations, comparison);
  const availability = only === 'timeline' ? undefined : followGrades(state, start, fold);
  return {
    views: timeline?.views,
    get size() {
      return timeline === undefined ? 0 : Math.max(timeline.changes.length, timeline.serverChanges.length) + timeline.latencyChanges.length;
    },
    apply: availability?.apply ?? fold.evolve,
    passTime(until) {
      if (availability !== undefined) availability.passTime(until);
      else while (fold.advanceOnce(until) !== undefined);
    },
    finish(head) {
      const graded = availability?.finish();
      const { position, at, livedAt } = state;
      assert(position >= from.position, 'I11: a block does not end before it begins');
      assertInOrder([...(timeline?.changes ?? []), state]);
      return blockOf(
        { ...head, from, to: { position, at }, livedAt, comparison },
        timeline && sectionOf(timeline),
        graded,
        explanations?.finish(),
      );
    },
  };
}

/** This is a function of its own, so that a draft does not keep its state in memory. */
function blockOf(head: BlockHead, timeline?: TimelineSection, availability?: AvailabilitySection, explanations?: Buffer): Block {
  const missing = () => assert.fail('a draft has only one section');
  return {
    head,
    timeline: () => timeline ?? missing(),
    availability: () => availability ?? missing(),
    explanations: () => explanations ?? missing(),
  };
}

function sectionOf({ unhealthy, changes, latencyChanges, serverChanges }: FollowedAnswers): TimelineSection {
  return { unhealthy, changes, ...(latencyChanges.length > 0 && { latencyChanges }), ...(serverChanges.length > 0 && { serverChanges }) };
}

function followGrades(
  state: State,
  { from, previous, isFirstOfFile }: BlockStart,
  fold: Fold,
): AvailabilityReplay & { finish(): AvailabilitySection } {
  const recorder = createAvailabilityRecorder(state, from.at, previous?.availability().memory);
  // Other projections may have ended with other grades and losses, which would otherwise last until the next file.
  const hasAll = isFirstOfFile || previous?.head.foldVersion !== foldVersion;
  const knownGrades = new Set(hasAll ? [] : [...recorder.record.grades.values()].flat());
  const replay = replayAvailability(recorder, state, fold);
  return {
    ...replay,
    finish() {
      replay.settle(state.at);
      return availabilityOf(recorder, knownGrades, hasAll);
    },
  };
}

/** Readers search the changes by time and by position. */
function assertInOrder(places: readonly LogPlace[]): void {
  for (const [index, { position, at }] of places.entries()) {
    const before = places[index - 1];
    assert(before === undefined || (before.position <= position && before.at <= at), 'I11: changes are in the order of the log');
  }
}

function continued({ periods, ...comparison }: DigestComparison): DigestComparison {
  return { ...comparison, periods: periods.filter(({ until }) => until === null).map((period) => ({ ...period })) };
}

function recordingFold(
  state: MutableState,
  timeline: FollowedAnswers,
  explanations: ExplanationWriter | undefined,
  comparison: DigestComparison,
): Fold {
  const knownDigest = (): string => runSteps(digestOfTexts(state, (service) => timeline.views.answers.get(service)?.text));
  function fire(until: number): ReturnType<Fold['advanceOnce']> {
    explanations?.beforeTimePasses(until);
    const fired = advanceOnce(state, until);
    if (fired === undefined) return undefined;
    timeline.record(fired.services, { deadline: fired.deadline });
    explanations?.touch(fired.services);
    return fired;
  }
  return {
    advanceOnce: fire,
    evolve(event) {
      const expired: (readonly string[])[] = [];
      for (let fired = fire(event.at); fired !== undefined; fired = fire(event.at)) expired.push(fired.services);
      const { livedAt, latencyGroups, version } = state;
      const isRestart = event.type === 'node.started' && hasRun(state);
      const changed = evolve(state, event);
      if (changed.length > 0) timeline.record(changed, { event });
      // A new version may answer differently without any event that concerns the service.
      explanations?.touch(state.version === version ? changed : [...servicesOf(state.configuration)]);
      const { position, at } = event;
      const request = requestOf(event);
      if (request !== undefined) timeline.changes.push({ position, at, entry: request });
      if (isRestart) timeline.changes.push({ position, at, entry: restartOf(event, livedAt) });
      const moved = latencyEntryOf(event, latencyGroups, state.latencyGroups);
      if (moved !== undefined) timeline.latencyChanges.push({ position, at, entry: moved });
      compareRecorded(comparison, event, state, knownDigest);
      return expired.length === 0 ? changed : [...expired.flat(), ...changed];
    },
  };
}

interface FollowedAnswers extends TimelineSection {
  readonly views: AnswerViews;
  readonly changes: (AnswerChange | NodeChange)[];
  readonly latencyChanges: LatencyChange[];
  readonly serverChanges: ServerChange[];
  record(services: readonly string[], cause: Parameters<typeof causeOf>[2]): void;
}

function followAnswers(state: State, from: LogPlace, known: AnswerViews | undefined): FollowedAnswers {
  const views = new Map(
    known?.answers ?? Array.from(servicesOf(state.configuration), (service) => [service, answerViewOf(state, service)]),
  );
  /** Of the last change of each service. The previous block may have one at the beginning of this one. */
  const times = new Map<string, number>();
  const unhealthy: TimelineSection['unhealthy'][number][] = [];
  // Known views are in the order of their first change, which a rebuild does not have.
  for (const service of servicesOf(state.configuration)) {
    const view = views.get(service) ?? null;
    if (view === null || view.health === 'healthy') continue;
    const { health, hasServers, awaits } = view;
    unhealthy.push({ service, health, hasServers, ...(awaits !== undefined && { awaits }) });
  }
  const changes: FollowedAnswers['changes'] = [];
  const serverChanges: ServerChange[] = [];
  const servers = followServers(state, (change) => serverChanges.push(change), known?.failed);
  return {
    views: { answers: views, failed: servers.failed },
    serverChanges,
    unhealthy,
    changes,
    latencyChanges: [],
    record(services, cause) {
      servers.record(services, cause);
      const { position, at } = state;
      for (const service of services) {
        const before = views.get(service) ?? null;
        const after = answerViewOf(state, service);
        // Entries of one time are in the order in which their services were last affected, also without a change.
        if ((times.get(service) ?? from.at) !== at && isSameView(before, after)) continue;
        views.set(service, after);
        times.set(service, at);
        changes.push({ position, at, service, before, after, cause: causeOf(state, service, cause) });
      }
    },
  };
}

function isSameView(before: AnswerView | null, after: AnswerView | null): boolean {
  return before?.text === after?.text && JSON.stringify(before) === JSON.stringify(after);
}

function availabilityOf(
  { record, memory, changedLosses }: Recorder,
  known: ReadonlySet<object>,
  hasAllLosses: boolean,
): AvailabilitySection {
  const grades = [...record.grades].flatMap(([service, ofService]) =>
    ofService.filter((grade) => !known.has(grade)).map(({ at, grade }) => [service, at, grade] as const),
  );
  const losses = [...record.losses].filter(([service]) => hasAllLosses || changedLosses.has(service));
  return { grades, outages: [...record.outages].filter(({ to }) => to !== null), losses, gaps: record.gaps, memory: memory() };
}
