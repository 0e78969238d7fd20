/** Limits of delegation checks (I9). */
export const delegationLimits = {
  /** Nameservers of a zone whose names are resolved, and addresses that are queried. Those of the configuration come first. */
  nameserversMax: 32,
  addressesMax: 64,
  /** Time for one check, with all lookups and attempts. */
  checkMs: 25_000,
  /** A new problem is checked again after this time, and then after its age, so that a short fault raises no alert. */
  recheckMsMin: 60_000,
  /** Zones of a round after which the event loop has a turn. */
  zonesPerTurn: 20,
  /** Time for asking the parents before a reload, whose client waits 10 s by default. */
  withdrawalMs: 5_000,
  /** Zones whose parents are asked before one reload. The others count as unknown. */
  withdrawalsMax: 20,
} as const;
