/**
 * The changes at run time that a new configuration file affects. A reload changes only what the file changed, so the new file is
 * compared with the previous one:
 *
 *     the domain or region in the file   the file with the change   the change
 *     as before                          valid                      remains, or applies again if it was suspended
 *     as before                          invalid                    is suspended, if forced or suspended before; else the file is rejected
 *     changed, equal to the change       any                        is reset
 *     changed otherwise                  any                        is reset with a reason
 *
 * Changes that apply take precedence over suspended ones.
 */
import type { NewEventOf } from '../events/event.ts';
import type { Region } from '../events/settings/regions.ts';
import { withoutServers } from '../projections/compact-configuration.ts';
import { type ActiveConfiguration, isSame, type LookupTables } from '../projections/configuration.ts';
import {
  activeChanges,
  changesAfter,
  hasChanges,
  type RuntimeChanges,
  suspendedChanges,
  withRuntimeChanges,
} from '../projections/runtime-changes.ts';
import type { State } from '../projections/state.ts';
import type { Steps } from '../projections/steps.ts';
import type { Rejection } from './command.ts';
import { blamed, type Inconsistency, inconsistenciesOf } from './consistency.ts';

type Reset = NewEventOf<'domain.reset' | 'region.reset'>;
type Suspension = NewEventOf<'domain.suspended' | 'region.suspended'>;
type Change = NewEventOf<'domain.changed' | 'region.changed'>;

export interface Replacement {
  /** Changes that end or are suspended, before the file applies. */
  readonly ended: readonly (Reset | Suspension)[];
  /** Suspended changes that apply again, after the file applies. */
  readonly resumed: readonly Change[];
  /** The new configuration with the remaining changes. */
  readonly configured: ActiveConfiguration;
}

/** `next`: the new file. */
export function* replacedChanges(next: ActiveConfiguration, force: boolean, state: State): Steps<Replacement | Rejection> {
  const { configuration: active, runtimeChanges } = state;
  if (active === undefined || !hasChanges(runtimeChanges)) return { ended: [], resumed: [], configured: next };
  const after = (changes: RuntimeChanges, events: readonly (Reset | Suspension | Change)[]) =>
    events.reduce((each, event) => changesAfter(each, { ...event, position: state.position, at: state.at }, next.file), changes);

  /** Suspends those of the candidates that do not fit, until the others do. */
  function* suspensionsIn(changes: RuntimeChanges, candidates: readonly Change[]): Steps<readonly Suspension[]> {
    const suspensions: Suspension[] = [];
    for (let remaining = candidates; remaining.length > 0; ) {
      const problems = yield* inconsistenciesOf(withRuntimeChanges(next, after(changes, suspensions)));
      if (problems.length === 0) break;
      const found = suspensionsOf(remaining, problems);
      suspensions.push(...found);
      remaining = remaining.filter((change) => !found.some((suspension) => isOfSame(suspension, change)));
    }
    return suspensions;
  }

  const resets = changedInFile(active.file, next.file, runtimeChanges);
  const kept = after(runtimeChanges, resets);
  const suspended = yield* suspensionsIn(kept, eventsOf(activeChanges(kept)));
  if (suspended.length > 0 && !force) return misfit(suspended);
  const remaining = after(kept, suspended);
  const before = suspendedChanges(kept);
  const waiting = eventsOf(before);
  const stillSuspended = yield* suspensionsIn(after(remaining, waiting), waiting);
  const resumed = waiting.filter((change) => !stillSuspended.some((suspension) => isOfSame(suspension, change)));
  const configured = withRuntimeChanges(next, after(remaining, resumed));
  // Another reason may keep it suspended.
  const reasons = new Set([...before.domains, ...before.regions].map((change) => `${change.name} ${change.suspended}`));
  const changed = stillSuspended.filter(({ data: { name, reason } }) => !reasons.has(`${name} ${reason}`));
  return { ended: [...resets, ...suspended, ...changed], resumed, configured };
}

function misfit(suspended: readonly Suspension[]): Rejection {
  const names = suspended.map(({ type, data }) => `${type.replace('.suspended', '')} ${data.name}`);
  const shown = names.length > 10 ? [...names.slice(0, 10), `${names.length - 10} more`] : names;
  return {
    rejected: 'configuration-inconsistent',
    error: `the file does not fit what was changed at run time (${shown.join(', ')}): ${suspended[0]?.data.reason}`,
    remedy: 'correct the file, or reset the change, such as with: opengslb domains reset NAME',
  };
}

/** Regions first, because domains refer to them. */
function eventsOf({ domains, regions }: RuntimeChanges): readonly Change[] {
  return [
    ...regions.map(({ name, settings }): Change => ({ type: 'region.changed', data: { name, settings } })),
    ...domains.map(({ name, settings }): Change => ({ type: 'domain.changed', data: { name, settings } })),
  ];
}

const subjectOf = ({ type }: Suspension | Change) => type.slice(0, type.indexOf('.'));

function isOfSame(suspension: Suspension, change: Change): boolean {
  return suspension.data.name === change.data.name && subjectOf(suspension) === subjectOf(change);
}

function changedInFile(before: LookupTables, after: LookupTables, { domains, regions }: RuntimeChanges): Reset[] {
  return [
    ...domains.flatMap(({ name, settings }): Reset[] => {
      const now = after.domains.get(name);
      if (isSame(before.domains.get(name), now)) return [];
      return [{ type: 'domain.reset', data: { name, reason: reasonOf(now, settings && { name, ...settings }) } }];
    }),
    ...regions.flatMap(({ name, settings }): Reset[] => {
      const [old, now] = [before, after].map((file) => settingsOf(file.regions.get(name)));
      if (isSame(old, now)) return [];
      return [{ type: 'region.reset', data: { name, reason: reasonOf(now, settings && { name, ...settings }) } }];
    }),
  ];
}

function settingsOf(region: Region | undefined): object | undefined {
  return region && withoutServers(region);
}

/** null: the file contains the change. */
function reasonOf(now: object | undefined, wanted: object | null): string | null {
  return isSame(now, wanted ?? undefined) ? null : 'the configuration file changed it';
}

function suspensionsOf(changes: readonly Change[], problems: readonly Inconsistency[]): readonly Suspension[] {
  const keyOf = (change: Change) => `${subjectOf(change)} ${change.data.name}`;
  const reasons = blamed(changes.map(keyOf), problems);
  return changes.flatMap((change): readonly Suspension[] => {
    const reason = reasons.get(keyOf(change));
    const type = change.type === 'domain.changed' ? 'domain.suspended' : 'region.suspended';
    return reason === undefined ? [] : [{ type, data: { name: change.data.name, reason } }];
  });
}
