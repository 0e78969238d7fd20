/**
 * A person and a tool share the subject of a cordon, a region's drain, a shift or a freeze. If they change it on overwatches that cannot
 * reach each other, the later version wins the merge, and every node must agree on that. So the change of a tool names the last change
 * of a person that it had seen, and a node that loses a later one of a person restores it as an ordinary change:
 *
 *     the entry that is replaced     the tool's change                                  result
 *     is no live entry of a person   any                                                stays replaced
 *     is one                         had seen it, or a later change of a person         stays replaced
 *     is one                         does not tell: the stored change has no note       stays replaced
 *     is one                         had not seen it                                    restored, with the next version after the tool's
 *
 * The note is in the section `serial`, like an assertion, so it is not listed as a change.
 */

import { z } from 'zod';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { digestOfValue } from '../../projections/intent/assertions.ts';
import { type Entry, entriesOf, type Intent, type Subject, subjectKey, wholeEntry } from '../../projections/intent/intent.ts';
import { isSet } from '../../projections/overrides/override-origin.ts';
import { type Configured, fieldsOf } from './intent-values.ts';
import { authorityOf } from './personal-entries.ts';
import { restoringChanges } from './restorations.ts';

/** Empty texts: the tool had seen no change of a person. */
const seenChange = z.object({ id: z.string(), version: z.string() });
type SeenChange = z.output<typeof seenChange>;

const isContested = ({ section, setting }: IntentEntry): boolean =>
  setting === undefined && ['cordon', 'drain', 'shift', 'freeze'].includes(section);

/** The name of the subject may have the greatest length already. */
const noteSubject = (subject: Subject): Subject => ({ section: 'serial', name: `.seen ${digestOfValue(subjectKey(subject))}` });

/** Undefined: the entry has no note. */
function seenBy(entry: Entry, intent: Intent): SeenChange | undefined {
  const note = wholeEntry(entriesOf(intent, noteSubject(entry)));
  return note?.change.version === entry.change.version ? seenChange.safeParse(note.value).data : undefined;
}

/** The notes that accompany these entries of a tool. */
export function seenEntries(entries: readonly IntentEntry[], { intent }: Configured): readonly IntentEntry[] {
  return entries.filter(isContested).map((entry) => {
    const rival = wholeEntry(entriesOf(intent, entry));
    const { id = '', version = '' } = (rival && seenBy(rival, intent)) ?? rival?.change ?? {};
    return { ...noteSubject(entry), value: { id, version } };
  });
}

/** Undefined: the merge takes nothing from a person. */
function lostEntry(winner: Entry, before: Configured, after: Configured): Entry | undefined {
  const lost = wholeEntry(entriesOf(before.intent, winner));
  const seen = seenBy(winner, after.intent);
  // The return of a region holds nothing that a tool may not take.
  if (seen === undefined || !isSet(lost, before.at) || authorityOf(lost.change.actor) === 'tool' || fieldsOf(lost.value).to === 1)
    return undefined;
  // Several overwatches may execute one command, each with a version of its own.
  return seen.id === lost.change.id || seen.version >= lost.change.version ? undefined : lost;
}

/** `withSerials` adds the serials that the entries raise. */
export function restoredPersonalChanges(
  { before, after, received }: { readonly before: Configured; readonly after: Configured; readonly received: readonly IntentEntry[] },
  withSerials: (entries: readonly IntentEntry[]) => IntentEntry[],
): readonly IntentChange[] {
  const winners = new Set(received.filter(isContested).flatMap((entry) => wholeEntry(entriesOf(after.intent, entry)) ?? []));
  const restorations = [...winners].flatMap((winner) => {
    const lost = lostEntry(winner, before, after);
    if (lost === undefined) return [];
    const { change, ...entry } = lost;
    return { entry, replaced: winner.change.version, source: change.version, change };
  });
  return restoringChanges(restorations, withSerials);
}
