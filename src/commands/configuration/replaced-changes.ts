/**
 * The changes at run time that a new configuration file affects. A reload changes only what the file changed, so the new file is
 * compared with the previous one:
 *
 *     the subject in the file        the file with the change   the change
 *     as before                      valid                      remains, or applies again if it was suspended
 *     as before                      invalid                    is suspended, if forced or suspended before; else the file is rejected
 *     changed, equal to the change   any                        is reset
 *     changed otherwise              any                        is reset with a reason
 *
 * Changes that apply take precedence over suspended ones.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { NewEvent } from '../../events/event.ts';
import type { ActiveConfiguration, LookupTables } from '../../projections/configuration/configuration.ts';
import {
  changesAfter,
  type Edit,
  editEvent,
  hasChanges,
  listOfChanges,
  type RuntimeChanges,
  withRuntimeChanges,
} from '../../projections/configuration/runtime-changes.ts';
import { subjectKey } from '../../projections/intent/intent.ts';
import { settingsIn } from '../../projections/intent/intent-subjects.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';
import { blamed, inconsistenciesOf } from './consistency.ts';

type Suspension = Extract<Edit, { readonly action: 'suspended' }>;

export interface Replacement {
  /** Changes that end or are suspended, before the file applies. */
  readonly ended: readonly NewEvent[];
  /** Suspended changes that apply again, after the file applies. */
  readonly resumed: readonly NewEvent[];
  /** The new configuration with the remaining changes. */
  readonly configured: ActiveConfiguration;
}

/** `next`: the new file. */
export function* replacedChanges(next: ActiveConfiguration, force: boolean, state: State): Steps<Replacement | Rejection> {
  const { configuration: active, runtimeChanges, position, at } = state;
  if (active === undefined || !hasChanges(runtimeChanges)) return { ended: [], resumed: [], configured: next };
  const after = (changes: RuntimeChanges, edits: readonly Edit[]) =>
    edits.length === 0 ? changes : changesAfter(changes, { ...editEvent(edits), position, at }, next.file);

  /** Suspends those of the candidates that do not fit, until the others do. */
  function* suspensionsIn(changes: RuntimeChanges, candidates: readonly Pick<Edit, 'section' | 'name'>[]): Steps<readonly Suspension[]> {
    const suspensions: Suspension[] = [];
    for (let remaining = candidates; remaining.length > 0; ) {
      const problems = yield* inconsistenciesOf(withRuntimeChanges(next, after(changes, suspensions)));
      if (problems.length === 0) break;
      const reasons = blamed(remaining.map(subjectKey), problems);
      for (const { section, name } of remaining) {
        const reason = reasons.get(subjectKey({ section, name }));
        if (reason !== undefined) suspensions.push({ section, name, action: 'suspended', reason });
      }
      remaining = remaining.filter((change) => !reasons.has(subjectKey(change)));
    }
    return suspensions;
  }

  const resets = changedInFile(active.file, next.file, runtimeChanges);
  const kept = after(runtimeChanges, resets);
  const applying = listOfChanges(kept).filter(({ suspended }) => suspended === undefined);
  const suspended = yield* suspensionsIn(kept, applying);
  if (suspended.length > 0 && !force) return misfit(suspended);
  const remaining = after(kept, suspended);
  const before = listOfChanges(kept).filter(({ suspended }) => suspended !== undefined);
  const waiting = before.map(({ section, name, settings }): Edit => ({ section, name, action: 'changed', settings }));
  const stillSuspended = yield* suspensionsIn(after(remaining, waiting), waiting);
  const stillWaiting = new Set(stillSuspended.map(subjectKey));
  const resumed = waiting.filter((change) => !stillWaiting.has(subjectKey(change)));
  const configured = withRuntimeChanges(next, after(remaining, resumed));
  // Another reason may keep it suspended.
  const reasons = new Map(before.map((change) => [subjectKey(change), change.suspended]));
  const changed = stillSuspended.filter((change) => reasons.get(subjectKey(change)) !== change.reason);
  return { ended: eventsOf([...resets, ...suspended, ...changed]), resumed: eventsOf(resumed), configured };
}

/** Each event rebuilds the tables of all names, so many edits share one. */
const separateMax = 10;

function eventsOf(edits: readonly Edit[]): readonly NewEvent[] {
  return edits.length > separateMax ? [editEvent(edits)] : edits.map((edit) => editEvent([edit]));
}

function misfit(suspended: readonly Suspension[]): Rejection {
  const names = suspended.map(subjectKey);
  const shown = names.length > 10 ? [...names.slice(0, 10), `${names.length - 10} more`] : names;
  return {
    rejected: 'configuration-inconsistent',
    error: `the file does not fit what was changed at run time (${shown.join(', ')}): ${suspended[0]?.reason}`,
    remedy: 'correct the file, or reset the change, such as with: opengslb domains reset NAME',
  };
}

function changedInFile(before: LookupTables, after: LookupTables, changes: RuntimeChanges): readonly Edit[] {
  return listOfChanges(changes).flatMap(({ section, name, settings }): readonly Edit[] => {
    const now = settingsIn(after, { section, name });
    if (isSame(settingsIn(before, { section, name }), now)) return [];
    return [{ section, name, action: 'reset', reason: isSame(now, settings ?? undefined) ? null : 'the configuration file changed it' }];
  });
}
