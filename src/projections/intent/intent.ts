/**
 * Stores the intent, which is what operators have requested. The intent has the winning entry for each subject, and for each setting of a
 * subject. Merging is commutative, associative and idempotent. So overwatches that have received the same entries hold the same intent, in
 * whatever order and however often the entries arrived.
 *
 *     section     of two entries for one key, the winner is
 *     serial      the greater value, then the greater version
 *     peer        a removal, then the greater version
 *     any other   the greater version, then the copy that a file has superseded
 *
 * A winner does not take the parts that a concurrent entry has changed: `commands/intent/join-parts.ts`.
 *
 * Tombstones are kept for ever, so a node that returns after any absence revives nothing that was deleted. An entry also has the earlier
 * value of its subject, for `undo`. The earlier value affects neither a merge nor the digests that peers compare, so each node may drop
 * that value by itself. `commands/intent/intent-effects.ts` applies the entries.
 */

import type { Mutable } from '../../base/mutable.ts';
import type { Event } from '../../events/event.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { type PartedEntry, partedEntry, storedEntry } from './part-versions.ts';

/** The sections that this release knows. */
export type Section =
  | 'override'
  | 'local-override'
  | 'cordon'
  | 'drain'
  | 'address-drain'
  | 'shift'
  | 'shift-abort'
  | 'freeze'
  | 'primary'
  | 'revocation'
  | 'forgotten-agent'
  | 'agent-token'
  | 'cluster'
  | 'gossip-key'
  | 'rekey'
  | 'api-token'
  | 'revoked-api-token'
  | 'cancelled-invitations'
  | 'network'
  | 'latency'
  | 'server'
  | 'forced-check'
  | 'domain'
  | 'region'
  | 'place'
  | 'record'
  | 'zone'
  | 'challenge'
  | 'webhook'
  | 'provider-token'
  | 'status-page'
  | 'token-rule'
  | 'token-block'
  | 'peer'
  | 'serial'
  | 'upgrade';

export interface Entry extends PartedEntry {
  readonly change: Omit<IntentChange, 'entries'>;
}

/** section -> name -> the entries of the subject. A list is replaced, never changed in place. */
export type Intent = ReadonlyMap<string, ReadonlyMap<string, readonly Entry[]>>;

export type Subject = Pick<IntentEntry, 'section' | 'name'>;

/** A change with its first entries only. */
export interface ListedChange extends IntentChange {
  /** The number of all its entries that this node received with it. */
  readonly count: number;
  /** The event that recorded it. */
  readonly position: number;
}

export interface ChangeHistory {
  /** The greatest time of all versions. */
  readonly clock: number;
  /** The newest changes, oldest first. */
  readonly changes: readonly ListedChange[];
}

export const noHistory: ChangeHistory = { clock: 0, changes: [] };

const listedChangesMax = 1_000;
export const listedEntriesMax = 5;

export function subjectKey({ section, name }: Subject): string {
  return `${section} ${name}`;
}

export function subjectOfKey(key: string): Subject {
  const [section = ''] = key.split(' ', 1);
  return { section, name: key.slice(section.length + 1) };
}

export function entriesOf(intent: Intent, { section, name }: Subject): readonly Entry[] {
  return intent.get(section)?.get(name) ?? [];
}

/** The entry of the whole subject. */
export function wholeEntry(entries: readonly Entry[]): Entry | undefined {
  return entries.find(({ setting }) => setting === undefined);
}

export function* allEntries(intent: Intent): Generator<Entry> {
  for (const section of intent.values()) for (const entries of section.values()) yield* entries;
}

export function subjectsIn(intent: Intent): number {
  return [...intent.values()].reduce((sum, { size }) => sum + size, 0);
}

/** Whether peers receive the entry. */
export const isShared = ({ section }: Subject): boolean => section !== 'local-override' && section !== 'upgrade';

/** `mutes.ts` explains why mutes are among the serials. */
export const mutePrefix = '.mute ';
export const isMute = ({ section, name }: Subject): boolean => section === 'serial' && name.startsWith(mutePrefix);

/** `agents/log-readers.ts` has the value of such a serial. */
export const logReaderPrefix = '.log-reader ';
const isOfLogReader = ({ section, name }: Subject): boolean => section === 'serial' && name.startsWith(logReaderPrefix);

/** `handovers.ts` has the value of such a serial. */
export const handoverPrefix = '.handover ';
export const isHandover = ({ section, name }: Subject): boolean => section === 'serial' && name.startsWith(handoverPrefix);

/** Such a serial ends the hold of an outlier: `commands/primaries/automatic-failback.ts`. */
export const holdPrefix = '.hold ';
export const isEndOfHold = ({ section, name }: Subject): boolean => section === 'serial' && name.startsWith(holdPrefix);

/** The subject as users see it. */
export function shownSubject({ section, name }: Subject): Subject {
  if (isHandover({ section, name })) return { section: 'handover', name: name.slice(handoverPrefix.length) };
  if (isEndOfHold({ section, name })) return { section: 'hold', name: name.slice(holdPrefix.length) };
  if (isOfLogReader({ section, name })) return { section: 'log-reader', name: name.slice(logReaderPrefix.length) };
  return isMute({ section, name }) ? { section: 'mute', name: name.slice(mutePrefix.length) } : { section, name };
}

/** Whether an operator requested the entry; serials only follow from others, and a member announces its API and the clock of a shift by itself. */
export const isRequested = ({ section, name, setting }: Pick<IntentEntry, 'section' | 'name' | 'setting'>): boolean =>
  shownSubject({ section, name }).section !== 'serial' &&
  section !== 'upgrade' &&
  !(section === 'peer' && setting === 'api') &&
  !(section === 'shift' && setting === 'clock');

export const timeOfVersion = (version: string): number => Number(version.slice(0, version.indexOf('-')));

export const versionOf = (time: number, origin: string): string => `${String(time).padStart(15, '0')}-${origin}`;

/** A time after all versions that this node has seen, whatever the clocks show. `change-time.ts` has the time of a real version. */
export function nextTime({ history, at }: { readonly history: ChangeHistory; readonly at: number }): number {
  return Math.max(at, history.clock + 1);
}

/** Implements the table above. */
export function wins(entry: Entry, over: Entry | undefined): boolean {
  if (over === undefined) return true;
  if (entry.change.version === over.change.version) return entry.superseded !== undefined && over.superseded === undefined;
  return rankOf(entry) === rankOf(over) ? entry.change.version > over.change.version : rankOf(entry) > rankOf(over);
}

function rankOf({ section, value }: Entry): number {
  if (section === 'serial') return typeof value === 'number' ? value : 0;
  return section === 'peer' && value === null ? 1 : 0;
}

/** The entry that this one competes with. */
export function rivalOf(entries: readonly Entry[], { setting }: IntentEntry): Entry | undefined {
  return entries.find((entry) => entry.setting === setting);
}

/** Each node has its own copy of the times of an entry. `cluster/peers/expiries.ts` decides when that of a peer replaces it. */
export function correctsExpiry(entry: Entry, rival: Entry | undefined): boolean {
  return entry.change.version === rival?.change.version && entry.until !== rival.until && entry.superseded === rival.superseded;
}

/** The entries of a subject after the merge; the same list if the entry lost. */
export function withEntry(entries: readonly Entry[], entry: Entry): readonly Entry[] {
  const rival = rivalOf(entries, entry);
  if (!wins(entry, rival) && !correctsExpiry(entry, rival)) return entries;
  const merged = [...entries.filter((each) => each !== rival), entry];
  // Each order has new values, so void ones would accumulate. The entry that made them void stays.
  return entry.section === 'challenge' ? merged.filter((each) => !isVoid(merged, each)) : merged;
}

/** Whether a newer entry of the whole subject makes this one void. */
export function isVoid(entries: readonly Entry[], { change }: Entry): boolean {
  return change.version < (wholeEntry(entries)?.change.version ?? '');
}

export function entriesIn({ entries, ...change }: IntentChange): readonly Entry[] {
  return entries.map((entry) => ({ ...partedEntry(entry, change.version), change }));
}

/** The inverse of `entriesIn`. */
export function changesOf(entries: Iterable<Entry>): IntentChange[] {
  const changes = new Map<string, IntentChange>();
  for (const { change, ...entry } of entries)
    changes.getOrInsertComputed(change.version, () => ({ ...change, entries: [] })).entries.push(storedEntry(entry, change.version));
  return [...changes.values()];
}

export function mergeInto(intent: Mutable<Intent>, changes: readonly IntentChange[]): Mutable<Intent> {
  for (const entry of changes.flatMap(entriesIn)) {
    const section = intent.getOrInsertComputed(entry.section, () => new Map<string, readonly Entry[]>());
    section.set(entry.name, withEntry(section.get(entry.name) ?? [], entry));
  }
  return intent;
}

export function copyOfIntent(intent: Intent): Mutable<Intent> {
  return new Map(Array.from(intent, ([section, subjects]) => [section, new Map(subjects)]));
}

/** Returns a test for whether the history would gain a change. Changes that lost are listed too. */
export function isNewTo({ changes }: ChangeHistory): (change: IntentChange) => boolean {
  const oldest = changes.length < listedChangesMax ? '' : (changes[0]?.version ?? '');
  return ({ id, version, entries }) =>
    version > oldest && entries.some(isRequested) && !changes.some((listed) => listed.id === id && listed.version >= version);
}

export function historyAfter(history: ChangeHistory, changes: readonly IntentChange[], position: number): ChangeHistory {
  const clock = changes.reduce((latest, { version }) => Math.max(latest, timeOfVersion(version)), history.clock);
  const added = changes.filter(isNewTo(history)).map(({ entries, ...change }): ListedChange => {
    const requested = entries.filter(isRequested);
    return { ...change, entries: requested.slice(0, listedEntriesMax), count: requested.length, position };
  });
  const byVersion = (a: ListedChange, b: ListedChange) => (a.version < b.version ? -1 : 1);
  const newest = new Map(added.sort(byVersion).map((change) => [change.id, change]));
  const all = [...history.changes.filter(({ id }) => !newest.has(id)), ...newest.values()];
  return { clock, changes: all.sort(byVersion).slice(-listedChangesMax) };
}

const noChanges: readonly IntentChange[] = [];

/** The changes that the event records. */
export function changesIn(event: Event): readonly IntentChange[] {
  if (event.type === 'intent.changed') return [event.data.change];
  return event.type === 'intent.merged' ? event.data.changes : noChanges;
}

/** Whether the event records an entry of the section. */
export function changesSection(event: Event, section: Section): boolean {
  return changesIn(event).some(({ entries }) => entries.some((entry) => entry.section === section));
}
