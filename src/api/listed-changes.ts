/** The one list of changes, whichever way they came: of a running node, or of the state of a recorded log. */

import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { labelIn } from '../base/values/token-rule.ts';
import { statusesOf } from '../cluster/peers/change-status.ts';
import type { ChangeStatus } from '../cluster/peers/intent-protocol.ts';
import type { IntentChange } from '../events/intent/intent.ts';
import { concernsName } from '../history/change-filter.ts';
import { encodeFileChange } from '../history/changed-values/file-changes.ts';
import { authorText, type Conflict, conflictsIn } from '../projections/intent/assertions.ts';
import { isByApply } from '../projections/intent/change-kinds.ts';
import { allEntries, changesOf, isRequested, isShared, type ListedChange, listedEntriesMax } from '../projections/intent/intent.ts';
import { subjectLabel } from '../projections/intent/subject-label.ts';
import type { State } from '../projections/state.ts';
import { type ChangeSource, encodeEntry } from './changed-values.ts';
import type { changeSchema } from './operations/peers/changes.ts';

export interface ChangeSelection {
  /** A reload then has all its stored entries. */
  readonly id?: string | undefined;
  readonly name?: string | undefined;
  readonly by?: string | undefined;
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly limit?: number;
}

type EncodedChange = z.output<typeof changeSchema> & { readonly position: number };

/** Each listed change with all its entries that have not been replaced, else with those of the list. */
function completed({ intent }: State, changes: readonly ListedChange[]): readonly ListedChange[] {
  const large = new Set(changes.flatMap(({ id, count, entries }) => (count > entries.length ? [id] : [])));
  const current =
    large.size === 0 ? [] : changesOf([...allEntries(intent)].filter((entry) => large.has(entry.change.id) && isRequested(entry)));
  const entries = new Map(current.map((change) => [change.id, change.entries]));
  return changes.map((change) => ({ ...change, entries: entries.get(change.id) ?? change.entries }));
}

const conflictText = (conflict: Conflict | undefined): string | undefined =>
  conflict && `${subjectLabel(conflict.entry)} differs from the file that was applied ${authorText(conflict.assertion.change)}`;

/** Oldest first. `shown`: with the entries that concern the name. */
function concerning(state: State, changes: readonly ListedChange[], name: string | undefined): readonly Filtered[] {
  if (name === undefined) return changes.map((change) => ({ change, shown: change }));
  const concerns = concernsName(state, name);
  const whole = completed(state, changes);
  return changes.flatMap((change, index) => {
    const current = whole[index]?.entries.filter(concerns) ?? [];
    const entries = (current.length > 0 ? current : change.entries.filter(concerns)).slice(0, listedEntriesMax);
    return entries.length === 0 ? [] : [{ change, shown: { ...change, entries } }];
  });
}

interface Filtered {
  readonly change: ListedChange;
  readonly shown: ListedChange;
}

export function encodeChange(
  context: ChangeSource,
  change: IntentChange & Pick<ListedChange, 'count'>,
  here: ChangeStatus | undefined,
  conflicts: readonly Conflict[],
): z.output<typeof changeSchema> {
  const { id, node, at, actor: by, reason, undoes, entries, count } = change;
  return {
    id,
    way: isByApply(change) ? 'apply' : 'command',
    node,
    at: formatTime(at),
    actor: by,
    reason,
    undoes,
    only_this_node: !entries.every(isShared),
    status: here?.status ?? 'replaced',
    status_reason: here?.reason,
    conflict: conflictText(conflicts.find(({ entry }) => entry.change.id === id)),
    entries: entries.map((entry) => encodeEntry(context, entry, change.version)),
    entry_count: count,
  };
}

function selectedBy({ id: only, by, from = 0, to = Infinity }: ChangeSelection) {
  return ({ id, at, actor }: Pick<IntentChange, 'id' | 'at' | 'actor'>): boolean =>
    (only ?? id) === id &&
    at >= from &&
    at <= to &&
    (by === undefined || (actor !== undefined && [actor.name, labelIn(actor.name)].includes(by)));
}

/** Returns the changes by commands and `apply`, oldest first. */
export function requestedChanges(context: ChangeSource, selection: ChangeSelection): readonly EncodedChange[] {
  const { state } = context.engine;
  const { name, limit = Infinity } = selection;
  const found = concerning(state, state.history.changes.filter(selectedBy(selection)), name).slice(-limit);
  const changes = found.map(({ change }) => change);
  const statuses = statusesOf(state, completed(state, changes));
  const conflicts = conflictsIn(state);
  return found.map(({ shown }, index) => ({
    ...encodeChange(context, shown, statuses[index], conflicts),
    position: shown.position,
  }));
}

/** Returns the changes by reloads and starts, oldest first. */
export function changesOfFiles(state: State, selection: ChangeSelection): readonly EncodedChange[] {
  const { id, name, limit = Infinity } = selection;
  const concerns = name === undefined ? () => true : concernsName(state, name);
  const listed = state.fileChanges.filter(selectedBy(selection)).flatMap((change) => {
    const entries = change.entries.filter(concerns);
    // The entries that are not stored may concern the name.
    if (entries.length === 0 && change.count === change.entries.length) return [];
    return encodeFileChange(state, change, id === undefined ? entries.slice(0, listedEntriesMax) : entries);
  });
  return listed.slice(-limit);
}

/** Oldest first, each with the position of its event. */
export function listedChanges(context: ChangeSource, selection: ChangeSelection): readonly EncodedChange[] {
  const listed = [...requestedChanges(context, selection)];
  for (const change of changesOfFiles(context.engine.state, selection))
    listed.splice(listed.findLastIndex(({ at, position }) => at < change.at || position < change.position) + 1, 0, change);
  return listed.slice(-(selection.limit ?? Infinity));
}
