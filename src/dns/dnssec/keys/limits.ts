/** Limits and intervals of key storage and parent checks (I9). */
export const keyLimits = {
  /** Longest key file; files of this program have about 240 bytes. */
  fileBytesMax: 4_096,
  /** First keys that are created and recorded as events in one batch. */
  firstKeysAtOnce: 1_000,
  /** Interval for retrying failed steps and checking waiting zones. */
  retryMs: 60_000,
  /** Interval for checking whether the answers of a new stage are served. */
  servedPollMs: 250,
  /**
   * Consecutive successful checks that are required: a large parent has many servers behind one address, and one response may be
   * forged.
   */
  checksInRow: 2,
  /** The same while a nameserver of the parent is lame: one that only restarts may return with the old DS record. */
  checksInRowBesideLame: 12,
  /** Longest response over TCP; a DS response has a few hundred bytes. */
  answerBytesMax: 65_535,
  /** Nameservers of a parent, which are queried in parallel. A parent with more is not checked, because all must respond. */
  serversMax: 64,
  /** TTL of the DS that is assumed when an operator confirms it without a TTL: one day, as at most parents. */
  dsTtlSecondsDefault: 86_400,
} as const;
