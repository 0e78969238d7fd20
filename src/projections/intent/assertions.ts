/**
 * An assertion records that a file was applied while a peer was unconfirmed, with a digest of each of its subjects. That peer may have
 * entries that `apply` would have replaced, if it had seen them:
 *
 *     an entry that differs from the newest assertion about its subject   result
 *     is later than the assertion                                         it holds
 *     is earlier, and of another `apply`                                  `commands/intent/restore-asserted.ts` replaces it
 *     is earlier, and of a command                                        it holds, and is a conflict
 *     is earlier, and has the keys of another signer                      the same: an operator may assert, and must not restore them
 *
 * An assertion competes with no other entry, so merging needs no rule for it. It is an entry of the section `serial`, under a name
 * that no zone can have, so it is neither listed nor reported as suspended. Its setting `repeated`
 * has the time of the last run with the same file.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import { memoize } from '../../base/memoize.ts';
import { sorted } from '../../base/plain-data.ts';
import { closestZoneName, ownerOfSet } from '../configuration/record-sets.ts';
import { matchesAny } from '../configuration/wildcards.ts';
import { isForeignKeySet } from '../keys/foreign-keys.ts';
import type { State } from '../state.ts';
import { isApplicable, kindOf } from './change-kinds.ts';
import { type Entry, type Intent, isVoid, type Subject, subjectKey, timeOfVersion, wholeEntry } from './intent.ts';
import { regionOfMove, targetOfName } from './intent-subjects.ts';

export const assertionPrefix = '.applied ';

const pruneScope = z.object({
  /** Of domains, regions, servers and webhooks. */
  sections: z.array(z.string()),
  /** Of records. */
  zones: z.array(z.string()),
  /** Omitted: all. */
  names: z.array(z.string()).optional(),
});
export type PruneScope = z.output<typeof pruneScope>;

const statement = z.object({
  /** Of the other fields. */
  digest: z.string(),
  /** By `subjectKey`, the digest of its value. */
  subjects: z.record(z.string(), z.string()),
  /** Where other subjects shall not exist. */
  prune: pruneScope.optional(),
});
export type Statement = z.output<typeof statement>;

const repetition = z.object({ digest: z.string(), count: z.int() });

export interface Assertion extends Statement {
  readonly name: string;
  /** The last recorded run, and how many came shortly before it. */
  readonly change: Entry['change'];
  readonly repetitions: number;
  /** As in versions. */
  readonly time: number;
}

export const digestOfValue = (value: unknown): string =>
  createHash('sha256')
    .update(JSON.stringify(sorted(value ?? null)))
    .digest('hex')
    .slice(0, 16);

/** Entries are immutable, and a statement may be large. */
const statementIn = memoize(({ value }: Entry): Statement | undefined => statement.safeParse(value).data);
const digestOfEntry = memoize(({ value }: Entry): string => digestOfStated(value));

/** No file states the permission of a DNS name for public addresses, or the headers of a command, so they never contradict a file. */
export function digestOfStated(value: unknown): string {
  const { public: isPublic, settings } = Object(value);
  if (settings?.health_check?.headers === undefined) return digestOfValue(isPublic ? { ...Object(value), public: undefined } : value);
  const { headers: _headers, ...check } = settings.health_check;
  // A region always has a check, and a name, which has regions, only if the file states one.
  const hasCheck = Object.keys(check).length > 0 || settings.regions === undefined;
  return digestOfValue({ ...Object(value), settings: { ...settings, health_check: hasCheck ? check : undefined } });
}

export const isAssertion = ({ section, name }: Subject): boolean => section === 'serial' && name.startsWith(assertionPrefix);

/** Newest first. `unrecorded`: by name, the times of later runs. */
export function assertionsIn(intent: Intent, unrecorded?: ReadonlyMap<string, number>): readonly Assertion[] {
  const assertions: Assertion[] = [];
  for (const [name, entries] of intent.get('serial') ?? []) {
    const whole = name.startsWith(assertionPrefix) ? wholeEntry(entries) : undefined;
    const stated = whole && statementIn(whole);
    if (whole === undefined || stated === undefined) continue;
    const last = entries.find((entry) => entry.setting === 'repeated' && !isVoid(entries, entry));
    const { digest, count = 0 } = repetition.safeParse(last?.value).data ?? {};
    const { change } = last !== undefined && digest === stated.digest ? last : whole;
    const time = Math.max(timeOfVersion(change.version), unrecorded?.get(name) ?? 0);
    assertions.push({ ...stated, name, change, repetitions: count, time });
  }
  return assertions.sort((a, b) => b.time - a.time || (a.name < b.name ? -1 : 1));
}

/** Regions and webhooks belong to no name. */
export function belongsTo(names: readonly string[] | undefined, { section, name }: Subject): boolean {
  if (names === undefined) return true;
  if (section === 'record') return matchesAny(ownerOfSet(name), names);
  return (section === 'domain' || section === 'server') && matchesAny(targetOfName(name).service, names);
}

type Judged = Pick<State, 'intent' | 'configuration'>;

function isPruned({ sections, zones, names }: PruneScope, subject: Subject, { configuration }: Judged): boolean {
  if (!belongsTo(names, subject)) return false;
  if (subject.section !== 'record') return sections.includes(subject.section);
  return configuration !== undefined && zones.includes(closestZoneName(configuration.zones, ownerOfSet(subject.name)) ?? '');
}

const definesSubject = (entry: Entry | undefined): boolean => entry !== undefined && entry.value !== null && entry.value !== 'removed';

/** The assertion that an entry contradicts, although it is earlier. `entries`: all of its subject. */
export function contradictedBy(
  entry: Entry,
  entries: readonly Entry[],
  assertions: readonly Assertion[],
  state: Judged,
): Assertion | undefined {
  if (entry.superseded !== undefined || entry.until !== undefined || isVoid(entries, entry)) return undefined;
  // A file states a place in the lists of its regions.
  const region = kindOf(entry) === 'command' ? regionOfMove(entry) : undefined;
  const subject = region === undefined ? entry : { section: 'region', name: region };
  const key = subjectKey(subject);
  const newest = assertions.find(({ subjects, prune }) => key in subjects || (prune !== undefined && isPruned(prune, subject, state)));
  if (newest === undefined || timeOfVersion(entry.change.version) >= newest.time) return undefined;
  if (region !== undefined) return newest;
  const digest = newest.subjects[key];
  // Without an entry of the whole subject, an agent or a configuration file defines it.
  if (digest === undefined) return definesSubject(entry) && (wholeEntry(entries)?.value ?? null) !== null ? newest : undefined;
  const differs = entry.setting === undefined ? digestOfEntry(entry) !== digest : entry.value !== null;
  return differs ? newest : undefined;
}

/** A stored entry may not show whether `apply` made it. That is likely if the same token made both. */
export function yieldsTo(entry: Entry, { change }: Assertion): boolean {
  if (isForeignKeySet(entry)) return false;
  const kind = kindOf(entry);
  return kind === 'apply' || (kind === 'unknown' && entry.change.actor?.name === change.actor?.name);
}

/** The entries of each subject that an applied file can define. */
export function* applicableSubjects(intent: Intent): Generator<readonly Entry[]> {
  for (const [section, subjects] of intent) if (isApplicable({ section, name: '' })) yield* subjects.values();
}

export interface Conflict {
  readonly entry: Entry;
  readonly assertion: Assertion;
}

/** A conflict ends with the next change of its subject. */
export function conflictsIn(state: Judged): readonly Conflict[] {
  const assertions = assertionsIn(state.intent);
  const conflicts: Conflict[] = [];
  for (const entries of assertions.length === 0 ? [] : applicableSubjects(state.intent)) {
    for (const entry of entries) {
      const assertion =
        kindOf(entry) === 'apply' && !isForeignKeySet(entry) ? undefined : contradictedBy(entry, entries, assertions, state);
      if (assertion !== undefined && !yieldsTo(entry, assertion)) conflicts.push({ entry, assertion });
    }
  }
  return conflicts;
}

/** Such as `by alice on ns1 at 2026-12-27T12:00:00Z`. */
export function authorText({ actor, node, at }: Entry['change']): string {
  return `${actor === undefined ? '' : `by ${actor.name} `}on ${node} at ${formatTime(at).replace(/\.\d+Z$/, 'Z')}`;
}
