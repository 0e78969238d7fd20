/**
 * The entries by which overwatches share that an operator has removed a zone key, with `dnssec abort` or `dnssec remove`. They are in the
 * section `serial`, like assertions.
 */
import { z } from 'zod';
import { entriesOf, type Intent, type Subject, wholeEntry } from '../intent/intent.ts';

const prefix = '.key ';

const removal = z.object({
  publicKey: z.string(),
  reason: z.string().min(1).max(1_000),
  /** The stages in which an abort may remove the key. None: the key was removed with its zone. */
  stages: z.array(z.string()),
});
export type KeyRemoval = z.output<typeof removal>;

interface NamedKey {
  readonly zone: string;
  readonly keyTag: number;
}

export const removalSubject = ({ zone, keyTag }: NamedKey): Subject => ({ section: 'serial', name: `${prefix}${zone} ${keyTag}` });

export const isKeyRemoval = ({ section, name }: Subject): boolean => section === 'serial' && name.startsWith(prefix);

export function keyOfRemoval(name: string): NamedKey {
  const [zone = '', keyTag] = name.slice(prefix.length).split(' ');
  return { zone, keyTag: Number(keyTag) };
}

/** `at`: when the operator removed it. */
export function recordedRemovalOf(
  intent: Intent,
  key: NamedKey & { readonly publicKey: string },
): (KeyRemoval & { readonly at: number }) | undefined {
  const entry = wholeEntry(entriesOf(intent, removalSubject(key)));
  const value = removal.safeParse(entry?.value).data;
  return entry !== undefined && value?.publicKey === key.publicKey ? { ...value, at: entry.change.at } : undefined;
}

export function hasRemovedKey(intent: Intent, zone: string): boolean {
  return [...(intent.get('serial')?.keys() ?? [])].some((name) => name.startsWith(`${prefix}${zone} `));
}
