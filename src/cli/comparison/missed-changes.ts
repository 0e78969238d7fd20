/** Compares the intent of nodes, also of those that are no peers. Of two values for one subject the newer wins. */

import { getIntent, mergeIntent } from '../../api/operations/peers/sync.ts';
import type { Mutable } from '../../base/mutable.ts';
import { isSame } from '../../base/plain-data.ts';
import { eventsOfEntry, requestOfChange } from '../../commands/intent/changes-as-commands.ts';
import { isExpired } from '../../commands/intent/intent-values.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import {
  allEntries,
  changesOf,
  type Entry,
  entriesIn,
  entriesOf,
  type Intent,
  isVoid,
  mergeInto,
  rivalOf,
  subjectKey,
  wins,
} from '../../projections/intent/intent.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import type { Answer, NodeClient } from '../client/client.ts';

/** The times of its changes are milliseconds from now. */
export type NodeIntent = Answer<typeof getIntent>;

export const intentOf = (client: NodeClient): Promise<NodeIntent> => client.call(getIntent);

export const mergeOn = (client: NodeClient, merged: readonly IntentChange[]): Promise<unknown> =>
  client.call(mergeIntent, { body: { changes: [...merged] } });

export function unionOf(nodes: readonly NodeIntent[]): Intent {
  return nodes.reduce((union: Mutable<Intent>, node) => mergeInto(union, [...node.changes, ...node.unshared]), new Map());
}

/** The entries that a node needs, also if it has their values. */
export function lackedBy(node: NodeIntent, union: Intent): readonly IntentChange[] {
  const own = mergeInto(new Map(), node.changes);
  return changesOf([...allEntries(union)].filter((entry) => wins(entry, rivalOf(entriesOf(own, entry), entry))));
}

export interface MissedChange {
  readonly change: IntentChange;
  /** Whether the node has an older value of its own. */
  readonly replaces: boolean;
  /** Why it does not apply, although the node has it. */
  readonly suspended: string | undefined;
}

/** The changes whose values a node does not have or does not apply, oldest first. */
export function missedChanges(node: NodeIntent, union: Intent): readonly MissedChange[] {
  const own = unionOf([node]);
  const ownOf = (entry: Entry) => rivalOf(entriesOf(own, entry), entry);
  // Servers that were added in the same order have different numbers for it.
  const valueIn = (entry: Entry | undefined) =>
    entry === undefined || isExpired(entry, 0) ? null : (Object(entry.value).settings ?? entry.value);
  const isOther = (entry: Entry) =>
    ownOf(entry)?.change.id !== entry.change.id &&
    !(
      isSame(valueIn(entry), valueIn(ownOf(entry))) &&
      (valueIn(entry) === null || (entry.until === undefined) === (ownOf(entry)?.until === undefined))
    );
  const missed = [...allEntries(union)].filter(
    (entry) => !isVoid(entriesOf(union, entry), entry) && (isOther(entry) || Object.hasOwn(node.suspended, subjectKey(entry))),
  );
  return changesOf(missed)
    .sort((a, b) => (a.version < b.version ? -1 : 1))
    .map((change) => {
      const entries = entriesIn(change);
      return {
        change,
        replaces: entries.some((entry) => entry.value !== null && isOther(entry) && valueIn(ownOf(entry)) !== null),
        suspended: entries.flatMap((entry) =>
          Object.hasOwn(node.suspended, subjectKey(entry)) ? `${subjectLabel(entry)}: ${node.suspended[subjectKey(entry)]}` : [],
        )[0],
      };
    });
}

/** In the form of a command. An event for a changed setting has only that setting. */
export function asCommand(change: IntentChange, now: number) {
  const { at, actor, reason, entries } = change;
  const events = entries.flatMap(({ until, ...entry }) => {
    const settings = { [entry.setting ?? '']: Object(entry.value).to };
    return eventsOfEntry({ ...entry, ...(until !== undefined && { until: now + until }) }, reason, settings);
  });
  return { ...requestOfChange(change), actor, at: now + at, age_ms: Math.max(0, -at), events };
}
