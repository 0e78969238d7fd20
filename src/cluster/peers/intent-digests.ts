/**
 * Digests of the shared intent, by which two peers find the entries that only one of them has. Subjects are spread over buckets by a hash
 * of their name. The digest of a bucket is the sum of the hashes of its entries, so a change updates it without reading the others.
 */
import { createHash } from 'node:crypto';
import { subjectsOf } from '../../commands/intent/intent-effects.ts';
import type { Event } from '../../events/event.ts';
import { changesIn, type Entry, entriesOf, type Intent, isShared, type Subject, subjectKey } from '../../projections/intent/intent.ts';
import { sectionsOfFile } from '../../projections/intent/intent-subjects.ts';

export const bucketCount = 256;
const modulus = 2 ** 48;

export interface IntentDigests {
  /** Called after each event. */
  evolve(event: Event): void;
  buckets(): readonly number[];
  /** Equal on nodes with the same intent. */
  root(): number;
  entriesIn(buckets: readonly number[]): readonly Entry[];
}

const hashOf = (text: string): number => createHash('sha256').update(text).digest().readUIntBE(0, 6);
const sumOf = (hashes: readonly number[]): number => hashes.reduce((sum, hash) => (sum + hash) % modulus, 0);

export const bucketOf = (subject: Subject): number => hashOf(subjectKey(subject)) % bucketCount;

/** Nothing is computed before the first use, so a node without peers pays nothing. */
export function createIntentDigests(intent: Intent): IntentDigests {
  const sums = new Array<number>(bucketCount).fill(0);
  const hashes = Array.from(sums, () => new Map<string, Subject & { readonly hash: number }>());
  let isUsed = false;

  function changed({ section, name }: Subject): void {
    const subject = { section, name };
    if (!isUsed || !isShared(subject)) return;
    const key = subjectKey(subject);
    const bucket = bucketOf(subject);
    const hashOfEntry = ({ setting = '', change, superseded }: Entry) => hashOf(`${key} ${setting} ${change.version} ${!superseded}`);
    const hash = sumOf(entriesOf(intent, subject).map(hashOfEntry));
    sums[bucket] = sumOf([sums[bucket] ?? 0, hash, modulus - (hashes[bucket]?.get(key)?.hash ?? 0)]);
    hashes[bucket]?.set(key, { section, name, hash });
  }

  function buckets(): readonly number[] {
    if (isUsed) return sums;
    isUsed = true;
    for (const [section, subjects] of intent) for (const name of subjects.keys()) changed({ section, name });
    return sums;
  }

  return {
    evolve(event) {
      // A file may supersede entries.
      if (event.type === 'configuration.applied') for (const subject of subjectsOf(intent, sectionsOfFile)) changed(subject);
      for (const { entries } of changesIn(event)) for (const entry of entries) changed(entry);
    },
    buckets,
    root: () => sumOf(buckets()),
    entriesIn(wanted) {
      buckets();
      return [...new Set(wanted)].flatMap((bucket) => [...(hashes[bucket]?.values() ?? [])].flatMap((each) => entriesOf(intent, each)));
    },
  };
}
