/**
 * Agent tokens that overwatches created themselves. The subject is named like an entry of `overwatch.agent_tokens`. Each token is a setting
 * of its own, so that two that were created concurrently both hold. An entry of the whole subject marks all older ones as replaced.
 */
import { z } from 'zod';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { entriesOf, type Intent, isVoid } from '../intent/intent.ts';

const section = 'agent-token';

/** SHA-256, in hexadecimal. */
export const secretDigest = z.string().regex(/^[0-9a-f]{64}$/);
const namesSecret = z.object({ secret: secretDigest });

/** The digest of the secret that an entry of any section names. */
export const secretOf = ({ value }: Pick<IntentEntry, 'value'>): string | undefined => namesSecret.safeParse(value).data?.secret;

export const hasSharedToken = (intent: Intent, name: string): boolean => entriesOf(intent, { section, name }).length > 0;

export function sharedTokensOf(intent: Intent, name: string): readonly { readonly digest: string; readonly isReplaced: boolean }[] {
  const entries = entriesOf(intent, { section, name });
  return entries.flatMap((entry) => {
    const digest = secretOf(entry);
    return digest === undefined ? [] : [{ digest, isReplaced: isVoid(entries, entry) }];
  });
}

export const tokenEntry = (name: string, secret: string): IntentEntry => ({
  section,
  name,
  setting: secret.slice(0, 16),
  value: { secret },
});
