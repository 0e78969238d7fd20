/** Recognizes the repetition of a command by its idempotency key, and a key that was used for another command. */
import { createHash } from 'node:crypto';
import type { IdempotencyKey } from '../events/event.ts';
import { type ExecutedCommand, scopedKey } from '../projections/executed-commands.ts';
import type { State } from '../projections/state.ts';
import type { Command, CommandEnvelope, Rejection } from './command.ts';

/** A configuration may be large, so its digest is computed only if there is an idempotency key. */
export function requestOf({ command, idempotencyKey: key, token, onlyThisNode }: CommandEnvelope): IdempotencyKey | undefined {
  if (key === undefined) return undefined;
  const scope = token === undefined ? '' : `@${createHash('sha256').update(token).digest('hex').slice(0, 12)}`;
  return { key, digest: `${commandDigest(command)}${onlyThisNode ? '+local' : ''}${scope}` };
}

/** Whether the key of the envelope decides its outcome: as a repetition, or as a key that was used for another command. */
export function hasUsedKey(envelope: CommandEnvelope, state: State): boolean {
  const request = requestOf(envelope);
  return request !== undefined && earlierExecution(request, state) !== undefined;
}

/** A stored key may lack its token, and then counts for the same command of any token. */
export function earlierExecution(
  request: IdempotencyKey,
  { executedCommands }: State,
): { readonly executed: ExecutedCommand } | Rejection | undefined {
  const executed = executedCommands.get(scopedKey(request));
  if (executed !== undefined) return executed.digest === request.digest ? { executed } : keyReused(request.key);
  const ofAnyToken = executedCommands.get(request.key);
  return ofAnyToken !== undefined && request.digest.startsWith(`${ofAnyToken.digest}@`) ? { executed: ofAnyToken } : undefined;
}

/** Excludes what may differ in a repetition with the same key: random values, encodings, lookups, and the node's mode, peers and databases. */
function commandDigest(command: Command): string {
  const fields = Object.entries(command).filter(
    ([name]) => !['made', 'assertion', 'encoded', 'countries', 'lookups', 'atProvider', 'isLimited'].includes(name),
  );
  const entries = fields.sort(([a], [b]) => (a < b ? -1 : 1));
  return createHash('sha256').update(JSON.stringify(entries)).digest('hex');
}

export function keyReused(key: string): Rejection {
  return {
    rejected: 'idempotency-key-reused',
    error: `the idempotency key ${key} was used for another command in the last 24 hours`,
    remedy: 'use a new key for a new command, and repeat a command with its own key unchanged',
  };
}
