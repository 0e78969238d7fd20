/** All limits of the client, in one table (I9). */
export const clientLimits = {
  /** Default timeout for a node's response. */
  timeoutMsDefault: 10_000,
  /** Default timeout for a question about the past, while the node answers other requests. */
  pastTimeoutMsDefault: 300_000,
  timeoutMsMin: 10,
  timeoutMsMax: 600_000,
  /** Nodes of one context. */
  endpointsMax: 64,
  /** Maximum response size. A page of events has at most about 4 MiB. */
  answerBytesMax: 64 * 1024 * 1024,
  /** Longest pause of a download. A node may need some time before the first byte. */
  downloadPauseMs: 60_000,
  /** Concurrent requests to one node. */
  concurrentRequestsMax: 4,
  /** Delay before a rate-limited request is retried. */
  retryAfterMs: 500,
  /** How long a context that follows its peers waits for further lists of overwatches, after the first. */
  furtherListsMs: 250,
  /** Events per page: the maximum of a node. */
  eventsPerPage: 1_000,
} as const;
