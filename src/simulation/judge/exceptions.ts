/**
 * The exceptions of `docs/guarantees.md`, each with the numbers of its laws. A rule can be silent for two reasons. Either its premise is
 * false or uncertain, and it makes no judgement. Or the premise holds, and one of these exceptions excuses the judgement.
 */

/** The exceptions that rules cite in `Results.excuses`, which counts them. */
export const excuses = {
  freeze: [1, 2, 7],
  'up-override': [1, 2],
  mute: [7],
  'fallback-setting': [3],
  'selection-by-health': [3],
  'moved-by-setting': [4],
  outvoted: [1, 2],
  'manual-primary': [2],
  'ipv6-primary': [1, 2],
  'ipv4-leads': [4],
  'never-reached': [2, 7],
  'small-standby': [2],
  'unconfirmed-container': [1, 3, 4],
  'missing-database': [1, 3],
  'separate-families': [2],
  'last-drained': [6],
  'forgotten-failover': [4, 7],
  'wrong-clock': [3, 5, 6, 8],
  'missed-move-step': [5, 7, 8],
} as const;

/** The exceptions that no rule cites. They are part of a premise, or of the values that the ledger allows, in the function that `in` names. */
export const premiseExceptions = {
  'followed-takeover': { laws: [4], in: 'mayLoseRole' },
  'banned-peers': { laws: [1], in: 'isUndisputed' },
  'cluster-404': { laws: [2], in: 'behindIngress' },
  'agent-family': { laws: [1], in: 'withClosedFamilies' },
  'unchecked-return': { laws: [3], in: 'checkNotEmpty' },
  partition: { laws: [4, 5], in: 'deliverChange' },
  'concurrent-changes': { laws: [6], in: 'createLedger' },
} as const;

export type Excuse = keyof typeof excuses;

/** The compiler rejects an excuse for a law that its exception does not list. */
export type ExcuseOfLaw<Law extends number> = { [Id in Excuse]: Law extends (typeof excuses)[Id][number] ? Id : never }[Excuse];
