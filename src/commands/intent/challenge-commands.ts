/** The command that changes ACME challenges. Its rules are in `challenges.ts`. */

/** Without a value, `remove` removes all values of the holder. */
export type ChallengeChange =
  | { readonly action: 'add'; readonly name: string; readonly value: string }
  | { readonly action: 'remove'; readonly name: string; readonly value?: string | undefined };

/** Adds and removes values of ACME challenges, in this order, and all or none. */
export interface ChangeChallenges {
  readonly kind: 'changeChallenges';
  /** The TSIG key or API token to which the values belong. */
  readonly holder: string;
  readonly changes: readonly ChallengeChange[];
}
