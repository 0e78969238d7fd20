/** The last term of this node for each lease, so that a restarted node continues it. */

import type { Mutable } from '../../base/mutable.ts';
import type { EventOf } from '../../events/event.ts';

export interface OwnTerm {
  readonly token: number;
  /** By the clock of the store. */
  readonly beganAt: number;
  /** Whether no event ended it. */
  readonly isHeld: boolean;
}

/** Name of the lease -> the last term. */
export type OwnTerms = ReadonlyMap<string, OwnTerm>;

export function evolveLeases(terms: Mutable<OwnTerms>, { type, data }: EventOf<'lease.gained' | 'lease.lost'>): void {
  if (type === 'lease.gained') {
    terms.set(data.lease, { token: data.token, beganAt: data.beganAt, isHeld: true });
    return;
  }
  const term = terms.get(data.lease);
  if (term?.token === data.token) terms.set(data.lease, { ...term, isHeld: false });
}
