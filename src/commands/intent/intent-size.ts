/**
 * Keeps the intent within the memory of a node. Sizes are those of JSON.
 *
 *     what                                    beyond its limit
 *     subjects, tombstones included           a change that adds one is rejected
 *     values of domains, regions, servers     a change that adds bytes is rejected
 *       and records
 *     their earlier values, kept for an undo  those of the oldest changes are dropped, within a minute
 *
 * Changes of peers are never rejected for these limits: the nodes would differ for ever.
 */

import { memoize } from '../../base/memoize.ts';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import { jsonBytes } from '../../base/values/json-bytes.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { allEntries, type Entry, entriesOf, type Intent, rivalOf, subjectsIn } from '../../projections/intent/intent.ts';
import { isOfFile } from '../../projections/intent/intent-subjects.ts';
import type { State } from '../../projections/state.ts';
import type { Rejection } from '../command.ts';
import type { Valued } from './intent-values.ts';

const mebibyte = 1024 * 1024;

export interface IntentLimits {
  readonly subjectsMax: number;
  readonly valueBytesMax: number;
  readonly earlierBytesMax: number;
}

/** `earlierBytesMax` must not shrink, or changes in a stored log could no longer be undone. */
const intentLimits: IntentLimits = { subjectsMax: 100_000, valueBytesMax: 256 * mebibyte, earlierBytesMax: 60 * mebibyte };

/** The number of subjects limits such values, so they are always accepted and always kept. */
const smallBytesMax = 1024;

export function* beyondLimit(
  entries: readonly IntentEntry[],
  { intent }: Pick<State, 'intent'>,
  limits = intentLimits,
): Steps<Rejection | undefined> {
  return tooManySubjects(entries, intent, limits) ?? (yield* tooManyBytes(entries, intent, limits));
}

/** Overrides, drains, aborts, revocations and cancellations are accepted at any size. */
function tooManySubjects(entries: readonly IntentEntry[], intent: Intent, { subjectsMax }: IntentLimits): Rejection | undefined {
  const added = entries.filter(
    (entry) =>
      !/override|drain|abort|revocation|revoked|block|cancelled|serial/.test(entry.section) && entriesOf(intent, entry).length === 0,
  );
  if (added.length === 0 || subjectsIn(intent) + added.length <= subjectsMax) return undefined;
  const error = `the limit of ${subjectsMax} subjects that were ever changed at run time is reached`;
  return { rejected: 'too-many-changes', error, remedy: 'add new names and servers to the configuration file' };
}

function* tooManyBytes(entries: readonly IntentEntry[], intent: Intent, { valueBytesMax }: IntentLimits): Steps<Rejection | undefined> {
  const sizes = yield* mapInSteps(entries, valueBytes);
  if (sizes.every((size) => size <= smallBytesMax)) return undefined;
  const added = entries.reduce((sum, entry) => sum + valueBytes(entry) - valueBytes(rivalOf(entriesOf(intent, entry), entry)), 0);
  let bytes = added;
  for (const entry of allEntries(intent)) bytes += valueBytes(entry);
  if (added <= 0 || bytes <= valueBytesMax) return undefined;
  const error = `the names, regions, servers and records that were set at run time would have ${bytes} bytes, the maximum is ${valueBytesMax}`;
  return { rejected: 'change-too-large', error, remedy: 'remove large records that are no longer needed' };
}

const valueBytes = (entry: IntentEntry | undefined): number => (entry !== undefined && isOfFile(entry) ? bytesOf(entry) : 0);

/** Entries and their earlier values are immutable. */
const bytesOf = memoize(({ value }: Valued): number => jsonBytes(value));

/** The newest change that has large earlier values can always be undone. */
export function* compactIntent({ intent }: Pick<State, 'intent'>, { earlierBytesMax } = intentLimits): Steps<readonly NewEvent[]> {
  const changes = new Map<string, { readonly change: Entry['change']; readonly bytes: number }>();
  for (const entry of allEntries(intent)) {
    const { change, previous } = entry;
    if (previous === undefined || !isOfFile(entry)) continue;
    changes.set(change.id, { change, bytes: (changes.get(change.id)?.bytes ?? 0) + bytesOf(previous) });
    yield;
  }
  const large = [...changes.values()].filter(({ bytes }) => bytes > smallBytesMax);
  const dropped: string[] = [];
  let keptBytes = 0;
  for (const { change, bytes } of large.sort((a, b) => (a.change.version < b.change.version ? 1 : -1))) {
    if (keptBytes > 0 && keptBytes + bytes > earlierBytesMax) dropped.push(change.id);
    keptBytes += bytes;
  }
  return dropped.length === 0 ? [] : [{ type: 'intent.compacted', data: { changes: dropped } }];
}
