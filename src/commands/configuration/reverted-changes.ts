/**
 * Whose changes an applied file replaces. The file needs force to revert one that a command made:
 *
 *     the subject has                                the file                                reverts it
 *     entries of `apply` only, or none               any                                     no
 *     a value, removal or undo by a command          has another value, or prunes it         yes
 *     a setting by a command                         changes that setting, or prunes it      yes
 *     any of these, and is a server                  takes its domain or its region from it  yes
 *     a move by a command, and is a place            adds it to a list, or takes it from one yes
 *     a shift that is not aborted                    leaves it no target                     yes
 */

import { isSame } from '../../base/plain-data.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import { authorText } from '../../projections/intent/assertions.ts';
import { isByApply, kindOf } from '../../projections/intent/change-kinds.ts';
import { type Entry, entriesIn, entriesOf, type Subject, subjectKey, wholeEntry } from '../../projections/intent/intent.ts';
import { listsPlace, type Settings, subjectNameOf, targetOfName } from '../../projections/intent/intent-subjects.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import { isTarget, serversInUse, type TrafficShift } from '../../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from '../command.ts';
import { type Configured, liveEntries } from '../intent/intent-values.ts';
import { movesIn } from '../intent/moved-places.ts';
import { type Difference, isDrift } from './applied-file.ts';

export interface Reverted extends Subject {
  readonly change: Entry['change'];
}

const newestOf = (entries: readonly Entry[]): Entry['change'] | undefined =>
  entries.map(({ change }) => change).sort((a, b) => (a.version < b.version ? 1 : -1))[0];

const liveOf = ({ intent, at }: Configured, subject: Subject): readonly Entry[] => liveEntries(entriesOf(intent, subject), at);

/** Undefined: the subject is as a configuration file or an agent defines it. */
export const lastChangeOf = (state: Configured, subject: Subject): Entry['change'] | undefined => newestOf(liveOf(state, subject));

/** Whether the entry is what a command requested. An undo of another command only returns to the value before that one. */
function isOfCommand(entry: Entry, { history }: Configured): boolean {
  if (kindOf(entry) !== 'command') return false;
  const { undoes } = entry.change;
  const undone = undoes === undefined ? undefined : history.changes.find(({ id }) => id === undoes);
  if (undone === undefined || isByApply(undone)) return true;
  const setsSame = (change: IntentChange) =>
    entriesIn(change).some((each) => subjectKey(each) === subjectKey(entry) && each.value !== null && isSame(each.value, entry.value));
  return history.changes.some((change) => change.undoes === undefined && !isByApply(change) && setsSame(change));
}

/** Whether a file that agrees with the subject takes it over, so that later files may change it. */
export function isTakenOver(state: Configured, subject: Subject): boolean {
  const whole = wholeEntry(entriesOf(state.intent, subject));
  return whole !== undefined && kindOf(whole) === 'command';
}

const settingIn = (settings: Settings | undefined, path: string): unknown =>
  path.split('.').reduce<unknown>((outer, name) => Object(outer)[name], settings);

function isAltered({ setting, value, change }: Entry, { action, before, after }: Omit<Difference, keyof Subject>): boolean {
  if (setting !== undefined)
    return value !== null && (action === 'removed' || !isSame(settingIn(before, setting), settingIn(after, setting)));
  // A reset has left nothing to revert.
  if (value === null && action !== 'added' && change.undoes === undefined) return false;
  return action !== 'changed' || !isSame({ ...before, preference: 0 }, { ...after, preference: 0 });
}

/** Implements the table above. */
export function revertedBy(differences: readonly Difference[], state: Configured): readonly Reverted[] {
  const changed = new Map(differences.filter(isDrift).map((difference) => [subjectKey(difference), difference]));
  const reverted: Reverted[] = [];
  for (const difference of [...changed.values(), ...unusedServers(changed, state)]) {
    const { section, name } = difference;
    const change = newestOf(liveOf(state, difference).filter((entry) => isAltered(entry, difference) && isOfCommand(entry, state)));
    if (change !== undefined) reverted.push({ section, name, change });
  }
  const ofRegions = [...changed.values()].filter(({ section }) => section === 'region');
  for (const { entry } of movesIn(state)) {
    const { section, name, change } = entry;
    const isMoved = ofRegions.some(({ before, after }) => listsPlace(before, name) !== listsPlace(after, name));
    if (isMoved && isOfCommand(entry, state)) reverted.push({ section, name, change });
  }
  const ofService = new Map<string, Difference[]>();
  for (const each of changed.values())
    if (each.section === 'server') ofService.getOrInsertComputed(targetOfName(each.name).service, () => []).push(each);
  for (const shift of state.shifts.values()) {
    const subject = { section: 'shift', name: shift.service };
    const change = wholeEntry(liveOf(state, subject))?.change;
    if (change !== undefined && losesTarget(shift, changed, ofService.get(shift.service) ?? [], state))
      reverted.push({ ...subject, change });
  }
  return reverted;
}

type Changed = ReadonlyMap<string, Difference>;

function usesRegion(changed: Changed, service: string, region: unknown): boolean {
  const domain = changed.get(`domain ${service}`);
  return domain === undefined || (settingIn(domain.after, 'regions') as readonly unknown[] | undefined)?.includes(region) === true;
}

/** The servers that leave with their domain or region, and are no differences themselves. */
function* unusedServers(changed: Changed, { registry }: Configured): Generator<Difference> {
  for (const { section, name: service } of changed.values()) {
    for (const server of section === 'domain' ? serversOf(registry, service) : []) {
      if (usesRegion(changed, service, server.region)) continue;
      const subject = { section: 'server', name: subjectNameOf(server) };
      if (!changed.has(subjectKey(subject))) yield { ...subject, action: 'removed' };
    }
  }
}

function losesTarget({ service, to, aborted }: TrafficShift, changed: Changed, servers: readonly Difference[], state: Configured): boolean {
  const targets = serversInUse(state, service).filter((server) => isTarget(to, server));
  if (aborted !== undefined || targets.length === 0) return false;
  const regionsAfter = targets.map((server) => {
    const difference = changed.get(`server ${subjectNameOf(server)}`);
    return difference === undefined ? server.region : difference.after?.region;
  });
  const candidates =
    to.kind === 'region'
      ? [...regionsAfter, ...servers.map(({ after }) => after?.region)].filter((region) => region === to.name)
      : regionsAfter;
  return !candidates.some((region) => region !== undefined && usesRegion(changed, service, region));
}

const namedMax = 5;

/** Such as `a; b; and 3 more`. */
export function firstNamed<T>(all: readonly T[], textOf: (each: T) => string): string {
  return [...all.slice(0, namedMax).map(textOf), ...(all.length > namedMax ? [`and ${all.length - namedMax} more`] : [])].join('; ');
}

export function wouldRevert(reverted: readonly Reverted[]): Rejection | undefined {
  if (reverted.length === 0) return undefined;
  const named = firstNamed(reverted, (each) => `${subjectLabel(each)}, changed ${authorText(each.change)}`);
  return {
    rejected: 'would-revert-change',
    error: `the file would revert what was set by a command: ${named}`,
    remedy: 'write these changes into the file, or use force with a reason',
  };
}
