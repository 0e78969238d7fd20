/**
 * Counts the connections of one address and port. Checkers announce the source port of each of their connections, so a connection waits
 * for `graceMs` before it counts. Every doubt counts as a client, or as a gap (ADR 58). No I/O: time is an argument.
 *
 *     connection                                                      result
 *     closed, and its source port was announced                       a check; the announcement is used up
 *     open, and its source port was announced                         waits, until it closes or the announcement expires
 *     half-closed when that expires, and no other can be the check    a check that the server has not accepted or not closed
 *     from an ignored network                                         ignored
 *     any other                                                       a client
 *
 * Announcements also prove that the sockets are visible: an announced connection that never appears went somewhere else.
 */
import type { ConnectionCounts } from '../../events/agents/connections.ts';
import type { WatchedSocket } from '../../native/socket-watch.ts';
import { getOrCreate } from '../../projections/servers/endpoint.ts';
import { createClientNetworks, networkOf } from './client-networks.ts';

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

/** The name of the agent among the checkers. */
export const ownChecker = 'this agent';

interface Connection {
  readonly network: number;
  readonly sourcePort: number;
  readonly isIgnored: boolean;
  readonly seenAt: number;
  isHalfClosed: boolean;
  kind: 'undecided' | 'client' | 'other';
  /** The last poll that listed it. */
  poll: number;
  endedAt: number | undefined;
}

interface Announcement {
  readonly checker: string;
  readonly at: number;
  isVerified: boolean;
  isUsed: boolean;
}

export interface EndpointCounter {
  readonly since: number;
  has(id: number): boolean;
  /** Connections in memory. */
  readonly size: () => number;
  /** Connections that did not count since the start. */
  readonly excluded: { readonly checks: number; readonly ignored: number };
  add(socket: WatchedSocket, isIgnored: boolean, now: number): void;
  announce(checker: string, sourcePort: number, now: number): void;
  /** After a complete poll that began at `startedAt`. */
  polled(startedAt: number): void;
  /** Connections until this time may have been missed. */
  gap(at: number): void;
  /** The same, because sockets went unreported: checks may be among them. */
  lost(at: number): void;
  /** Decides the connections that have waited long enough, and frees memory. Not during a poll. */
  settle(now: number): void;
  /** A checker whose latest check did not appear. */
  missingChecker(): string | undefined;
  /** Whether any check has appeared. */
  hasSeenCheck(): boolean;
  isConfirmed(): boolean;
  /** The counts of the poll that began at `at`. All its connections must be settled. */
  counts(at: number): ConnectionCounts;
}

export function createEndpointCounter(countingSince: number): EndpointCounter {
  const { graceMs, announcementMs, missingMs, endedMs } = counterLimits;
  const connections = new Map<number, Connection>();
  const undecided = new Set<Connection>();
  /** Ids of destroyed sockets, which a running poll may still list. */
  const destroyed = new Set<number>();
  /** By source port. */
  const announcements = new Map<number, Announcement[]>();
  const portsSeenAt = new Map<number, number>();
  const missingSince = new Map<string, number>();
  /** When a check may last have gone unmatched: by the source port of a client (0: any port), and by checker. */
  const [portDoubts, checkerDoubts] = [new Map<number, number>(), new Map<string, number>()];
  const networks = createClientNetworks();
  const excluded = { checks: 0, ignored: 0 };
  let [poll, newTotal, quietSince, hasSeenCheck, isConfirmed] = [0, 0, countingSince, false, false];
  let previous = { at: countingSince, newTotal };

  function unusedAnnouncement({ sourcePort }: Connection): Announcement | undefined {
    return announcements.get(sourcePort)?.find(({ isUsed }) => !isUsed);
  }

  const hasExpired = ({ isVerified, at }: Announcement, now: number) => isVerified && at + announcementMs < now;

  /** Whether an open connection is the check. An error would hide a client for good, so any other explanation prevails. */
  function isAbandonedCheck({ isHalfClosed, sourcePort }: Connection, announcement: Announcement, now: number): boolean {
    if (!isHalfClosed || !hasExpired(announcement, now) || checkerDoubts.has(announcement.checker)) return false;
    if ([0, sourcePort].some((port) => (portDoubts.get(port) ?? -Infinity) >= announcement.at - announcementMs)) return false;
    const rivals = [...undecided].filter((each) => each.sourcePort === sourcePort);
    return rivals.length <= (announcements.get(sourcePort) ?? []).filter(({ isUsed }) => !isUsed).length;
  }

  function decide(connection: Connection, now: number): void {
    const announcement = unusedAnnouncement(connection);
    if (announcement === undefined) {
      if (now < connection.seenAt + graceMs) return;
    } else if (connection.endedAt === undefined && !isAbandonedCheck(connection, announcement, now)) return;
    undecided.delete(connection);
    connection.kind = announcement !== undefined || connection.isIgnored ? 'other' : 'client';
    if (announcement !== undefined) {
      announcement.isUsed = true;
      excluded.checks += 1;
    } else if (connection.isIgnored) excluded.ignored += 1;
    else {
      newTotal += 1;
      // It may be a check that is announced too late, or one that the server aborted, which has port 0.
      portDoubts.set(connection.sourcePort, now);
      quietSince = Math.max(quietSince, connection.seenAt);
      networks.add(connection.network, now);
    }
  }

  /** NAT may change the port of a check. If its address is ignored, any ignored connection stands for it. */
  const ignoredPort = -1;
  function verify(sourcePort: number, announcement: Announcement, polledAt: number): void {
    const wasSeen = (port: number) => (portsSeenAt.get(port) ?? -Infinity) >= announcement.at - announcementMs;
    if (announcement.isVerified || (!wasSeen(sourcePort) && polledAt < announcement.at + graceMs)) return;
    announcement.isVerified = true;
    if (wasSeen(sourcePort)) hasSeenCheck = true;
    else checkerDoubts.set(announcement.checker, announcement.at);
    const hasAppeared = wasSeen(sourcePort) || wasSeen(ignoredPort);
    if (hasAppeared && announcement.checker !== ownChecker) isConfirmed = true;
    if (hasAppeared) missingSince.delete(announcement.checker);
    else missingSince.set(announcement.checker, announcement.at);
  }

  /** Without one connection for each announced port: if two have that port, one is a client. */
  function openByNetwork(): Map<number, number> {
    const open = new Map<number, number>();
    const checkPorts = new Set<number>();
    for (const connection of connections.values()) {
      const { kind, network, sourcePort } = connection;
      if (connection.endedAt !== undefined || connection.isIgnored || kind === 'other') continue;
      if (kind === 'undecided' && unusedAnnouncement(connection) !== undefined && !checkPorts.has(sourcePort)) checkPorts.add(sourcePort);
      else open.set(network, (open.get(network) ?? 0) + 1);
    }
    return open;
  }

  function gap(at: number): void {
    // While polls fail, nothing else lets announcements expire.
    for (const ofPort of announcements.values()) for (const each of ofPort) each.isVerified ||= each.at + announcementMs < at;
    quietSince = Math.max(quietSince, at);
  }

  return {
    since: countingSince,
    has: (id) => connections.has(id),
    size: () => Math.max(connections.size, undecided.size),
    excluded,
    add({ id, state, remote, remotePort: sourcePort }, isIgnored, now) {
      let connection = connections.get(id);
      if (connection === undefined) {
        // It counts when it is destroyed. The kernel may list its remains afterwards, under another id.
        if (state === 'ended') return;
        connection = {
          network: networkOf(remote),
          sourcePort,
          isIgnored,
          seenAt: now,
          isHalfClosed: false,
          kind: 'undecided',
          poll,
          endedAt: undefined,
        };
        connections.set(id, connection);
        undecided.add(connection);
        portsSeenAt.set(sourcePort, now);
        if (isIgnored) portsSeenAt.set(ignoredPort, now);
      }
      if (destroyed.has(id)) return;
      connection.poll = poll;
      connection.isHalfClosed = state === 'halfClosed';
      connection.endedAt = state === 'open' || state === 'halfClosed' ? undefined : (connection.endedAt ?? now);
      if (state === 'destroyed') destroyed.add(id);
    },
    announce(checker, sourcePort, at) {
      // Announcements are repeated.
      const ofPort = getOrCreate(announcements, sourcePort, () => []);
      if (!ofPort.some((each) => each.checker === checker)) ofPort.push({ checker, at, isVerified: false, isUsed: false });
    },
    polled(startedAt) {
      for (const [id, connection] of connections) {
        // One poll can skip a socket while others come and go.
        if (connection.poll < poll - 1) connection.endedAt ??= startedAt;
        if (connection.poll < poll && (connection.endedAt ?? Infinity) < startedAt - endedMs) connections.delete(id);
      }
      poll += 1;
      for (const [port, ofPort] of announcements) for (const announcement of ofPort) verify(port, announcement, startedAt);
      for (const [port, at] of portsSeenAt) if (at < startedAt - 2 * announcementMs) portsSeenAt.delete(port);
      for (const [port, at] of portDoubts) if (at < startedAt - 3 * announcementMs) portDoubts.delete(port);
      for (const times of [missingSince, checkerDoubts])
        for (const [checker, at] of times) if (at < startedAt - missingMs) times.delete(checker);
    },
    gap,
    lost(at) {
      portDoubts.set(0, at);
      gap(at);
    },
    settle(now) {
      for (const connection of undecided) decide(connection, now);
      for (const id of destroyed) connections.delete(id);
      destroyed.clear();
      for (const [port, ofPort] of announcements) {
        while (ofPort[0] !== undefined && hasExpired(ofPort[0], now)) ofPort.shift();
        if (ofPort.length === 0) announcements.delete(port);
      }
    },
    missingChecker: () => missingSince.keys().next().value,
    hasSeenCheck: () => hasSeenCheck,
    isConfirmed: () => isConfirmed,
    counts(at) {
      const open = openByNetwork();
      const newPerSecond = ((newTotal - previous.newTotal) * 1_000) / Math.max(1_000, at - previous.at);
      previous = { at, newTotal };
      return {
        newTotal,
        countingSince,
        newPerSecond,
        quietMs: Math.max(0, at - quietSince),
        open: [...open.values()].reduce((sum, count) => sum + count, 0),
        isConfirmed,
        networks: networks.list(open, at),
      };
    },
  };
}
