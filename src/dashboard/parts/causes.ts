/** Changes of a timeline, grouped by what caused them: one failed server can change the answers of many services. */

import { type ChangeGroup, groupKeyOf, hasHealthyTier } from '../../history/change-groups.ts';
import { changeText } from '../../history/changed-values/difference-text.ts';
import type { PastTimeline } from '../../history/past-timeline.ts';
import { type HostOf, withHosts } from '../../projections/hosts/host-labels.ts';
import type { Story } from '../sources/history-source.ts';
import { differenceOf } from './answer-shares.ts';
import type { Period } from './dashboard-context.ts';
import type { Mark } from './marks.tsx';
import { withLocalTimes } from './time-text.ts';

export type Entry = PastTimeline['entries'][number];
export type AnswerEntry = Extract<Entry, { readonly kind: 'answer' }>;

type StoryEntry = Story['entries'][number];
type ChangeEntry = Extract<StoryEntry, { readonly kind: 'change' }>;
export type Change = Omit<ChangeEntry, 'kind' | 'position' | 'status'> & { readonly status: ChangeEntry['status'] | 'undone' | 'expired' };

export interface Cause {
  readonly key: string;
  readonly at: number;
  readonly text: string;
  /** The person or tool that requested it; undefined: neither. */
  readonly by: string | undefined;
  /** Changed answers. */
  readonly effects: readonly AnswerEntry[];
  /** Set if it is more than its changed answers. */
  readonly mark?: readonly [Mark, string];
  /** Lines below the text. */
  readonly details?: readonly string[];
  /** Those of a server, an outage or a message. */
  readonly names?: readonly string[];
  readonly isMessage?: true;
  readonly change?: Change;
  /** Set if one server has failed or recovered. */
  readonly server?: Extract<StoryEntry, { readonly kind: 'server' }>;
  /** Set for a start of the overwatch: when it had stopped. */
  readonly downSince?: number;
  /** Set for an outage: the rows that it stands for. */
  readonly parts?: readonly Cause[];
  /** Set if it stands for many changes, of which `effects` may lack some. */
  readonly group?: ChangeGroup;
}

/** Entries of the period until a moment. `service`: only of this one. */
export function entriesUntil({ timeline }: Pick<Period, 'timeline'>, at: number | undefined, service?: string): readonly Entry[] {
  const isShown = (entry: Entry) =>
    (at === undefined || Date.parse(entry.at) <= at) && (service === undefined || entry.kind === 'restart' || entry.service === service);
  return timeline?.entries.filter(isShown) ?? [];
}

/** Fewer changes are easier to read one by one. */
const groupedMin = 10;

/** The newest first. Each large one of `groups` is one cause, and so is each whose entries were omitted. */
export function timelineCausesOf(entries: readonly StoryEntry[], groups: readonly ChangeGroup[] = []): readonly Cause[] {
  const causes = new Map<string, Cause & { by: string | undefined; effects: AnswerEntry[] }>();
  // A check that services share is one event for each of them.
  const causeAt = (at: string, text: string, key = `${at} ${text}`) =>
    causes.getOrInsertComputed(key, () => ({ key, at: Date.parse(at), text, by: undefined, effects: [] }));
  const causeOfGroup = (group: ChangeGroup) =>
    Object.assign(group.mixed ? causeAt(group.from, mixedText(group), `${group.from} ${group.key}`) : causeAt(group.from, group.text), {
      group,
    });
  const byKey = Map.groupBy(groups, (group) => group.key);
  const unlisted = new Set(groups);
  function causeOfAnswer(entry: Extract<StoryEntry, { readonly kind: 'answer' }>) {
    const group = byKey.get(groupKeyOf(entry))?.findLast(({ from }) => from <= entry.at);
    if (group !== undefined) unlisted.delete(group);
    if (group === undefined || group.changes < groupedMin) return causeAt(entry.at, entry.cause.text, entry.change);
    return entry.change === undefined || group.mixed ? causeOfGroup(group) : Object.assign(causeAt(entry.at, '', entry.change), { group });
  }
  const requested = new Set(entries.flatMap((entry) => (entry.kind === 'request' && entry.type !== 'intent.changed' ? entry.at : [])));
  for (const entry of entries) {
    if (entry.kind === 'answer') causeOfAnswer(entry).effects.push(entry);
    else if (entry.kind === 'change') Object.assign(causeAt(entry.at, '', entry.id), { by: entry.actor?.name, change: entry });
    else if (entry.kind === 'server') {
      // The first server of a cause shares the row of its changed answers.
      const isFirst = entry.server_count === 1 && !causes.has(`${entry.at} ${entry.cause_text}`);
      Object.assign(causeAt(entry.at, isFirst ? entry.cause_text : entry.text), rowOf(entry));
    } else if (entry.kind !== 'request' || entry.type !== 'intent.changed' || !requested.has(entry.at))
      Object.assign(causeAt(entry.at, entry.text), rowOf(entry));
  }
  unlisted.forEach(causeOfGroup);
  return [...causes.values()].reverse().sort((a, b) => b.at - a.at);
}

function rowOf(entry: StoryEntry): Partial<Cause> {
  if (entry.kind === 'latency') return { mark: ['notice', 'clients moved'] };
  if (entry.kind === 'restart') return { downSince: Date.parse(entry.not_running_since) };
  if (entry.kind === 'server') {
    const { text, names, failed } = entry;
    const mark = failed ? (['warning', 'server failed'] as const) : (['fine', 'server recovered'] as const);
    const own = entry.planned || entry.removed ? (['notice', entry.planned ? 'planned work' : 'server removed'] as const) : mark;
    return { text, names, details: [entry.cause_text], mark: own, ...(entry.server_count === 1 && { server: entry }) };
  }
  if (entry.kind !== 'message') return { by: entry.kind === 'request' ? entry.by : undefined };
  const { names, lines, delivered } = entry;
  return { names, details: lines, isMessage: true, mark: delivered ? ['notice', 'message sent'] : ['warning', 'message failed'] };
}

/** Adds the changes that the causes lack, and replaces the others. */
export function withListedChanges(causes: readonly Cause[], changes: readonly Change[]): readonly Cause[] {
  const all = new Map(causes.map((cause) => [cause.key, cause]));
  for (const change of changes) {
    const { id: key, at, actor } = change;
    all.set(key, { key, at: Date.parse(at), text: '', by: actor?.name, effects: [], ...all.get(key), change });
  }
  return [...all.values()].sort((a, b) => b.at - a.at);
}

const kindTexts: Readonly<Record<string, string>> = {
  'server.registered': 'servers were registered',
  'server.updated': 'servers were updated',
  'server.deregistered': 'servers were deregistered',
  'heartbeat.received': 'agents reported other statuses',
  'drain.started': 'agents started to drain servers',
  'drain.ended': 'agents ended drains',
  'agent-stale': 'agents stopped sending heartbeats',
  'agent.left': 'agents left',
  'comparison-due': 'servers that fail in part were ejected, kept or returned',
};

function mixedText({ key, check }: ChangeGroup): string {
  if (check === undefined) return kindTexts[key] ?? 'many answers changed';
  return `health checks in region ${check.region} ${check.ok ? 'passed' : 'failed'}`;
}

/** A request may quote a reason, and a message is shown as it was sent. */
export function textOfCause({ text, at, by, isMessage }: Cause, hostOf: HostOf): string {
  return by === undefined && !isMessage ? withLocalTimes(withHosts(text, hostOf, at), at) : text;
}

/** Whether a cause shows this text, in lower case: in its sentence, or as the person, a service, or a changed address or its host. */
export function hasText(cause: Cause, wanted: string, hostOf: HostOf = () => undefined): boolean {
  const { at, by = '', effects, group, details = [], names = [], change } = cause;
  const text = textOfCause(cause, hostOf);
  const subjectOf = (subject: string) => withHosts(subject, hostOf, at);
  const ofEffects = effects.flatMap(({ service, before, after }) => {
    const { added, removed } = differenceOf(before, after);
    return [service, ...[...added, ...removed].map(subjectOf)];
  });
  const ofChange = change === undefined ? [] : [change.id, change.node, change.reason ?? '', changeText(change.entries, subjectOf)];
  return [text, by, group?.text ?? '', ...details, ...names, ...ofChange, ...ofEffects].some((shown) =>
    shown.toLowerCase().includes(wanted),
  );
}

const bySeverity = ['critical', 'warning', 'notice', 'fine'] as const;

/** The worst effect decides. */
export function markOfCause({ effects, by, group, mark: own }: Cause): readonly [Mark, string] {
  if (group !== undefined && group.outages > 0) return ['critical', 'no healthy server'];
  if (group?.check !== undefined) return group.check.ok ? ['fine', 'checks passed'] : ['warning', 'checks failed'];
  const marks = [...(own === undefined ? [] : [own]), ...effects.map(markOfEffect)];
  const worst = bySeverity.find((severity) => marks.some(([mark]) => mark === severity));
  const effect = group === undefined ? 'no changed answer' : 'changed';
  return marks.find(([mark]) => mark === worst) ?? ['notice', by === undefined ? effect : 'request'];
}

/** What clients receive afterwards decides how serious a change is. */
export function markOfEffect({ before, after, unchecked, cause }: AnswerEntry): readonly [Mark, string] {
  if (after === null) return ['notice', 'removed'];
  if (unchecked) return ['notice', 'not checked yet'];
  if (!hasHealthyTier(after)) return ['critical', 'no healthy server'];
  if (cause.check?.ok === false) return ['warning', 'check failed'];
  if (!hasHealthyTier(before)) return ['fine', 'healthy'];
  const { added, removed } = differenceOf(before, after);
  return removed.length > added.length ? ['warning', 'fewer servers'] : ['fine', 'changed'];
}
