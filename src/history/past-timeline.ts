/**
 * What happened between two moments of a log: each changed answer with its cause, each request of a person or a tool, and each restart
 * of the node. The state at the beginning is that of the log, so the first change is compared with the answer that clients received before.
 */
import { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { durationText } from '../base/values/duration.ts';
import { isoTime } from '../base/values/scalars.ts';
import { type Event, serviceOf } from '../events/event.ts';
import { advanceOnce, evolve } from '../projections/evolve.ts';
import { describeEvent } from '../projections/explain/events.ts';
import {
  beginTimeline,
  emptyTimeline,
  recordChange,
  type ServiceSummary,
  summarize,
  type TimelineEntry,
} from '../projections/explain/timeline.ts';
import { shownAnswerSchema } from './answer-shapes.ts';
import { type ChangeGroups, changeGroups, groupOf } from './change-groups.ts';
import { isAfter, type Moment } from './moments/moment.ts';
import { notRunningAt, notRunningField } from './not-running.ts';
import { type StateSource, stateAt } from './past-state.ts';
import { encodePeriods, periodStartOf, type RecomputedOptions, recomputedBetween, recomputedPeriodsSchema } from './recomputed.ts';

const count = z.int().nonnegative();

const check = z
  .strictObject({ ok: z.boolean(), region: z.string() })
  .optional()
  .describe('Set for a health check: what it counted as, and the region of its server.');

/** A changed answer. */
export const answerEntry = z.strictObject({
  kind: z.literal('answer').describe('The answer of a service changed.'),
  at: isoTime,
  service: z.string(),
  before: shownAnswerSchema.nullable().describe('null: the service did not exist.'),
  after: shownAnswerSchema.nullable(),
  ttl: z.strictObject({ before: count, after: count }).optional().describe('In seconds, if it changed.'),
  behind: z
    .string()
    .optional()
    .describe('Wildcard whose reverse proxies clients receive. `before` and `after` are the servers of these proxies; DNS did not change.'),
  unchecked: z.literal(true).optional().describe('The service awaits its first health checks afterwards, which is no outage.'),
  cause: z.strictObject({
    kind: z.string().describe('Type of the event or deadline.'),
    position: z.int().nullable().describe('Position of the event; null: a deadline passed.'),
    text: z.string(),
    check,
  }),
});

const requestEntry = z.strictObject({
  kind: z.literal('request').describe('A person or a tool changed something.'),
  at: isoTime,
  position: z.int(),
  type: z.string(),
  service: z.string().nullable(),
  by: z.string(),
  text: z.string(),
});

const restartEntry = z.strictObject({
  kind: z.literal('restart').describe('The node started again.'),
  at: isoTime,
  position: z.int(),
  not_running_since: isoTime.describe('Time of the last event before the start. After a crash, the node may have run a little longer.'),
  text: z.string(),
});

export const changeGroup = z.strictObject({
  key: z.string().describe('The kind of cause, such as `failed eu` for failed checks in a region.'),
  from: isoTime,
  to: isoTime,
  changes: count,
  outages: count.describe('Changes in which a service lost its last healthy server.'),
  text: z.string().describe('The first cause.'),
  mixed: z.boolean().describe('Whether later causes have other texts.'),
  check,
});

export const timelineSchema = z.strictObject({
  from: isoTime,
  to: isoTime,
  entries: z
    .array(z.discriminatedUnion('kind', [answerEntry, requestEntry, restartEntry]))
    .describe('In chronological order; the newest if there are too many.'),
  omitted: count.describe('Number of earlier entries that are not in the list.'),
  groups: z
    .array(changeGroup)
    .optional()
    .describe('Changed answers that follow each other within 30 s for the same kind of cause, also the omitted ones. Omitted: none.'),
  services: z
    .array(z.strictObject({ service: z.string(), changes: count, outages: count, without_healthy_ms: count }))
    .describe(
      'Services whose answer changed or that had no healthy server, by name. `without_healthy_ms`: total time without one, apart from the wait for the first checks.',
    ),
  not_running: notRunningField.not_running.describe('Set if the node was not running at the end of the period.'),
  recomputed: recomputedPeriodsSchema,
});
export type PastTimeline = z.output<typeof timelineSchema>;
type Entry = PastTimeline['entries'][number];

export interface TimelineOptions extends RecomputedOptions {
  /** Only this service; an alias is not resolved. Default: all. */
  readonly service?: string | undefined;
  /** Without requests and restarts. Default: false. */
  readonly answersOnly?: boolean;
  /** Maximum number of entries; the newest are kept. */
  readonly entriesMax: number;
}

/** Rejects with `log-dropped` if the events at the beginning were deleted. */
export async function timelineBetween(
  source: StateSource,
  from: Moment,
  to: Moment,
  { service, answersOnly = false, entriesMax, ...options }: TimelineOptions,
): Promise<PastTimeline> {
  const state = await stateAt(source, from, options);
  let start = periodStartOf(state);
  const timeline = emptyTimeline();
  const begins = () => beginTimeline(timeline, state, service === undefined ? undefined : [service]);
  begins();
  const isIncluded = (name: string | null) => service === undefined || name === service;
  /** Requests and restarts. */
  const others: Entry[] = [];
  let omitted = 0;
  const groups = changeGroups();

  function passTime(until: number): void {
    for (let fired = advanceOnce(state, until); fired !== undefined; fired = advanceOnce(state, until))
      recordChange(timeline, state, fired.services.filter(isIncluded), { deadline: fired.deadline });
  }

  function apply(events: readonly Event[]): boolean {
    for (const event of events) {
      if (event.position <= state.position) continue;
      if (isAfter(event, to)) return false;
      passTime(event.at);
      const isStart = state.position === 0 && event.type === 'log.checkpoint';
      const { livedAt } = state;
      const changed = evolve(state, event).filter(isIncluded);
      if (isStart) begins();
      // Before the first event there is no version. The first digest has it.
      if (start.position === 0 && state.attested === undefined) start = { ...start, version: state.version };
      if (changed.length > 0) recordChange(timeline, state, changed, { event });
      if (answersOnly) continue;
      const request = requestOf(event);
      if (request !== undefined && isIncluded(request.service)) others.push(request);
      if (event.type === 'node.started' && livedAt > 0) others.push(restartOf(event, livedAt));
    }
    omitted += dropOldest(timeline.entries, entriesMax, groups) + others.splice(0, others.length - entriesMax).length;
    return true;
  }

  let timePassed = options.isRunning === true;
  for await (const events of source.readEvents(state.position === 0 ? {} : { from: state.position + 1 })) {
    if (!apply(events)) {
      timePassed = true;
      break;
    }
    await options.pause?.();
  }
  if (timePassed && 'at' in to && to.at !== Number.MAX_SAFE_INTEGER) passTime(to.at);
  const answers = Array.from(timeline.entries, encodeEntry);
  for (const entry of answers) groups.add(groupOf(entry));
  const entries = [...answers, ...others].sort((a, b) => (a.at < b.at ? -1 : Number(a.at > b.at)));
  const notRunning = await notRunningAt(source, state);
  const recomputed = await recomputedBetween(source, start, state, options);
  const shown = entries.slice(-entriesMax);
  return {
    from: formatTime(start.at),
    to: formatTime(state.at),
    entries: shown,
    omitted: omitted + entries.length - shown.length,
    ...(groups.all.length > 0 && { groups: groups.all.slice(-entriesMax) }),
    services: summarize(timeline, state.at).map(encodeSummary).filter(isNoteworthy),
    ...(notRunning !== undefined && { not_running: notRunning }),
    ...(recomputed.length > 0 && { recomputed: encodePeriods(recomputed) }),
  };
}

/** An entry of the current time may still change, so the newest stay. */
function dropOldest(entries: Set<TimelineEntry>, keep: number, groups: ChangeGroups): number {
  let dropped = 0;
  for (const entry of entries) {
    if (entries.size <= keep) break;
    entries.delete(entry);
    groups.add(groupOf(encodeEntry(entry)));
    dropped += 1;
  }
  return dropped;
}

function requestOf(event: Event): Extract<Entry, { kind: 'request' }> | undefined {
  const { actor, at, position, type } = event;
  if (actor?.kind !== 'human' && actor?.kind !== 'tool') return undefined;
  const service = serviceOf(event) ?? null;
  return { kind: 'request', at: formatTime(at), position, type, service, by: actor.name, text: describeEvent(event) };
}

function restartOf(event: Event, livedAt: number): Entry {
  const { at, position } = event;
  const seconds = Math.ceil((at - livedAt) / 1_000);
  const text = `${describeEvent(event)}; it was not running for ${durationText(seconds * 1_000)}`;
  return { kind: 'restart', at: formatTime(at), position, not_running_since: formatTime(livedAt), text };
}

export function encodeEntry({
  at,
  service,
  from,
  to,
  ttl,
  cause: { sentence, ...cause },
  ...notes
}: TimelineEntry): z.output<typeof answerEntry> {
  return {
    kind: 'answer',
    at: formatTime(at),
    service,
    before: from,
    after: to,
    ...(ttl && { ttl: { before: ttl.from, after: ttl.to } }),
    ...notes,
    cause: { ...cause, text: sentence },
  } as z.output<typeof answerEntry>;
}

function isNoteworthy({ changes, outages, without_healthy_ms: withoutHealthyMs }: PastTimeline['services'][number]): boolean {
  return changes > 0 || outages > 0 || withoutHealthyMs > 0;
}

function encodeSummary({ service, changes, outages, withoutHealthyMs, uncheckedMs }: ServiceSummary): PastTimeline['services'][number] {
  return { service, changes, outages, without_healthy_ms: withoutHealthyMs - uncheckedMs };
}
