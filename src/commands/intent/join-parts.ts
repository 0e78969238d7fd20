/**
 * Keeps both of two concurrent changes of one value. The later entry wins the merge, but it may only repeat parts that the other entry has
 * changed. A node that sees both entries takes each part from the entry where it is newer. The result is an ordinary change with the next
 * version after the winner. The versions of the parts only grow, so all nodes end with the same parts, in whatever order entries arrive.
 *
 * Two valid changes may add up to a harmful value, such as two SPF records. The winner then stays without the parts of that other change,
 * and its entry has the reason as its `conflict`.
 */
import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { digestOfValue } from '../../projections/intent/assertions.ts';
import { isByApply } from '../../projections/intent/change-kinds.ts';
import { type Entry, entriesOf, type Intent, subjectKey, timeOfVersion, versionOf } from '../../projections/intent/intent.ts';
import {
  joinMark,
  newestVersions,
  type PartVersions,
  pathOfEntry,
  storedEntry,
  versionsOf,
} from '../../projections/intent/part-versions.ts';
import { configurationWith } from '../configuration/configuration-with.ts';
import { zoneWarnings } from '../configuration/zone-warnings.ts';
import { domainTimesProblem } from '../servers/servers.ts';
import { effectsOf } from './intent-effects.ts';
import { type Configured, fittingEntries, liveEntries, withChanges } from './intent-values.ts';
import { isOtherWebhook } from './renamed-webhooks.ts';
import { joinedTree, treeOf, valueOfTree } from './value-parts.ts';

interface Merge {
  readonly before: Intent;
  /** With the entries of the merge, but without their effects. */
  readonly after: Configured;
  /** Also those that have lost. */
  readonly received: readonly Entry[];
}

/** `withSerials` adds the serials that the entries raise. */
export function* joinedChanges(
  { before, after, received }: Merge,
  withSerials: (entries: readonly IntentEntry[]) => IntentEntry[],
): Steps<readonly IntentChange[]> {
  const joined: Entry[] = [];
  for (const ofSubject of Map.groupBy(received, (entry) => subjectKey(entry)).values()) {
    const subject = ofSubject[0] as Entry;
    const entries = entriesOf(after.intent, subject);
    if (entries.every(({ parts }) => parts === undefined)) continue;
    const live = liveEntries(entries, after.at);
    const known = fittingEntries([...entriesOf(before, subject), ...ofSubject], after, subject);
    for (const winner of fittingEntries(live, after, subject).filter(({ parts }) => parts !== undefined)) {
      const rivals = known.filter((rival) => isRival(rival, winner, after));
      const result = yield* harmlessJoin(withVoidedSettings(winner, live, after), rivals, after);
      if (result !== undefined) joined.push(result);
    }
    yield;
  }
  return Array.from(Map.groupBy(joined, ({ change }) => change.version).values(), (entries) => changeOf(entries, withSerials));
}

/** A setting that is later than the whole subject applies by itself. Of two applied files, the later one states everything. */
function isRival(rival: Entry, winner: Entry, state: Configured): boolean {
  if (rival.superseded !== undefined || rival.until !== undefined || rival.change.version >= winner.change.version) return false;
  return !(isByApply(rival.change) && isByApply(winner.change)) && !isOtherWebhook(rival, winner) && treeOf(rival, state) !== undefined;
}

const nextTimeAfter = ({ change }: Entry): number => timeOfVersion(change.version) + 1;

/** The new version of a whole subject voids the settings that directly follow the winner, so its value must contain them. */
function withVoidedSettings(winner: Entry, live: readonly Entry[], state: Configured): Entry {
  const voided = live.filter(({ setting, change }) => setting !== undefined && timeOfVersion(change.version) <= nextTimeAfter(winner));
  return winner.setting === undefined ? voided.reduce((entry, other) => join(entry, other, versionsOf(other), state), winner) : winner;
}

/** `versions`: those of the other entry that count. Returns the same entry if the other has no newer part. */
function join(entry: Entry, other: Entry, versions: PartVersions, state: Configured): Entry {
  const [own, outer] = [versionsOf(entry), pathOfEntry(entry)];
  const parts = newestVersions([own, versions], outer);
  if (isSame(parts, newestVersions([own], outer))) return entry;
  const tree = joinedTree({ tree: treeOf(entry, state), versions: own }, { tree: treeOf(other, state), versions });
  return { ...entry, value: valueOfTree(tree, entry), parts };
}

/** Undefined: the winner needs no new version. */
function* harmlessJoin(winner: Entry, rivals: readonly Entry[], state: Configured): Steps<Entry | undefined> {
  const whole = rivals.reduce((entry, rival) => join(entry, rival, versionsOf(rival), state), winner);
  if (whole === winner) return undefined;
  const present = yield* harmsOf(winner, state);
  const isNew = (harm: string): boolean => !present.includes(harm);
  // A node that has accepted a forced change finds no harm in it, and so ends the conflict that its peer has found.
  const { conflict: _ended, ...complete } = whole;
  if (!(yield* harmsOf(whole, state)).some(isNew)) return complete;
  let result = winner;
  for (const rival of rivals) {
    const versions = Object.entries(versionsOf(rival));
    for (const version of new Set(versions.map(([, each]) => each).sort())) {
      const next = join(result, rival, Object.fromEntries(versions.map(([path, each]) => [path, each === version ? each : ''])), state);
      const conflict = next === result ? undefined : (yield* harmsOf(next, state)).find(isNew);
      result = conflict === undefined ? next : { ...result, conflict: result.conflict ?? conflict };
    }
  }
  return isSame(result, winner) ? undefined : result;
}

/** Why a command with this entry would be rejected. */
function* harmsOf(entry: Entry, state: Configured): Steps<readonly string[]> {
  const { events, suspended } = yield* effectsOf(withChanges(state, [changeOf([entry], (entries) => [...entries])]), [entry]);
  const guarded = zoneWarnings({ kind: 'setRecords' }, events, state).filter(({ isGuarded }) => isGuarded);
  const next = configurationWith(events, state);
  const slow = next && entry.section === 'domain' ? domainTimesProblem(next, entry.name) : undefined;
  return [...suspended.values(), ...guarded.map(({ message }) => message), ...(slow === undefined ? [] : [slow.error])];
}

/** Several nodes may join the same entries, which have one winning change. An undo belongs to the changes that were joined. */
function changeOf(joined: readonly Entry[], withSerials: (entries: readonly IntentEntry[]) => IntentEntry[]): IntentChange {
  const winner = joined[0] as Entry;
  const { version: replaced, node, at } = winner.change;
  const entries = withSerials(joined.map(({ change: _change, previous: _previous, ...entry }) => entry));
  const id = digestOfValue([replaced, entries]).slice(0, 12);
  const version = versionOf(nextTimeAfter(winner), joinMark + id.slice(joinMark.length));
  const reason = 'combines concurrent changes';
  return {
    id,
    version,
    node,
    at,
    actor: { kind: 'system', name: 'peer' },
    reason,
    entries: entries.map((entry) => storedEntry(entry, version)),
  };
}
