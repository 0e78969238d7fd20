/**
 * Counts the votes of overwatches on a server that fails the check of this one. With `failback: manual`, a wrong takeover cannot be taken
 * back, so a tie keeps the server. Only cast votes count, so an overwatch without any decides alone.
 */

export interface Tally {
  readonly works: number;
  readonly fails: number;
}

export type VoteOutcome = 'works' | 'tie' | 'fails';

export function outcomeOf({ works, fails }: Tally): VoteOutcome {
  if (works === 0 || works < fails) return 'fails';
  return works === fails ? 'tie' : 'works';
}

/** Whether so many further votes cannot change the outcome. */
export function isDecided({ works, fails }: Tally, outstanding: number): boolean {
  return outcomeOf({ works: works + outstanding, fails }) === outcomeOf({ works, fails: fails + outstanding });
}
