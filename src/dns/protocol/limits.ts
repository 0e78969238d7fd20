/**
 * Defines all limits of the DNS server (I9). The server rejects, drops or closes anything that exceeds a limit, and counts each case.
 * So no client can make a resource grow without bound.
 */

/** The TTL of an answer in doubt (`projections/answers/doubt.ts`). With the checks of `add`, the two further failures take 4 to 8 s. */
export const doubtTtlSeconds = 5;

export const dnsLimits = {
  /** Longest query over UDP and TCP. Usual ones have less than 600 bytes, including padding. */
  queryBytesMax: 4096,
  /** Records after the question: OPT, and at most one signature (TSIG, or SIG(0), which is ignored). */
  additionalRecordsMax: 2,
  /** Records of a dynamic update, in all sections. */
  updateRecordsMax: 64,
  /** Authenticated updates that wait for their response, in each worker and in the main thread. */
  updatesWaitingMax: 64,
  /** Longest reply over UDP to a query without EDNS (RFC 1035 section 4.2.1). */
  plainReplyBytesMax: 512,
  /** Longest reply over UDP, and the advertised UDP payload size. It avoids fragmentation on all usual paths. */
  udpReplyBytesMax: 1232,
  /** Longest reply over TCP, limited by its length field of two bytes. */
  tcpReplyBytesMax: 65_535,
  /** Longest NSID: a node name has at most 253 characters, of up to three bytes each. */
  nsidBytesMax: 759,
  /** CNAMEs followed for one question. */
  aliasesMax: 8,
  /** Largest RRset of a zone, so that every reply fits into one message over TCP. */
  rrsetBytesMax: 48_000,
  /** Unsent bytes in a UDP socket; further replies are dropped. */
  udpUnsentBytesMax: 4 * 1024 * 1024,
  /** Open TCP connections. A new one beyond closes the longest-idle one. */
  tcpConnectionsMax: 512,
  /** The same, of one IPv4 address or one IPv6 /64. */
  tcpConnectionsPerClientMax: 32,
  /** Unread bytes of a TCP client; beyond this, its queries wait. */
  tcpUnsentBytesMax: 65_536,
  /** Bytes of replies that are combined into one write to a TCP peer. */
  tcpWriteBytes: 16_384,
  /** Queries of one TCP connection that are answered before other connections. */
  tcpQueriesPerTurn: 64,
  /** Connections without an answered query for this time are closed, even if bytes arrive. */
  tcpIdleMs: 10_000,
  /** Time that a stop waits for clients to read their replies. */
  closeMs: 2_000,
  /** Attempts to find a port that is free for UDP and TCP. */
  freePortAttempts: 10,
} as const;
export type DnsLimits = { readonly [K in keyof typeof dnsLimits]: number };

/* Limits and intervals of the DNS workers (I9). */

export const workerLimits = {
  /** Datagrams that are received in one batch. */
  slots: 64,
  /** Buffer for one datagram: longer than the longest query, so that longer ones are detected. */
  slotBytes: dnsLimits.queryBytesMax + 512,
  /** Longest wait in the kernel. It also bounds the delay of a stop and of freeing replaced memory. */
  timeoutMs: 100,
  /** Requested receive buffer of a socket; net.core.rmem_max may limit it. */
  receiveBufferBytes: 4 * 1024 * 1024,
  /** A worker that ran for this long resets the restart delay. */
  stableMs: 10_000,
  /** First restart delay of a worker that crashes repeatedly; it doubles each time. */
  retryMs: 100,
  retryMsMax: 5_000,
  /** A worker that has not looked for queries for so long answers none. A restart takes less. */
  inactiveSeconds: 5,
  /** How often the addresses of the machine are checked with a wildcard listen address. */
  addressesEveryMs: 5_000,
  /** How often a worker logs that the rate limit is exceeded. */
  limitLogEveryMs: 10_000,
  /** How often counters are read, so that no wraparound at 2^32 is missed. */
  gatherEveryMs: 30_000,
} as const;
