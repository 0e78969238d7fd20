/** Reads the timeline and the availability of a period from consecutive blocks. They give the same results as a replay of its events. */

import { formatTime } from '../../base/format-time.ts';
import { type AnswerView, beginService, recordView } from '../../projections/explain/timeline.ts';
import type { RecomputedPeriod } from '../../projections/node/recorded-answers.ts';
import { type AvailabilityRecord, emptyRecord } from '../availability/availability-record.ts';
import { setFrom } from '../availability/losses.ts';
import type { OutageSpan } from '../availability/outage-spans.ts';
import type { Moment } from '../moments/moment.ts';
import { draftTimeline, type PastTimeline, type TimelineOptions } from '../past-timeline.ts';
import { periodsWithin } from '../recomputed.ts';
import type { ServerChange } from '../story/server-changes.ts';
import { type AnswerChange, type Block, indexOfBlockAt, isLater, type LatencyChange, type NodeChange } from './change-block.ts';

/** Two moments, and their times. */
export interface Period {
  readonly from: Moment;
  readonly to: Moment;
  readonly fromAt: number;
  readonly toAt: number;
}

export type TimelineFilter = Pick<TimelineOptions, 'service' | 'answersOnly' | 'withServers' | 'entriesMax'>;

/** `all`: they include the period, the next start of the node if it did not run at the end, and the digests of its answers. */
export function storedTimeline(all: readonly Block[], period: Period, filter: TimelineFilter): PastTimeline {
  const { service, answersOnly, withServers, entriesMax } = filter;
  const blocks = all.slice(indexOfBlockAt(all, period.from));
  const { timeline, others, addServer, trim, finish } = draftTimeline(entriesMax);
  const isIncluded = (name: string | null): boolean => service === undefined || name === service;
  const isTold = (change: ServerChange) =>
    withServers && isIncluded(change.service) && isLater(change, period.from) && !isLater(change, period.to);
  /** The services that have not changed in the period, if they may lack a healthy server. */
  const unchanged = new Map<string, AnswerView | null>();
  let notRunning: PastTimeline['not_running'];
  let lastAt = 0;

  function recordAnswer({ service: name, before, after, at, cause }: AnswerChange): void {
    if (!timeline.services.has(name)) beginService(timeline, name, before, period.fromAt);
    unchanged.delete(name);
    recordView(timeline, name, after, at, () => cause);
  }

  for (const block of blocks) {
    const { unhealthy, changes, latencyChanges, serverChanges } = block.timeline();
    serverChanges?.filter(isTold).forEach(addServer);
    if (block === blocks[0]) for (const { service: name, ...health } of unhealthy) unchanged.set(name, { ...unknownAnswer, ...health });
    const inOrder = latencyChanges ? [...changes, ...latencyChanges].sort((a, b) => a.position - b.position) : changes;
    // A block can end between two changes of one time.
    if ((inOrder[0]?.at ?? lastAt) > lastAt) trim();
    lastAt = inOrder.at(-1)?.at ?? lastAt;
    for (const change of inOrder) {
      if (!isLater(change, period.from)) {
        if ('service' in change) unchanged.set(change.service, change.after);
      } else if (isLater(change, period.to)) notRunning ??= downtimeBefore(change, period.toAt);
      else if ('service' in change) {
        if (isIncluded(change.service)) recordAnswer(change);
      } else if (!answersOnly && (change.entry.kind === 'restart' || isIncluded(change.entry.service))) others.push(change.entry);
    }
    if (block.head.livedAt > period.toAt) break;
  }
  for (const [name, view] of unchanged) if (isIncluded(name)) beginService(timeline, name, view, period.fromAt);
  const recomputed = periodsWithin(recomputedIn(blocks), period.fromAt, period.toAt);
  return finish({ from: period.fromAt, to: period.toAt, notRunning, recomputed });
}

/** A timeline shows an answer only if it changes. */
const unknownAnswer = { text: '', shown: {}, ttlSeconds: 0 };

/** If the change is a start of the node, which did not run at the earlier time `at`. */
function downtimeBefore(change: AnswerChange | NodeChange | LatencyChange, at: number): PastTimeline['not_running'] {
  if (!('entry' in change) || change.entry.kind !== 'restart') return undefined;
  const since = change.entry.not_running_since;
  return Date.parse(since) < at ? { since, until: formatTime(change.at) } : undefined;
}

function recomputedIn(blocks: readonly Block[]): readonly RecomputedPeriod[] {
  const isLast = (block: Block): boolean => block === blocks.at(-1);
  return blocks.flatMap((block) => block.head.comparison.periods.filter(({ until }) => until !== null || isLast(block)));
}

/** `blocks`: from the first of a file on. */
export function storedAvailability(blocks: readonly Block[], from: number, to: number): AvailabilityRecord {
  const record = emptyRecord(from, to);
  function addOutage(span: OutageSpan): void {
    if (span.from > to || (span.to !== null && span.to <= from)) return;
    record.outages.add({ ...span, from: Math.max(span.from, from), to: span.to !== null && span.to <= to ? span.to : null });
  }
  for (const block of blocks) {
    const { grades, outages, losses, gaps, memory } = block.availability();
    for (const [service, at, grade] of grades) {
      const known = record.grades.getOrInsertComputed(service, () => []);
      if (at <= from) known.length = 0;
      if (at <= to && grade !== (known.at(-1)?.grade ?? '-')) known.push({ at: Math.max(at, from), grade });
    }
    if (losses === undefined) for (const known of record.losses.values()) setFrom(known, block.head.from.at, null);
    for (const [service, steps] of losses ?? []) {
      const known = record.losses.getOrInsertComputed(service, () => []);
      for (const [at, loss] of steps) setFrom(known, Math.max(at, from), loss);
    }
    for (const span of outages) addOutage(span);
    if (block === blocks.at(-1)) for (const { span } of memory.open) addOutage(span);
    record.gaps.push(...gaps.filter((gap) => gap.to > from && gap.from < to));
  }
  return record;
}
