/** How long the counter of an endpoint waits for announcements, and keeps what it has seen. */

export const counterLimits = {
  /** Time for an announcement to arrive, also if its first datagram is lost. */
  graceMs: 2_000,
  /** Life of an announcement: longer than the slowest poll. */
  announcementMs: 15_000,
  /** How long a missing check keeps the backend not visible, unless a later check of that checker appears. */
  missingMs: 600_000,
  /** How long the id of an ended connection is kept while the kernel has not destroyed its socket. */
  endedMs: 120_000,
} as const;
