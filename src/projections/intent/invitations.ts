/**
 * What overwatches share about join tokens. The tokens themselves stay on their inviter: `cluster/peers/invitations.ts`.
 *
 * A cancellation ends every invitation that was made without knowledge of it, so no clock decides. Each overwatch writes a subject of its
 * own, so that no concurrent cancellation hides another.
 *
 * An admission records whose invitation a node has used. It is in the section `serial`, so it is not listed as a change.
 */
import { z } from 'zod';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { digestOfValue } from './assertions.ts';
import { type Entry, type Intent, wholeEntry } from './intent.ts';

export const cancellationEntry = (node: string): IntentEntry => ({ section: 'cancelled-invitations', name: node, value: {} });

/** The versions of the newest cancellation of each overwatch, if it was made before that time. */
export function cancellationsIn(intent: Intent, before = Number.POSITIVE_INFINITY): string[] {
  return [...(intent.get('cancelled-invitations')?.values() ?? [])]
    .flat()
    .flatMap(({ change }) => (change.at >= before ? [] : change.version));
}

const admission = z.object({
  role: z.enum(['overwatch', 'agent', 'cluster']),
  /** The fingerprint of an overwatch, or the name of a cluster or agent. A stored entry may have the address of an agent instead. */
  node: z.string(),
  /** From which an agent has joined. */
  address: z.string().optional(),
  /** The name of the actor that made the invitation. */
  by: z.string(),
});
export type Admission = z.output<typeof admission>;

const prefix = 'admitted ';

/** The joiner chooses its name, which must not make that of the entry too long. */
export function admissionEntry({ address, ...others }: Admission): IntentEntry {
  const value = { ...others, ...(address !== undefined && { address }) };
  return { section: 'serial', name: `${prefix}${value.role} ${digestOfValue(value)}`, value };
}

export function admissionsIn(intent: Intent): readonly (Admission & Pick<Entry, 'change'>)[] {
  return [...(intent.get('serial') ?? [])].flatMap(([name, entries]) => {
    const entry = name.startsWith(prefix) ? wholeEntry(entries) : undefined;
    const value = entry && admission.safeParse(entry.value).data;
    return entry === undefined || value === undefined ? [] : [{ ...value, change: entry.change }];
  });
}
