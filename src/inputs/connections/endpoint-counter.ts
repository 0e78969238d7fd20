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
import { type CheckAnnouncements, createCheckAnnouncements } from './check-announcements.ts';
import { createClientNetworks } from './client-networks.ts';
import { type Connection, createConnectionTable } from './connection-table.ts';
import { counterLimits } from './counter-limits.ts';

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
  const connections = createConnectionTable();
  const announcements = createCheckAnnouncements(countingSince);
  const undecided = new Set<Connection>();
  const networks = createClientNetworks();
  const excluded = { checks: 0, ignored: 0 };
  let newTotal = 0;
  let quietSince = countingSince;
  let previous = { at: countingSince, newTotal };

  function decide(connection: Connection, now: number): void {
    const announcement = announcements.unused(connection.sourcePort);
    if (announcement === undefined) {
      if (now < connection.seenAt + counterLimits.graceMs) return;
    } else if (connection.endedAt === undefined && !announcements.isAbandonedCheck(connection, announcement, undecided, now)) return;
    undecided.delete(connection);
    connection.kind = announcement !== undefined || connection.isIgnored ? 'other' : 'client';
    if (announcement !== undefined) {
      announcement.isUsed = true;
      excluded.checks += 1;
    } else if (connection.isIgnored) excluded.ignored += 1;
    else {
      newTotal += 1;
      // It may be a check that is announced too late, or one that the server aborted, which has port 0.
      announcements.doubt(connection.sourcePort, now);
      quietSince = Math.max(quietSince, connection.seenAt);
      networks.add(connection.network, now);
    }
  }

  function gap(at: number): void {
    announcements.gap(at);
    quietSince = Math.max(quietSince, at);
  }

  return {
    since: countingSince,
    has: (id) => connections.byId.has(id),
    size: () => Math.max(connections.byId.size, undecided.size),
    excluded,
    add(socket, isIgnored, now) {
      const added = connections.update(socket, isIgnored, now);
      if (added === undefined) return;
      undecided.add(added);
      announcements.seen(added);
    },
    announce: announcements.add,
    polled(startedAt) {
      connections.polled(startedAt);
      announcements.polled(startedAt);
    },
    gap,
    lost(at) {
      announcements.doubt(0, at);
      gap(at);
    },
    settle(now) {
      for (const connection of undecided) decide(connection, now);
      connections.removeDestroyed();
      announcements.removeExpired(now);
    },
    missingChecker: announcements.missingChecker,
    hasSeenCheck: announcements.hasSeenCheck,
    isConfirmed: announcements.isConfirmed,
    counts(at) {
      const open = openByNetwork(connections.byId.values(), announcements);
      const newPerSecond = ((newTotal - previous.newTotal) * 1_000) / Math.max(1_000, at - previous.at);
      previous = { at, newTotal };
      return {
        newTotal,
        countingSince,
        newPerSecond,
        quietMs: Math.max(0, at - quietSince),
        open: [...open.values()].reduce((sum, count) => sum + count, 0),
        isConfirmed: announcements.isConfirmed(),
        networks: networks.list(open, at),
      };
    },
  };
}

/** Without one connection for each announced port: if two have that port, one is a client. */
function openByNetwork(connections: Iterable<Connection>, announcements: CheckAnnouncements): Map<number, number> {
  const open = new Map<number, number>();
  const checkPorts = new Set<number>();
  for (const connection of connections) {
    const { kind, network, sourcePort } = connection;
    if (connection.endedAt !== undefined || connection.isIgnored || kind === 'other') continue;
    if (kind === 'undecided' && announcements.unused(sourcePort) !== undefined && !checkPorts.has(sourcePort)) checkPorts.add(sourcePort);
    else open.set(network, (open.get(network) ?? 0) + 1);
  }
  return open;
}
