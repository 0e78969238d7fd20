/**
 * Groups changed answers that follow each other for the same kind of cause, such as the failed checks of a lost region. A group counts all
 * of its changes, also those that a timeline omits. Its figures are sums, so the groups of consecutive timelines can be joined.
 */

import type { z } from 'zod';
import type { changeGroup } from './shapes/timeline.ts';

type Check = { ok: boolean; region: string } | undefined;
type Family = { readonly tier: string | null } | undefined;
type Answer = { readonly A?: Family; readonly AAAA?: Family } | null;

export type ChangeGroup = z.output<typeof changeGroup>;

/** The part of a changed answer that decides its group. */
interface AnswerEntry {
  readonly at: string;
  readonly before: Answer;
  readonly after: Answer;
  readonly cause: { readonly kind: string; readonly position: number | null; readonly text: string; readonly check?: Check };
}

/** A longer pause ends a group. */
const pauseMsMax = 30_000;

/** Kinds of causes that happen once for each server or agent. Each other event is a group of its own. */
const repeatedKinds = /^(?:server\.|heartbeat\.|drain\.|agent[-.](?:stale|left|pinned)|answer-due|weight-step)/;

export function groupKeyOf({ at, cause: { kind, position, check } }: AnswerEntry): string {
  if (check !== undefined) return `${check.ok ? 'passed' : 'failed'} ${check.region}`;
  return repeatedKinds.test(kind) ? kind : `${kind} ${position ?? at}`;
}

export const hasHealthyTier = (answer: Answer): boolean => answer?.A?.tier === 'healthy' || answer?.AAAA?.tier === 'healthy';

export function groupOf(entry: AnswerEntry): ChangeGroup {
  const { at, before, after, cause } = entry;
  const isLost = after !== null && hasHealthyTier(before) && !hasHealthyTier(after);
  const { text, check } = cause;
  return { key: groupKeyOf(entry), from: at, to: at, changes: 1, outages: Number(isLost), text, mixed: false, ...(check && { check }) };
}

export interface ChangeGroups {
  /** Call in chronological order. */
  add(group: ChangeGroup): void;
  /** In the order of their beginning. */
  readonly all: ChangeGroup[];
}

export function changeGroups(first: readonly ChangeGroup[] = []): ChangeGroups {
  const all: ChangeGroup[] = [];
  const newest = new Map<string, ChangeGroup>();
  function add(group: ChangeGroup): void {
    const open = newest.get(group.key);
    if (open === undefined || Date.parse(group.from) - Date.parse(open.to) > pauseMsMax) {
      const begun = { ...group };
      all.push(begun);
      newest.set(group.key, begun);
      return;
    }
    open.to = group.to;
    open.changes += group.changes;
    open.outages += group.outages;
    open.mixed ||= group.mixed || group.text !== open.text;
  }
  first.forEach(add);
  return { add, all };
}
