/**
 * Adds and removes values of ACME challenges. A removal is recorded also for a value that this node lacks: a peer may have it, and the
 * record of the command prevents a replay.
 */

import type { IntentEntry } from '../../events/intent/intent.ts';
import { closestZoneName, hasRecordSet, ownerOfSet } from '../../projections/configuration/record-sets.ts';
import { challengePrefix, challengesIn, challengesOf, isChallengeName, isChallengeValue } from '../../projections/intent/challenges.ts';
import { entriesOf, type Subject } from '../../projections/intent/intent.ts';
import type { Rejection } from '../command.ts';
import type { ChallengeChange, ChangeChallenges } from './challenge-commands.ts';
import type { Configured } from './intent-values.ts';

/** I9 */
export const challengeLimits = {
  lifetimeMs: 3_600_000,
  /** Values of one holder at one name, of all holders at one name, and of one holder at all names. */
  ofSubjectMax: 16,
  ofNameMax: 128,
  ofHolderMax: 1_000,
  /** Names that one holder has ever used: their tombstones stay. */
  namesMax: 10_000,
  /** Entries of a subject, after which one tombstone replaces those of removed and expired values. */
  entriesMax: 48,
} as const;

export function challengeEntries({ holder, changes }: ChangeChallenges, state: Configured): readonly IntentEntry[] | Rejection {
  const byName = new Map<string, ChallengeChange[]>();
  for (const change of changes) {
    const problem = problemOf(change, state);
    if (problem !== undefined) return { rejected: 'invalid-challenge', ...problem };
    byName.getOrInsertComputed(change.name, () => []).push(change);
  }
  const entries = [...byName].flatMap(([name, ofName]) =>
    subjectEntries({ section: 'challenge', name: `${name} ${holder}` }, ofName, state),
  );
  return beyondLimits(holder, entries, state) ?? entries;
}

function problemOf(
  { action, name, value }: ChallengeChange,
  { configuration: active }: Configured,
): Omit<Rejection, 'rejected'> | undefined {
  if (!isChallengeName(name))
    return { error: `${name} is not the name of a challenge`, remedy: `use ${challengePrefix}NAME, without "*." for a wildcard` };
  if (value !== undefined && !isChallengeValue(value))
    return { error: 'the value is not 1 to 100 printable ASCII characters', remedy: 'send the value that the ACME client computed' };
  const zone = closestZoneName(active.zones, name);
  if (zone === undefined)
    return { error: `${name} is in no zone of this overwatch`, remedy: 'add its zone with "opengslb zones add", or to dns.zones' };
  if (action === 'remove') return undefined;
  const { zones } = active.configuration.dns;
  const remedy = 'remove that record, or set the challenge where it leads';
  if (hasRecordSet(zones, `${name} CNAME`)) return { error: `${name} has a CNAME record`, remedy };
  for (let above = name; above !== zone; above = above.slice(above.indexOf('.') + 1)) {
    if (hasRecordSet(zones, `${above} NS`)) return { error: `an NS record delegates ${above} to other nameservers`, remedy };
  }
  const isBalanced = active.domains.has(name) || active.aliases.has(name);
  return isBalanced ? { error: `${name} is a load-balanced name`, remedy: 'remove that name or alias' } : undefined;
}

function subjectEntries(subject: Subject, changes: readonly ChallengeChange[], { intent, at }: Configured): readonly IntentEntry[] {
  const known = entriesOf(intent, subject);
  const entries = new Map<string | undefined, IntentEntry>();
  const add = (value: string, until: number) => entries.set(value, { ...subject, setting: value, value: true, until });
  const removeAll = () => {
    entries.clear();
    entries.set(undefined, { ...subject, value: null });
  };
  if (known.length >= challengeLimits.entriesMax) {
    removeAll();
    for (const { value, until } of challengesOf(known, at)) add(value, until);
  }
  for (const { action, value } of changes) {
    if (value === undefined) removeAll();
    else if (action === 'add') add(value, at + challengeLimits.lifetimeMs);
    else entries.set(value, { ...subject, setting: value, value: null });
  }
  return [...entries.values()];
}

function beyondLimits(holder: string, entries: readonly IntentEntry[], { intent, at }: Configured): Rejection | undefined {
  const { ofSubjectMax, ofNameMax, ofHolderMax, namesMax } = challengeLimits;
  const beyond = (limit: string, remedy = 'remove challenges, or wait until they expire'): Rejection => ({
    rejected: 'too-many-changes',
    error: `the limit of ${limit} is reached`,
    remedy,
  });
  const isOwn = (subject: string) => subject === `${ownerOfSet(subject)} ${holder}`;
  const names = new Set([...(intent.get('challenge')?.keys() ?? []), ...entries.map(({ name }) => name)].filter(isOwn));
  if (names.size > namesMax && entries.some((entry) => entriesOf(intent, entry).length === 0))
    return beyond(`${namesMax} names for ${holder}`, 'use another key or token');

  const added = entries.filter(({ value }) => value !== null).map(({ name }) => ({ name: ownerOfSet(name), holder }));
  if (added.length === 0) return undefined;
  const kept = challengesIn(intent, at).filter(
    (each) => !entries.some(({ name, setting = each.value }) => setting === each.value && name === `${each.name} ${each.holder}`),
  );
  const all = [...kept, ...added];
  const own = all.filter((each) => each.holder === holder);
  if (own.length > ofHolderMax) return beyond(`${ofHolderMax} challenges for ${holder}`);
  for (const { name } of added) {
    if (own.filter((each) => each.name === name).length > ofSubjectMax) return beyond(`${ofSubjectMax} values at ${name} for ${holder}`);
    if (all.filter((each) => each.name === name).length > ofNameMax) return beyond(`${ofNameMax} values at ${name}`);
  }
  return undefined;
}
