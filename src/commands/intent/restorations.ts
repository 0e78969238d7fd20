/**
 * Makes ordinary changes of the entries that a merge must restore, so that every peer follows them. The version of each is the next after
 * that of the entry that it replaces: it replaces nothing else, not even a change of a person that no node here has received yet.
 *
 * Several nodes may restore the same entry. Their changes have one id, and the same version only if they have the same entries.
 */

import { defined } from '../../base/plain-data.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { digestOfValue } from '../../projections/intent/assertions.ts';
import { type Entry, timeOfVersion, versionOf } from '../../projections/intent/intent.ts';

export interface Restoration {
  readonly entry: IntentEntry;
  /** The version of the entry that it replaces. */
  readonly replaced: string;
  /** What has stated the entry, and the change whose author it keeps. */
  readonly source: string;
  readonly change: Entry['change'];
}

/** `withSerials` adds the serials that the entries raise. */
export function restoringChanges(
  restorations: readonly Restoration[],
  withSerials: (entries: readonly IntentEntry[]) => IntentEntry[],
  marked = (origin: string): string => origin,
): readonly IntentChange[] {
  const groups = Map.groupBy(restorations, ({ replaced, source }) => `${replaced} ${source}`);
  return Array.from(groups, ([key, group]) => {
    const { replaced, change } = group[0] as Restoration;
    const { node, at, actor, reason } = change;
    const entries = withSerials(group.map(({ entry }) => entry));
    const version = versionOf(timeOfVersion(replaced) + 1, marked(digestOfValue([key, entries]).slice(0, 12)));
    return { id: digestOfValue(key).slice(0, 12), version, node, at, ...defined({ actor, reason }), entries };
  });
}
