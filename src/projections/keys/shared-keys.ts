/**
 * Gossip keys in the intent. Each key has an entry that installs or removes it, and the entry `primary` names the one that encrypts. An entry
 * lists the keys of its origin, so that overwatches with a gossip of their own do not follow it.
 */
import { z } from 'zod';
import type { Actor, DataOf } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { gossipKeyRotated } from '../../events/keys/gossip-keys.ts';
import { secretDigest } from '../agents/shared-tokens.ts';
import { type Intent, wholeEntry } from '../intent/intent.ts';

const section = 'gossip-key';
const keyChange = z.object({ ...gossipKeyRotated.data.shape, secret: secretDigest.optional() });
const safeOrder = ['installed', 'used', 'removed'];

export interface SharedKeyChange extends z.output<typeof keyChange> {
  /** Differs for each entry and version. */
  readonly id: string;
  readonly actor: Actor | undefined;
}

/** `secret`: the digest of the key, unless it is removed. A key that is used is installed too, whatever was removed before. */
export function gossipKeyEntries(data: DataOf<'gossip_key.rotated'>, secret: string | undefined): readonly IntentEntry[] {
  const value = { ...data, ...(secret !== undefined && { secret }) };
  if (data.action !== 'used') return [{ section, name: data.fingerprint, value }];
  return [
    { section, name: 'primary', value },
    { section, name: data.fingerprint, value: { ...value, action: 'installed' } },
  ];
}

/** The changes that concern a node with the keys `own`, in the order in which they lock no member out. */
export function keyChangesFor(intent: Intent, own: readonly string[]): readonly SharedKeyChange[] {
  const all = [...(intent.get(section)?.values() ?? [])].flatMap((entries): readonly SharedKeyChange[] => {
    const entry = wholeEntry(entries);
    const value = keyChange.safeParse(entry?.value).data;
    return entry && value ? [{ ...value, id: `${entry.change.version} ${entry.name}`, actor: entry.change.actor }] : [];
  });
  const related = new Set(own);
  const changes = new Set<SharedKeyChange>();
  // The iteration also visits the keys that it adds: a node may have missed several rotations.
  for (const key of related) {
    for (const change of all.filter(({ fingerprint, keys }) => fingerprint === key || keys.includes(key))) {
      changes.add(change);
      for (const other of [change.fingerprint, ...change.keys]) related.add(other);
    }
  }
  return [...changes].sort((a, b) => safeOrder.indexOf(a.action) - safeOrder.indexOf(b.action) || (a.id < b.id ? -1 : 1));
}
