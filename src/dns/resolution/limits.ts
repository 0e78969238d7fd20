/** Limits for lookups of DNS names. */
export const resolutionLimits = {
  /** Addresses of one family that are used for a name: of the newest answer in text order, then omitted ones. */
  addressesMax: 64,
  /** Names that are looked up at the same time. */
  parallelMax: 32,
  /** Time for a lookup, with all attempts. */
  lookupMs: 5_000,
  /** Timeout of each attempt of a query to one server, such as that of a parent, and the number of attempts. */
  answerMs: 3_000,
  attempts: 2,
  /** A name is looked up again after the TTL of its addresses, but not earlier or later than this. */
  refreshMsMin: 5_000,
  refreshMsMax: 300_000,
  /** After so many changes within this time, the name of a server is looked up at most once per `changingRefreshMsMin`: each change is recorded in the log. */
  frequentChanges: 5,
  frequentMs: 600_000,
  changingRefreshMsMin: 60_000,
  /** Longest interval between attempts while lookups fail. */
  retryMsMax: 60_000,
  /** A name rotates if so many answers in a row differ from the one before, and an omitted address returns. */
  rotationChanges: 3,
  /** How long the omitted addresses of a rotating name stay. */
  rotationMs: 600_000,
  /** Addresses that are remembered for each name, to detect rotation. */
  rememberedMax: 256,
} as const;
