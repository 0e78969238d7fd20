/** The source ports that checkers announce for one address and port: which connection is a check, and whether the checks appear. */

import type { Connection } from './connection-table.ts';
import { counterLimits } from './counter-limits.ts';

/** The name of the agent among the checkers. */
export const ownChecker = 'this agent';

interface Announcement {
  readonly checker: string;
  readonly at: number;
  isVerified: boolean;
  isUsed: boolean;
}

export interface CheckAnnouncements {
  readonly add: (checker: string, sourcePort: number, at: number) => void;
  /** The oldest announcement of the port that no connection has used up. */
  unused(sourcePort: number): Announcement | undefined;
  /** Whether an open connection is the check. An error would hide a client for good, so any other explanation prevails. */
  isAbandonedCheck(connection: Connection, announcement: Announcement, undecided: Iterable<Connection>, now: number): boolean;
  /** Call it for each new connection. */
  seen(connection: Connection): void;
  /** A check with this source port (0: any) may have gone unmatched. */
  doubt(sourcePort: number, at: number): void;
  /** Finds out which announced connections have appeared, after a complete poll that began at `startedAt`. */
  polled(startedAt: number): void;
  /** Lets announcements expire while polls fail. */
  gap(at: number): void;
  removeExpired(now: number): void;
  /** A checker whose latest check did not appear. */
  readonly missingChecker: () => string | undefined;
  /** Whether any check has appeared. */
  readonly hasSeenCheck: () => boolean;
  /** Whether a check of an overwatch has appeared. */
  readonly isConfirmed: () => boolean;
}

const { graceMs, announcementMs, missingMs } = counterLimits;
/** NAT may change the port of a check. If its address is ignored, any ignored connection stands for it. */
const ignoredPort = -1;

export function createCheckAnnouncements(countingSince: number): CheckAnnouncements {
  /** By source port. */
  const announcements = new Map<number, Announcement[]>();
  const portsSeenAt = new Map<number, number>();
  const missingSince = new Map<string, number>();
  /** When a check may last have gone unmatched: by the source port of a client (0: any port), and by checker. */
  const [portDoubts, checkerDoubts] = [new Map<number, number>(), new Map<string, number>()];
  let hasSeenCheck = false;
  let isConfirmed = false;

  function verify(sourcePort: number, announcement: Announcement, polledAt: number): void {
    const wasSeen = (port: number) => (portsSeenAt.get(port) ?? -Infinity) >= announcement.at - announcementMs;
    if (announcement.isVerified || (!wasSeen(sourcePort) && polledAt < announcement.at + graceMs)) return;
    announcement.isVerified = true;
    if (wasSeen(sourcePort)) hasSeenCheck = true;
    else checkerDoubts.set(announcement.checker, announcement.at);
    const hasAppeared = wasSeen(sourcePort) || wasSeen(ignoredPort);
    if (hasAppeared && announcement.checker !== ownChecker) isConfirmed = true;
    if (hasAppeared) missingSince.delete(announcement.checker);
    // An announcement is late by up to `graceMs`, so its check may have ended before the counting began.
    else if (announcement.at >= countingSince + graceMs) missingSince.set(announcement.checker, announcement.at);
  }

  return {
    add(checker, sourcePort, at) {
      // Announcements are repeated.
      const ofPort = announcements.getOrInsertComputed(sourcePort, () => []);
      if (!ofPort.some((each) => each.checker === checker)) ofPort.push({ checker, at, isVerified: false, isUsed: false });
    },
    unused: (sourcePort) => announcements.get(sourcePort)?.find(({ isUsed }) => !isUsed),
    isAbandonedCheck({ isHalfClosed, sourcePort }, announcement, undecided, now) {
      if (!isHalfClosed || !hasExpired(announcement, now) || checkerDoubts.has(announcement.checker)) return false;
      if ([0, sourcePort].some((port) => (portDoubts.get(port) ?? -Infinity) >= announcement.at - announcementMs)) return false;
      const rivals = [...undecided].filter((each) => each.sourcePort === sourcePort);
      return rivals.length <= (announcements.get(sourcePort) ?? []).filter(({ isUsed }) => !isUsed).length;
    },
    seen({ sourcePort, isIgnored, seenAt }) {
      portsSeenAt.set(sourcePort, seenAt);
      if (isIgnored) portsSeenAt.set(ignoredPort, seenAt);
    },
    doubt(sourcePort, at) {
      portDoubts.set(sourcePort, at);
    },
    polled(startedAt) {
      for (const [port, ofPort] of announcements) for (const announcement of ofPort) verify(port, announcement, startedAt);
      removeBefore(portsSeenAt, startedAt - 2 * announcementMs);
      removeBefore(portDoubts, startedAt - 3 * announcementMs);
      removeBefore(missingSince, startedAt - missingMs);
      removeBefore(checkerDoubts, startedAt - missingMs);
    },
    gap(at) {
      for (const ofPort of announcements.values()) for (const each of ofPort) each.isVerified ||= each.at + announcementMs < at;
    },
    removeExpired(now) {
      for (const [port, ofPort] of announcements) {
        while (ofPort[0] !== undefined && hasExpired(ofPort[0], now)) ofPort.shift();
        if (ofPort.length === 0) announcements.delete(port);
      }
    },
    missingChecker: () => missingSince.keys().next().value,
    hasSeenCheck: () => hasSeenCheck,
    isConfirmed: () => isConfirmed,
  };
}

function hasExpired({ isVerified, at }: Announcement, now: number): boolean {
  return isVerified && at + announcementMs < now;
}

function removeBefore<Key>(times: Map<Key, number>, limit: number): void {
  for (const [key, at] of times) if (at < limit) times.delete(key);
}
