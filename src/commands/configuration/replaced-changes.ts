/**
 * The changes at run time that a new configuration file affects. A reload changes only what the file changed, so the new file is
 * compared with the previous one:
 *
 *     the subject in the file        the file with the change   the change
 *     as before                      valid                      remains, or applies again if it was suspended
 *     as before                      invalid                    is suspended, if forced or suspended before; else the file is rejected
 *     removed, and `apply` set it    as in the first two rows   `projections/intent/outliving-subjects.ts`
 *     changed, equal to the change   any                        is reset
 *     changed otherwise              any                        is reset with a reason
 *
 * Changes that apply take precedence over suspended ones. A moved place is a subject of its own, and the lists of regions follow it at once.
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
  suspendedChanges,
  withRuntimeChanges,
} from '../../projections/configuration/runtime-changes.ts';
import { copyOfIntent, type Subject, subjectKey } from '../../projections/intent/intent.ts';
import { placeLists, settingsIn, supersedeEntries, toJson } from '../../projections/intent/intent-subjects.ts';
import { outlivingKeys, outlivingServers, outlivingSettings } from '../../projections/intent/outliving-subjects.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { firstOf } from '../../projections/problems/words.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';
import { activeSettings, type Configured, withSetting } from '../intent/intent-values.ts';
import { movesIn, possibleMoves, regionsOfIntent, unmovedSettings, withMoves } from '../intent/moved-places.ts';
import { blamed, inconsistenciesOf } from './consistency.ts';

type Suspension = Extract<Edit, { readonly action: 'suspended' }>;

export interface Replacement {
  /** Changes that end or are suspended, before the file applies. */
  readonly ended: readonly NewEvent[];
  /** Suspended changes that apply again, after the file applies. */
  readonly resumed: readonly NewEvent[];
  /** The new configuration with the remaining changes. */
  readonly configured: ActiveConfiguration;
  /** The servers that the file loses, and that stay because `apply` has set them. */
  readonly appliedServers: readonly Subject[];
}

/** `next`: the new file. */
export function* replacedChanges(next: ActiveConfiguration, force: boolean, state: State): Steps<Replacement | Rejection> {
  const { configuration: active, runtimeChanges, position, at } = state;
  const unaffected = { ended: [], resumed: [], configured: next, appliedServers: [] };
  if (active === undefined) return unaffected;
  const files = { before: active.file, after: next.file };
  const applied = outlivingSettings(state.intent, files);
  if (!(hasChanges(runtimeChanges) || state.intent.has('place') || applied.length > 0)) return unaffected;
  const after = (changes: RuntimeChanges, edits: readonly Edit[]) =>
    edits.length === 0 ? changes : changesAfter(changes, { ...editEvent(edits), position, at }, next.file);

  /** Suspends those of the candidates that do not fit, until the others do. */
  function* suspensionsIn(changes: RuntimeChanges, candidates: readonly Pick<Edit, 'section' | 'name'>[]): Steps<readonly Suspension[]> {
    const suspensions: Suspension[] = [];
    for (let remaining = candidates; remaining.length > 0;) {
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

  const staying = new Set(applied.map(subjectKey));
  const resets = changedInFile(next.file, state as Configured).filter((edit) => !staying.has(subjectKey(edit)));
  const adopted = asRuntimeChanges(applied, state as Configured);
  const withoutReset = after(runtimeChanges, [...adopted, ...resets]);
  const moved = listsOfMoves(next, withoutReset, state as Configured);
  const kept = after(withoutReset, moved);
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
  const steps = moved.length === 0 ? [[...resets, ...suspended, ...changed]] : [resets, moved, [...suspended, ...changed]];
  const appliedServers = outlivingServers(state.intent, files, applied);
  return { ended: [adopted, ...steps].flatMap(eventsOf), resumed: eventsOf(resumed), configured, appliedServers };
}

/** A suspended change stays as it is. */
function asRuntimeChanges(subjects: readonly Pick<Edit, 'section' | 'name'>[], state: Configured): readonly Edit[] {
  const waiting = new Set(listOfChanges(suspendedChanges(state.runtimeChanges)).map(subjectKey));
  return subjects.flatMap((subject): readonly Edit[] => {
    const settings = waiting.has(subjectKey(subject)) ? undefined : activeSettings(state, subject);
    return settings === undefined ? [] : [{ ...subject, action: 'changed', settings }];
  });
}

/** Each event rebuilds the tables of all names, so many edits share one. */
const separateMax = 10;

function eventsOf(edits: readonly Edit[]): readonly NewEvent[] {
  return edits.length > separateMax ? [editEvent(edits)] : edits.map((edit) => editEvent([edit]));
}

function misfit(suspended: readonly Suspension[]): Rejection {
  const names = suspended.map(subjectLabel);
  return {
    rejected: 'configuration-inconsistent',
    error: `the file does not fit what was changed at run time (${firstOf(names, 10)}): ${suspended[0]?.reason}`,
    remedy: 'correct the file, or reset the change, such as with: opengslb names reset NAME',
  };
}

function changedInFile(after: LookupTables, state: Configured): readonly Edit[] {
  const moves = movesIn(state);
  return listOfChanges(state.runtimeChanges).flatMap(({ section, name, settings }): readonly Edit[] => {
    const [before, now] = [state.configuration.file, after].map((file) => settingsIn(file, { section, name }));
    if (isSame(before, now)) return [];
    const isOnlyMoved = section === 'region' && isSame(withMoves(before, name, moves), settings);
    const losesNothing = isOnlyMoved || isSame(now, settings ?? undefined);
    return [{ section, name, action: 'reset', reason: losesNothing ? null : 'the configuration file changed it' }];
  });
}

/** Gives the regions of the new file the moves that it does not end, and takes the others from them. `changes`: those that remain. */
function listsOfMoves(next: ActiveConfiguration, changes: RuntimeChanges, before: Configured): readonly Edit[] {
  if (!before.intent.has('place')) return [];
  const intent = copyOfIntent(before.intent);
  const files = { before: before.configuration.file, after: next.file };
  supersedeEntries(intent, files.before, files.after, outlivingKeys(intent, files, listOfChanges(changes)));
  const state = { ...before, intent, configuration: withRuntimeChanges(next, changes) };
  const moves = possibleMoves(state);
  const waiting = new Set(suspendedChanges(changes).regions.map(({ name }) => name));
  return regionsOfIntent(state).flatMap((name): readonly Edit[] => {
    const subject = { section: 'region', name } as const;
    const present = settingsIn(state.configuration, subject);
    const wanted = withMoves(unmovedSettings(state, name), name, moves);
    if (present === undefined || wanted === undefined || waiting.has(name)) return [];
    const differing = placeLists.filter((list) => !isSame(present[list], wanted[list]));
    if (differing.length === 0) return [];
    const settings = differing.reduce((all, list) => withSetting(all, { setting: list, value: toJson({ to: wanted[list] }) }), present);
    const isOfFile = isSame(settings, settingsIn(next.file, subject));
    return [isOfFile ? { ...subject, action: 'reset', reason: null } : { ...subject, action: 'changed', settings }];
  });
}
