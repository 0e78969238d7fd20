/**
 * Gives the entries of a command the versions of their parts (`projections/intent/part-versions.ts`), and reverts such parts.
 *
 *     the command                                        gets the version of the change
 *     changes a value, as `records add` or `names set`   each part that differs, or that the command names
 *     creates or replaces a name                         everything but the regions that it has neither listed nor dropped
 *     creates, replaces or removes anything else         everything
 *
 * A concurrent `add` brings a server, which needs its region. So only a change that knew the region removes it.
 */
import { isPlainObject, isSame } from '../../base/plain-data.ts';
import type { IntentEntry, Json } from '../../events/intent/intent.ts';
import { isApplicable } from '../../projections/intent/change-kinds.ts';
import { allEntries, type Entry, entriesIn, entriesOf, isVoid, rivalOf, subjectKey } from '../../projections/intent/intent.ts';
import {
  hasPartOf,
  isJoined,
  isWithin,
  newestVersions,
  type PartedEntry,
  type PartVersions,
  pathOfEntry,
  versionAt,
  versionsOf,
} from '../../projections/intent/part-versions.ts';
import { subjectLabel } from '../../projections/intent/subject-label.ts';
import type { Command, Rejection } from '../command.ts';
import type { Configured } from './intent-values.ts';
import { earlierWebhookPath } from './renamed-webhooks.ts';
import { changedPaths, joinedTree, type Tree, treeAt, treeOf, valueOfTree } from './value-parts.ts';

/** Removed parts keep their versions. Beyond this number, the older half counts as one change. */
const partsMax = 200;
const regionsPath = '/settings/regions';

function isPartial(command: Command, entry: IntentEntry, { intent }: Configured): boolean {
  if (command.kind === 'setRecords') return (command.only ?? command.read) !== undefined;
  if (command.kind === 'changeAtRunTime') return command.change.action === 'update';
  if (command.kind === 'addName') return entry.section !== 'record';
  if (command.kind === 'undoChange') return rivalOf(entriesOf(intent, entry), entry)?.parts !== undefined;
  return ['updateServer', 'changeNamedServer', 'changeHost', 'setWebhook', 'setStatusPage'].includes(command.kind);
}

/** Implements the table above. `state`: before the command. */
export function withPartVersions(entry: IntentEntry, command: Command, version: string, state: Configured): PartedEntry {
  const { section, value, previous, until } = entry;
  const hasParts = (isApplicable(entry) || section === 'status-page') && (isPlainObject(value) || (section === 'record' && value !== null));
  if (!hasParts || previous === undefined || until !== undefined) return entry;
  const isChange = isPartial(command, entry, state);
  if (!isChange && section !== 'domain') return entry;
  const [before, after] = [treeOf({ ...entry, value: previous.value }, state), treeOf(entry, state)];
  const outer = pathOfEntry(entry);
  const known = newestVersions(entriesOf(state.intent, entry).map(versionsOf), outer);
  if (before === undefined && section === 'webhook')
    return { ...entry, parts: { '': version, [earlierWebhookPath]: versionAt(known, '') } };
  // A file may create thousands of names.
  if (before === undefined && (section !== 'domain' || !isChange)) return entry;
  const parts =
    isChange && before !== undefined
      ? newestVersions([known, withVersion(pathsOfChange(before, after, outer, command), version)], outer)
      : { [outer]: version, ...newestVersions([known, withVersion(statedRegions(before, after), version)], regionsPath) };
  return isSame(parts, { [outer]: version }) ? entry : { ...entry, parts: limited(parts, outer) };
}

const withVersion = (paths: readonly string[], version: string): PartVersions => Object.fromEntries(paths.map((path) => [path, version]));

function pathsOfChange(before: Tree, after: Tree, outer: string, command: Command): readonly string[] {
  const changed = changedPaths(treeAt(before, outer), treeAt(after, outer), outer);
  const named = command.kind === 'changeAtRunTime' && 'settings' in command.change ? leafPaths(command.change.settings, '/settings') : [];
  const repeated = named.filter((path) => isWithin(path, outer) && !changed.some((each) => isWithin(each, path)));
  return changed.length + repeated.length === 0 ? [outer] : [...changed, ...repeated];
}

function leafPaths(value: unknown, path: string): readonly string[] {
  if (!isPlainObject(value)) return value === undefined ? [] : [path];
  return Object.entries(value).flatMap(([name, inner]) => leafPaths(inner, `${path}/${encodeURIComponent(name)}`));
}

function statedRegions(...trees: readonly Tree[]): readonly string[] {
  return [`${regionsPath}/#`, ...trees.flatMap((tree) => changedPaths(undefined, treeAt(tree, regionsPath), regionsPath))];
}

function limited(parts: PartVersions, outer: string): PartVersions {
  const versions = Object.values(parts).sort();
  return versions.length <= partsMax ? parts : newestVersions([parts, { [outer]: versions.at(-partsMax / 2) ?? '' }], outer);
}

/** The value of `present`, with the parts in which `after` differs from `before`. */
export function withDifference(present: IntentEntry, before: IntentEntry, after: IntentEntry, state: Configured): Json {
  const tree = treeOf(after, state);
  const versions = withVersion(changedPaths(treeOf(before, state), tree, ''), 'newer');
  return valueOfTree(joinedTree({ tree: treeOf(present, state), versions: {} }, { tree, versions }), present);
}

/** The entries that revert the parts of a change in the values of later or concurrent changes, and keep the other parts. */
export function revertedParts(id: string, state: Configured): readonly IntentEntry[] | Rejection {
  const change = state.history.changes.find((each) => each.id === id);
  if (change === undefined) return [];
  const reverted: IntentEntry[] = [];
  for (const holder of allEntries(state.intent)) {
    if (holder.change.id === id || !hasPartOf(holder, change.version)) continue;
    if (holder.superseded !== undefined || isVoid(entriesOf(state.intent, holder), holder)) continue;
    const undone = entriesIn(change).find((entry) => subjectKey(entry) === subjectKey(holder) && entry.setting === holder.setting);
    if (undone?.parts !== undefined && undone.previous !== undefined) reverted.push(revertedEntry(holder, undone, state));
    else if (isJoined(holder.change)) {
      const error = `change ${id} was merged with a concurrent change of ${subjectLabel(holder)}, so it has no undo`;
      return { rejected: 'final-change', error, remedy: 'set the earlier values again' };
    }
  }
  return reverted;
}

function revertedEntry(holder: Entry, undone: Entry, state: Configured): IntentEntry {
  const { section, name, setting, value, file } = holder;
  const isUndone = Object.entries(versionsOf(holder)).map(([path, version]) => [path, version === undone.change.version ? version : '']);
  const earlier = { tree: treeOf({ ...undone, value: undone.previous?.value ?? null }, state), versions: Object.fromEntries(isUndone) };
  const tree = joinedTree({ tree: treeOf(holder, state), versions: {} }, earlier);
  return { section, name, ...(setting && { setting }), value: valueOfTree(tree, holder), previous: { value }, ...(file && { file }) };
}
