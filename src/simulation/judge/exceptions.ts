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
  'sticky-region': [3],
  overflow: [4],
  'min-healthy-share': [4],
  shift: [4],
  'takeover-wait': [1, 2],
  outvoted: [1, 2],
  'missing-vote': [1, 2],
  'followed-takeover': [4],
  'ipv6-primary': [1, 2],
  'blind-overflow': [3],
  'manual-primary': [2],
  'small-standby': [2],
  'no-witness': [2],
  'cluster-404': [2],
  'unconfirmed-container': [1, 3, 4],
  'missing-database': [1, 3],
  'separate-families': [2],
  'ipv4-leads': [4],
  'confirmed-wrong-time': [5],
  'early-expiry': [3, 6, 8],
  'move-waits': [5, 8],
  'unannounced-move': [7],
} as const;

/** The exceptions that no rule cites. They are part of a premise, or of the values that the ledger allows, in the function that `in` names. */
export const premiseExceptions = {
  'banned-peers': { laws: [1], in: 'observeHost' },
  'never-reached': { laws: [2, 7], in: 'checkClosedHost' },
  'agent-family': { laws: [1], in: 'withClosedFamilies' },
  'lost-latencies': { laws: [1], in: 'expireMeasurements' },
  'unchecked-return': { laws: [3], in: 'checkFallback' },
  'forgotten-failover': { laws: [4, 7], in: 'loseEvents' },
  partition: { laws: [4, 5], in: 'watchLinks' },
  'concurrent-changes': { laws: [6], in: 'createLedger' },
  'unseen-command': { laws: [6], in: 'createLedger' },
  'unchanged-value': { laws: [6], in: 'createLedger' },
  'spare-servers': { laws: [7], in: 'effectsOf' },
  'several-faults': { laws: [7], in: 'checkIncident' },
  unobservable: { laws: [7], in: 'isOutage' },
} as const;

export type Excuse = keyof typeof excuses;

/** The compiler rejects an excuse for a law that its exception does not list. */
export type ExcuseOfLaw<Law extends number> = { [Id in Excuse]: Law extends (typeof excuses)[Id][number] ? Id : never }[Excuse];
