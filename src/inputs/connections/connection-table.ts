/** The connections of one address and port by socket id, from their first report until the kernel has destroyed them. */

import type { WatchedSocket } from '../../native/socket-watch.ts';
import { networkOf } from './client-networks.ts';
import { counterLimits } from './counter-limits.ts';

export interface Connection {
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

export interface ConnectionTable {
  readonly byId: ReadonlyMap<number, Connection>;
  /** Returns the connection if it is new. */
  update(socket: WatchedSocket, isIgnored: boolean, now: number): Connection | undefined;
  /** Ends the connections that polls do not list any more, after a complete one that began at `startedAt`. */
  polled(startedAt: number): void;
  /** Not during a poll. */
  removeDestroyed(): void;
}

export function createConnectionTable(): ConnectionTable {
  const { endedMs } = counterLimits;
  const connections = new Map<number, Connection>();
  /** Ids of destroyed sockets, which a running poll may still list. */
  const destroyed = new Set<number>();
  let poll = 0;

  function add({ id, remote, remotePort: sourcePort }: WatchedSocket, isIgnored: boolean, now: number): Connection {
    const connection: Connection = {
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
    return connection;
  }

  function setState(connection: Connection, { id, state }: WatchedSocket, now: number): void {
    connection.poll = poll;
    connection.isHalfClosed = state === 'halfClosed';
    connection.endedAt = state === 'open' || state === 'halfClosed' ? undefined : (connection.endedAt ?? now);
    if (state === 'destroyed') destroyed.add(id);
  }

  return {
    byId: connections,
    update(socket, isIgnored, now) {
      const { id, state } = socket;
      const known = connections.get(id);
      // It counts when it is destroyed. The kernel may list its remains afterwards, under another id.
      if (known === undefined && state === 'ended') return undefined;
      const connection = known ?? add(socket, isIgnored, now);
      if (!destroyed.has(id)) setState(connection, socket, now);
      return known === undefined ? connection : undefined;
    },
    polled(startedAt) {
      for (const [id, connection] of connections) {
        // One poll can skip a socket while others come and go.
        if (connection.poll < poll - 1) connection.endedAt ??= startedAt;
        if (connection.poll < poll && (connection.endedAt ?? Infinity) < startedAt - endedMs) connections.delete(id);
      }
      poll += 1;
    },
    removeDestroyed() {
      for (const id of destroyed) connections.delete(id);
      destroyed.clear();
    },
  };
}
