/** The commands of the last 24 h by idempotency key, so that a repeated command has one effect. */

import type { Mutable } from '../base/mutable.ts';
import type { Event, IdempotencyKey } from '../events/event.ts';
import { type MutableDeadlines, setDeadline } from './deadlines.ts';

export const rememberedMs = 24 * 60 * 60 * 1000;

export interface ExecutedCommand {
  readonly digest: string;
  /** The positions of its first and last event. */
  readonly first: number;
  readonly last: number;
  /** When the entry expires. */
  readonly until: number;
}

export type ExecutedCommands = ReadonlyMap<string, ExecutedCommand>;

/** A key belongs to one API token: the end of the digest names it. Stored commands without a token share all keys. */
export function scopedKey({ key, digest }: IdempotencyKey): string {
  const [, scope] = digest.split('@');
  return scope === undefined ? key : `${key}\n${scope}`;
}

/** `isMerged`: a peer executed the command; a key that is known here stays as it is. */
export function evolveExecutedCommands(
  requests: Mutable<ExecutedCommands>,
  deadlines: MutableDeadlines,
  event: Event,
  request: IdempotencyKey,
  isMerged = false,
): void {
  const key = scopedKey(request);
  const known = requests.get(key);
  if (isMerged && known !== undefined) return;
  const first = known?.digest === request.digest ? known.first : event.position;
  const until = event.at + rememberedMs;
  requests.set(key, { digest: request.digest, first, last: event.position, until });
  setDeadline(deadlines, 'idempotency-key-expires', key, until);
}
