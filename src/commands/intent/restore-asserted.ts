/** Restores what an assertion states, when a merge brings an earlier entry of another `apply` (`projections/intent/assertions.ts`). */

import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import {
  type Assertion,
  applicableSubjects,
  assertionsIn,
  contradictedBy,
  digestOfStated,
  isAssertion,
  yieldsTo,
} from '../../projections/intent/assertions.ts';
import { isApplicable, kindOf, markedOrigin } from '../../projections/intent/change-kinds.ts';
import { type Entry, entriesOf, subjectKey, wholeEntry } from '../../projections/intent/intent.ts';
import { type Configured, liveEntries } from './intent-values.ts';
import { type Restoration, restoringChanges } from './restorations.ts';

interface Merge {
  readonly before: Configured;
  readonly after: Configured;
  readonly received: readonly IntentEntry[];
  readonly unrecorded: ReadonlyMap<string, number> | undefined;
}

/** `withSerials` adds the serials that the entries raise. */
export function restoredChanges(
  { before, after, received, unrecorded }: Merge,
  withSerials: (entries: readonly IntentEntry[]) => IntentEntry[],
): readonly IntentChange[] {
  const assertions = assertionsIn(after.intent, unrecorded);
  if (assertions.length === 0) return [];
  const changed = new Set(received.filter(isApplicable).map((entry) => entriesOf(after.intent, entry)));
  const restorations: Restoration[] = [];
  for (const entries of received.some(isAssertion) ? applicableSubjects(after.intent) : changed) {
    const whole = wholeEntry(entries);
    const assertion = whole && contradictedBy(whole, entries, assertions, after);
    if (whole === undefined || assertion === undefined || !yieldsTo(whole, assertion)) continue;
    const entry = assertedEntry(whole, assertion, { before, after });
    if (entry !== undefined) restorations.push({ entry, replaced: whole.change.version, source: assertion.name, change: assertion.change });
  }
  return restoringChanges(restorations, withSerials, (origin) => markedOrigin('restored', origin));
}

/** It has no earlier value, so it is no target of an undo. Undefined: another node has the value, or a removal would end a command's setting. */
function assertedEntry(whole: Entry, { subjects }: Assertion, { before, after }: Pick<Merge, 'before' | 'after'>): IntentEntry | undefined {
  const { section, name, previous } = whole;
  const digest = subjects[subjectKey(whole)];
  const entryOf = (value: IntentEntry['value'], seen = whole.seen) => ({ section, name, value, ...(seen !== undefined && { seen }) });
  if (digest === undefined) {
    const live = liveEntries(entriesOf(after.intent, whole), after.at);
    if (live.some((entry) => entry.value !== null && kindOf(entry) === 'command')) return undefined;
    return entryOf(section === 'webhook' ? null : 'removed');
  }
  const own = wholeEntry(entriesOf(before.intent, whole));
  if (own !== undefined && digestOfStated(own.value) === digest) return entryOf(own.value, own.seen);
  return previous !== undefined && digestOfStated(previous.value) === digest ? entryOf(previous.value) : undefined;
}
