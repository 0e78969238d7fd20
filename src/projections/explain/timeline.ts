/**
 * The timeline of answers: when the answer of each service changed, from what to what, by which event or deadline, and
 * how long the service had no healthy server. The caller reports every change before it applies the next one.
 */

import type { Event } from '../../events/event.ts';
import { awaitsFirstHeartbeat } from '../agents/container-servers.ts';
import type { Family } from '../answers/address-family.ts';
import { answerText } from '../answers/answer-text.ts';
import { answerOf, hasHealthyServer, type ServiceAnswer } from '../answers/answers.ts';
import { regionAnswersOf, shownFamilies } from '../answers/client-answers.ts';
import { waitingStandbyOf } from '../answers/primary-wait.ts';
import { servicesOf } from '../configuration/configuration.ts';
import type { Deadline } from '../deadlines.ts';
import type { Tier } from '../decision/ranks.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { isPassing, votesText } from '../health/votes.ts';
import { type AnswerSet, contentsOf } from '../routing/answer-variants.ts';
import { endpointText } from '../servers/endpoint.ts';
import { serverOf } from '../servers/registry.ts';
import { statusOf } from '../servers/status.ts';
import type { State } from '../state.ts';
import { describeDeadline, describeEvent } from './events.ts';
import { comparisonText } from './outliers.ts';

/** An address that clients may receive, with the share (0 to 1) of the answers that contain it. */
export interface ShownAddress {
  readonly address: string;
  readonly share: number;
}

export interface ShownFamily {
  readonly tier: Tier | null;
  /** Without a tier: clients receive NODATA instead of SERVFAIL. */
  readonly nodata?: true;
  /** The share of the responses that are NODATA, if others have addresses. */
  readonly nodata_share?: number;
  readonly addresses: readonly ShownAddress[];
  /** What clients of these regions receive instead of `addresses`. */
  readonly regions?: readonly ShownRegion[];
}

interface ShownRegion extends Pick<ShownFamily, 'nodata' | 'nodata_share' | 'addresses'> {
  readonly region: string;
  /** The tier, if its clients may receive servers of some regions only. */
  readonly tier?: Tier | null;
}

/** By family; families without servers are omitted. */
export type ShownAnswer = Readonly<Partial<Record<Family, ShownFamily>>>;

/** One change of one answer. Several changes at the same time are one entry with the first cause. */
export interface TimelineEntry {
  readonly at: number;
  readonly service: string;
  /** null: the service was not served. */
  readonly from: ShownAnswer | null;
  readonly to: ShownAnswer | null;
  /** In seconds, if it changed. */
  readonly ttl?: { readonly from: number; readonly to: number };
  /** The wildcard whose reverse proxies clients receive: the addresses are those that these proxies use, and DNS did not change. */
  readonly behind?: string;
  /** The service has no healthy server afterwards, because it awaits its first checks. */
  readonly unchecked?: true;
  readonly cause: {
    /** The event's type, or the deadline's kind. */
    readonly kind: string;
    /** The event's position; null for a deadline. */
    readonly position: number | null;
    readonly sentence: string;
    /** Set for a health check: what it counted as, and the region of its server. */
    readonly check?: { readonly ok: boolean; readonly region: string };
  };
}

/** All that a timeline needs to know about a service at one moment. */
export interface AnswerView {
  /** Equal texts mean equal answers. */
  readonly text: string;
  readonly shown: ShownAnswer;
  readonly ttlSeconds: number;
  readonly behind?: string;
  /** `unchecked`: none of its servers is healthy, and it has none yet or one that has no result. A standby that waits is no healthy server. */
  readonly health: 'healthy' | 'unchecked' | 'failed';
  readonly hasServers: boolean;
  /** Why it is `unchecked`, if that is no loss. `new`: it has never had a server. `start`: this node awaits the agents of its containers. */
  readonly awaits?: 'new' | 'start';
}

interface ServiceTimeline {
  /** The current answer, as text and for display. */
  text: string;
  shown: ShownAnswer | null;
  ttlSeconds: number | undefined;
  /** The answer before the current time. */
  before: { readonly at: number } & Pick<ServiceTimeline, 'text' | 'shown' | 'ttlSeconds'>;
  /** The newest entry, if it is from the current time. */
  entry: TimelineEntry | undefined;
  changes: number;
  /** Since when the service has had no healthy server; null: it has one, or is not served. */
  withoutHealthySince: number | null;
  withoutHealthyMs: number;
  /** The part of that time before the first healthy server; null: there never was one. */
  beforeFirstHealthyMs: number | null;
  /** Since when it has awaited its first checks; null: it does not. */
  uncheckedSince: number | null;
  uncheckedMs: number;
  /** Whether it has had no server since before the timeline. No check is then awaited. */
  isEmpty: boolean;
  /** How often the service lost its last healthy server. */
  outages: number;
  /** Whether the current time without a healthy server is an outage: the service had one before. */
  isOutage: boolean;
  /** Whether it becomes one if the wait after a start ends without a healthy server. */
  isOutageDue: boolean;
  hadHealthy: boolean;
  /** The wildcard that DNS answers with instead. */
  behind: string | undefined;
}

export interface Timeline {
  readonly services: Map<string, ServiceTimeline>;
  /** In chronological order. */
  readonly entries: Set<TimelineEntry>;
}

/** The summary of one service at a given time. */
export interface ServiceSummary {
  readonly service: string;
  readonly changes: number;
  readonly outages: number;
  /** The total time without a healthy server, and the part before the first one. */
  readonly withoutHealthyMs: number;
  readonly beforeFirstHealthyMs: number;
  /** The part in which it awaited its first checks, which is no failure. */
  readonly uncheckedMs: number;
  readonly answer: ShownAnswer | null;
  /** The wildcard whose reverse proxies clients receive: the answers are for these proxies. Omitted: none. */
  readonly behind?: string;
}

export function emptyTimeline(): Timeline {
  return { services: new Map(), entries: new Set() };
}

/** Starts the timeline. The current answers are the starting point and not a change. `services`: default all. */
export function beginTimeline(timeline: Timeline, state: State, services = servicesOf(state.configuration)): void {
  for (const service of services) beginService(timeline, service, answerViewOf(state, service), state.at);
}

/** The same for one service. */
export function beginService(timeline: Timeline, service: string, view: AnswerView | null, at: number): void {
  if (view === null) return;
  const record = timeline.services.getOrInsertComputed(service, newServiceTimeline);
  // Without servers, it may have lost them before the timeline begins.
  if (view.hasServers || view.awaits !== undefined) recordUnchecked(record, view, at);
  record.isEmpty = view.awaits === 'new';
  recordHealth(record, view, at);
  record.text = view.text;
  record.shown = view.shown;
  record.ttlSeconds = view.ttlSeconds;
  record.before = beforeNow(record, at);
}

/** Null: the service is not served. */
export function answerViewOf(state: State, service: string): AnswerView | null {
  const answer = answerOf(state, service);
  if (answer === undefined) return null;
  const { ttlSeconds, behind, candidates } = answer;
  const health = { ...answerHealthOf(state, service, answer), hasServers: candidates.length > 0 };
  return { text: answerText(answer), shown: shown(answer), ttlSeconds, ...(behind !== undefined && { behind }), ...health };
}

function answerHealthOf(state: State, service: string, answer: ServiceAnswer): Pick<AnswerView, 'health' | 'awaits'> {
  if (hasHealthyServer(answer)) return { health: waitingStandbyOf(state, answer) === undefined ? 'healthy' : 'failed' };
  if (!state.registry.has(service) && !state.emptiedAt.has(service)) return { health: 'unchecked', awaits: 'new' };
  const servers = answer.candidates.flatMap((candidate) => candidate.servers);
  if (servers.some(({ server, condition }) => statusOf(condition) === 'stale' && awaitsFirstHeartbeat(state, server)))
    return { health: 'unchecked', awaits: 'start' };
  const hasUnknown = isValidationEnabled(state.configuration) && servers.some(({ condition }) => statusOf(condition) === 'unknown');
  return { health: servers.length === 0 || hasUnknown ? 'unchecked' : 'failed' };
}

/** Records a change. Most changes leave the answers as they are, or affect only tiers, which clients cannot see. */
export function recordChange(
  timeline: Timeline,
  state: State,
  services: readonly string[],
  cause: { readonly event: Event } | { readonly deadline: Deadline },
): void {
  for (const service of services)
    recordView(timeline, service, answerViewOf(state, service), state.at, () => causeOf(state, service, cause));
}

/** The same for one service. `cause` is called only if its answer has changed. */
export function recordView(
  timeline: Timeline,
  service: string,
  view: AnswerView | null,
  at: number,
  cause: () => TimelineEntry['cause'],
): void {
  const record = timeline.services.getOrInsertComputed(service, newServiceTimeline);
  recordUnchecked(record, view, at);
  recordHealth(record, view, at);
  if (record.before.at !== at) {
    record.before = beforeNow(record, at);
    record.entry = undefined;
  }
  const earlier = record.entry;
  if (earlier !== undefined) timeline.entries.delete(earlier);
  record.text = view?.text ?? '';
  record.shown = view?.shown ?? null;
  record.ttlSeconds = view?.ttlSeconds;
  const isChanged = record.text !== record.before.text;
  record.changes += Number(isChanged) - Number(earlier !== undefined);
  record.entry = isChanged
    ? {
        at,
        service,
        from: record.before.shown,
        to: record.shown,
        ...changedTtl(record),
        ...(record.behind !== undefined && { behind: record.behind }),
        ...(record.uncheckedSince !== null && { unchecked: true }),
        cause: earlier?.cause ?? cause(),
      }
    : undefined;
  if (record.entry !== undefined) timeline.entries.add(record.entry);
}

function beforeNow({ text, shown, ttlSeconds }: ServiceTimeline, at: number): ServiceTimeline['before'] {
  return { at, text, shown, ttlSeconds };
}

function changedTtl({ before: { ttlSeconds: from }, ttlSeconds: to }: ServiceTimeline): Pick<TimelineEntry, 'ttl'> {
  return from === undefined || to === undefined || from === to ? {} : { ttl: { from, to } };
}

/** The summary of each service at `at`, ordered by name. */
export function summarize(timeline: Timeline, at: number): readonly ServiceSummary[] {
  const summaries = [...timeline.services].map(([service, record]) => ({
    service,
    changes: record.changes,
    outages: record.outages,
    ...timeWithoutHealthy(record, at),
    uncheckedMs: record.isEmpty ? 0 : record.uncheckedMs + at - (record.uncheckedSince ?? at),
    answer: record.shown,
    ...(record.behind !== undefined && { behind: record.behind }),
  }));
  return summaries.sort((a, b) => (a.service < b.service ? -1 : 1));
}

function timeWithoutHealthy(record: ServiceTimeline, at: number): Pick<ServiceSummary, 'withoutHealthyMs' | 'beforeFirstHealthyMs'> {
  const withoutHealthyMs = record.withoutHealthyMs + (record.withoutHealthySince === null ? 0 : at - record.withoutHealthySince);
  return { withoutHealthyMs, beforeFirstHealthyMs: record.beforeFirstHealthyMs ?? withoutHealthyMs };
}

function newServiceTimeline(): ServiceTimeline {
  return {
    text: '',
    shown: null,
    ttlSeconds: undefined,
    before: { at: -1, text: '', shown: null, ttlSeconds: undefined },
    entry: undefined,
    changes: 0,
    withoutHealthySince: null,
    withoutHealthyMs: 0,
    beforeFirstHealthyMs: null,
    uncheckedSince: null,
    uncheckedMs: 0,
    isEmpty: false,
    outages: 0,
    isOutage: false,
    isOutageDue: false,
    hadHealthy: false,
    behind: undefined,
  };
}

/** Only a new service awaits its first checks, and one that was healthy before the node started. */
function recordUnchecked(record: ServiceTimeline, view: AnswerView | null, at: number): void {
  const { uncheckedSince, shown: before } = record;
  record.isEmpty &&= view?.awaits === 'new';
  if (uncheckedSince === null && before !== null && !(view?.awaits === 'start' && record.hadHealthy)) return;
  record.uncheckedMs += at - (uncheckedSince ?? at);
  record.uncheckedSince = view?.health === 'unchecked' ? at : null;
}

function recordHealth(record: ServiceTimeline, view: AnswerView | null, at: number): void {
  const hasNoHealthyServer = view !== null && view.health !== 'healthy';
  if (hasNoHealthyServer && record.withoutHealthySince === null) {
    record.withoutHealthySince = at;
    record.isOutage = record.hadHealthy && record.uncheckedSince === null;
    record.isOutageDue = record.hadHealthy && !record.isOutage;
    if (record.isOutage) record.outages += 1;
  } else if (hasNoHealthyServer && record.isOutageDue && record.uncheckedSince === null) {
    [record.isOutage, record.isOutageDue] = [true, false];
    record.outages += 1;
  } else if (!hasNoHealthyServer && record.withoutHealthySince !== null) {
    // Another server took over at the same time, so there was no outage.
    if (record.isOutage && at === record.withoutHealthySince) record.outages -= 1;
    record.withoutHealthyMs += at - record.withoutHealthySince;
    record.withoutHealthySince = null;
  }
  record.hadHealthy = view?.health === 'healthy';
  if (view !== null) record.behind = view.behind;
  if (record.hadHealthy) record.beforeFirstHealthyMs ??= record.withoutHealthyMs;
}

export function causeOf(
  state: State,
  service: string,
  cause: { readonly event: Event } | { readonly deadline: Deadline },
): TimelineEntry['cause'] {
  if ('deadline' in cause) {
    const { kind, key } = cause.deadline;
    return { kind, position: null, sentence: kind === 'comparison-due' ? comparisonText(state, key) : describeDeadline(cause.deadline) };
  }
  const { event } = cause;
  const described = { kind: event.type, position: event.position, sentence: describeEvent(event, { service }) };
  if (event.type !== 'validation.recorded' && event.type !== 'vote.recorded') return described;
  const { service: checked, address, port } = event.data;
  const [health, server] = [healthOf(state.health, checked, address, port), serverOf(state.registry, checked, address, port)];
  if (health === undefined || server === undefined) return described;
  const check = { ok: isPassing(health), region: server.region };
  if (event.type === 'validation.recorded' && (health.last.ok || !event.data.ok)) return { ...described, check };
  // Votes do not contain the error of this overwatch, and neither does a 404 that counts as a failure.
  const votes = event.type === 'vote.recorded' ? votesText(event.data.votes, health.lastError) : '';
  return { ...described, check, sentence: `check of ${endpointText(address, port)} failed: ${health.lastError}${votes && `; ${votes}`}` };
}

export function shown(answer: ServiceAnswer): ShownAnswer {
  const all: Partial<Record<Family, ShownFamily>> = {};
  for (const [family, of] of shownFamilies(answer)) {
    const { tier = null, answerSet } = of;
    const regions = regionAnswersOf(of).map(({ client, view, tier = null, answerSet }): ShownRegion => {
      const ofView = { ...(view !== undefined && { tier }), ...(answerSet.isNodata && { nodata: true as const }) };
      return { region: client, ...ofView, ...shownAddresses(answerSet) };
    });
    all[family] = {
      tier,
      ...(answerSet.isNodata && { nodata: true }),
      ...shownAddresses(answerSet),
      ...(regions.length > 0 && { regions }),
    };
  }
  return all;
}

function shownAddresses({ variants }: AnswerSet): Pick<ShownFamily, 'addresses' | 'nodata_share'> {
  const total = variants.reduce((sum, variant) => sum + variant.weight, 0);
  const weights = new Map<string, number>();
  for (const variant of variants) {
    for (const address of contentsOf(variant)) weights.set(address, (weights.get(address) ?? 0) + variant.weight);
  }
  const empty = variants.reduce((sum, variant) => (contentsOf(variant).length === 0 ? sum + variant.weight : sum), 0);
  const addresses = [...weights].map(([address, weight]) => ({ address, share: weight / total }));
  return { addresses, ...(empty > 0 && { nodata_share: empty / total }) };
}
