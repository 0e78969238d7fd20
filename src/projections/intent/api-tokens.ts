/**
 * API tokens that all overwatches share. The subject of a token is the SHA-256 of its secret. Its revocation is a subject of another section
 * and counts whatever its value and version are, so no later entry brings the token back.
 */
import { z } from 'zod';
import { api } from '../../events/settings/api.ts';
import { type Entry, entriesOf, type Intent, wholeEntry } from './intent.ts';

const grant = api.shape.tokens.unwrap().element.omit({ token: true });

/** The name, role and limits of a token. */
export type Grant = z.output<typeof grant>;

export interface SharedToken {
  readonly hash: string;
  readonly grant: Grant;
  readonly status: 'valid' | 'expired' | 'revoked';
  readonly until: number | undefined;
  readonly change: Entry['change'];
}

export const isRevoked = (intent: Intent, hash: string): boolean => intent.get('revoked-api-token')?.has(hash) === true;

/** Undefined: unknown, or with limits of a later release, which must not be ignored. */
export function sharedTokenOf(intent: Intent, hash: string, now: number): SharedToken | undefined {
  const entry = wholeEntry(entriesOf(intent, { section: 'api-token', name: hash }));
  if (entry === undefined) return undefined;
  const parsed = z.safeParse(grant, entry.value).data;
  const { until, change } = entry;
  const unlessRevoked = until !== undefined && until <= now ? 'expired' : 'valid';
  return parsed && { hash, grant: parsed, status: isRevoked(intent, hash) ? 'revoked' : unlessRevoked, until, change };
}

export function sharedTokensIn(intent: Intent, now: number): readonly SharedToken[] {
  return [...(intent.get('api-token')?.keys() ?? [])].flatMap((hash) => sharedTokenOf(intent, hash, now) ?? []);
}
